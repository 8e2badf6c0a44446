package logpage

import (
	"cmp"
	"context"
	"embed"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/ownlog"
	"github.com/firesteel/firesteel/rpc/access"
)

// Pages are the log pages of a master or a worker.
type Pages struct {
	Read Source // of executors and drivers
	// Authorize returns why the caller may not read the log of an executor or a driver. If it is nil,
	// restricted users read none: see access.CheckRead.
	Authorize func(context.Context, Request) error
	Own       *ownlog.Log
	// OwnTitle names this master or worker.
	OwnTitle string
	// Describe says whose log it is.
	Describe func(Request) Subject
	// Write answers with a page.
	Write func(w http.ResponseWriter, r *http.Request, status int, f layout.Frame)
}

// Subject is an executor or a driver as the head of a page names it. URLs are relative to the root.
type Subject struct {
	Title     string // Executor 11
	Of, OfURL string // the application
	State     string // in Spark's words
	On, OnURL string // the worker
	Message   string // why it ended
}

//go:embed templates
var files embed.FS

var templates = layout.MustParse(files, "templates/*.html")

// view is what the template shows.
type view struct {
	Subject
	Root                  string
	Tabs                  []tab
	Request               Request
	Query                 string // what was searched for
	Piece                 Piece
	Text                  string
	Shown                 string // the range
	Problem               string
	Earlier, Later, AtEnd string // links
	LastError             string
	Data, Download        string // of /log/
	Growing               bool
}

type tab struct {
	Type, URL, Size string
	Current         bool
}

func (p *Pages) page(w http.ResponseWriter, r *http.Request) {
	req, err := parse(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError) // Spark's status for it
		return
	}
	if err := p.authorize(r.Context(), req); err != nil {
		v := view{Subject: Subject{Title: "Log not available"}, Problem: err.Error()}
		p.render(w, r, http.StatusForbidden, v.Title, v)
		return
	}
	v := view{Subject: p.describe(req), Root: layout.Root(r), Request: req}
	if v.Query = r.URL.Query().Get("q"); v.Query != "" {
		v.Problem = p.find(r, &req, v.Query)
	}
	piece, err := p.read(r.Context(), req)
	if err != nil {
		v.Problem = cmp.Or(v.Problem, err.Error())
	} else {
		v.show(req, piece)
	}
	v.Tabs = p.tabs(r.Context(), req, piece, err == nil)
	title := req.Type + " log page for " + strings.ToLower(v.Title[:1]) + v.Title[1:] // as Spark's title begins
	if req.Self {
		title = v.Title
	} else if v.Of != "" {
		title += " of " + v.Of
	}
	p.render(w, r, http.StatusOK, title, v)
}

func (p *Pages) render(w http.ResponseWriter, r *http.Request, status int, title string, v view) {
	main, err := layout.Render(templates, "log", v)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	p.Write(w, r, status, layout.Frame{Title: title, Class: "log", Main: main})
}

// authorize returns why the caller may not read a log. That of a daemon has the command lines of all users.
func (p *Pages) authorize(ctx context.Context, r Request) error {
	switch {
	case access.ReadsAll(ctx):
		return nil
	case r.Self:
		return fmt.Errorf("permission denied: only operators can read the logs of masters and workers (you are %s)",
			access.CallerOf(ctx))
	case p.Authorize == nil:
		return access.CheckRead(ctx, access.Users{})
	}
	return p.Authorize(ctx, r)
}

// read reads any log.
func (p *Pages) read(ctx context.Context, r Request) (Piece, error) {
	if !r.Self {
		piece, err := p.Read(ctx, r)
		requested := r.Offset
		if requested == End {
			requested = piece.Total - min(r.Length, searchPiece) // sources may limit longer requests
		}
		if piece.Start > requested { // the text before the piece has been deleted
			piece.First = piece.Start
		}
		return piece, err
	}
	text, start, first, total := p.Own.Read(r.Offset, min(r.Length, searchPiece))
	return Piece{Start: start, End: start + int64(len(text)), Total: total, First: first, Text: text,
		File: "self/" + r.Type}, nil
}

func (p *Pages) describe(r Request) Subject {
	if r.Self {
		return Subject{Title: "Log of " + p.OwnTitle}
	}
	return p.Describe(r)
}

func (v *view) show(req Request, piece Piece) {
	text, cut := wholeRunes(piece.Text)
	piece.End -= int64(cut)
	v.Piece, v.Text = piece, string(text)
	if req.Offset != End && piece.Start > req.Offset && piece.Kept == "" && v.Query == "" {
		v.Problem = fmt.Sprintf("Bytes %d to %d of this log have been deleted.", req.Offset, piece.Start)
	}
	length := max(req.Length, 1)
	if piece.Start > piece.First {
		from := max(piece.Start-length, piece.First)
		v.Earlier = req.link(from, piece.Start-from)
	}
	if piece.End+int64(cut) < piece.Total {
		v.Later = req.link(piece.End, length)
		v.AtEnd = "?" + req.query(req.Type).Encode()
	}
	v.Growing = !piece.Ended && piece.End+int64(cut) == piece.Total
	v.Shown = fmt.Sprintf("Showing %d Bytes: %d - %d of %d", piece.End-piece.Start, piece.Start, piece.End, piece.Total)
	query := req.query(req.Type).Encode()
	v.LastError = "?" + query + "&q=ERROR"
	v.Data, v.Download = v.Root+"log/?"+query, v.Root+"log/?download&"+query
}

// wholeRunes returns the text without the parts of characters at its borders, and how many bytes are
// missing at the end.
func wholeRunes(text []byte) (whole []byte, cut int) {
	for range utf8.UTFMax - 1 {
		if len(text) > 0 && !utf8.RuneStart(text[0]) {
			text = text[1:]
		}
	}
	for n := 1; n < utf8.UTFMax && n <= len(text); n++ {
		if last := text[len(text)-n:]; utf8.RuneStart(last[0]) {
			if !utf8.FullRune(last) {
				return text[:len(text)-n], n
			}
			break
		}
	}
	return text, 0
}

// find makes req the piece in which a text was found, or says that it was not. A new text is looked
// for from the end of the log backwards; after that the search goes on before or after what is shown.
func (p *Pages) find(r *http.Request, req *Request, text string) (problem string) {
	q := r.URL.Query()
	from, forwards := int64(End), false
	if q.Get("was") == text {
		side := "before"
		if forwards = q.Get("dir") == "down"; forwards {
			side = "after"
		}
		var err error
		if from, err = strconv.ParseInt(q.Get(side), 10, 64); err != nil || from < 0 {
			from, forwards = End, false
		}
	}
	at, reached, err := Source(p.read).search(r.Context(), *req, text, from, forwards)
	switch {
	case err != nil:
		return err.Error()
	case at >= 0:
		end := at + int64(len(text)) + afterMatch
		req.Offset = max(end-defaultLength, 0)
		req.Length = end - req.Offset
		return ""
	case !forwards && reached > 0:
		req.Offset, req.Length = reached, defaultLength
		return fmt.Sprintf("%q is not after byte %d. Search again to look before it.", text, reached)
	case from == End:
		return fmt.Sprintf("%q is not in this log.", text)
	case forwards:
		return fmt.Sprintf("%q is not between byte %d and byte %d.", text, from, reached)
	}
	req.Offset, req.Length = 0, defaultLength
	return fmt.Sprintf("%q is not before byte %d.", text, from)
}

// tabs links to both logs. If the one that is shown could be read, their sizes are known.
func (p *Pages) tabs(ctx context.Context, req Request, shown Piece, ok bool) []tab {
	if req.Self {
		return nil
	}
	var tabs []tab
	for _, logType := range []string{"stdout", "stderr"} {
		t := tab{Type: logType, URL: "?" + req.query(logType).Encode(), Current: logType == req.Type}
		if ok && t.Current {
			t.Size = layout.Size(shown.Total)
		} else if ok {
			other := req
			other.Type, other.Offset, other.Length = logType, 0, 1
			if piece, err := p.read(ctx, other); err == nil {
				t.Size = layout.Size(piece.Total)
			}
		}
		tabs = append(tabs, t)
	}
	return tabs
}

// log answers with a first line that scripts parse, Spark's own among them: its format must not
// change. An error is the text of the log, as in Spark.
func (p *Pages) log(w http.ResponseWriter, r *http.Request) {
	req, err := parse(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	layout.SetHeaders(w.Header())
	if err := p.authorize(r.Context(), req); err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	w.Header().Set("Content-Type", "text/plain;charset=utf-8")
	if r.URL.Query().Has("download") {
		p.download(w, r, req)
		return
	}
	piece, err := p.read(r.Context(), req)
	if err != nil {
		piece.Start, piece.End, piece.Total, piece.Text = 0, 0, 0, []byte(err.Error())
	}
	// For our own script, see ui.js.
	if piece.Ended {
		w.Header().Set("X-Log-Ended", "true")
	}
	if piece.Kept != "" {
		w.Header().Set("X-Log-Kept", url.PathEscape(piece.Kept))
	}
	fmt.Fprintf(w, "==== Bytes %d-%d of %d of %s ====\n", piece.Start, piece.End, piece.Total, piece.File)
	_, _ = w.Write(piece.Text) // fails only if the client has disconnected
}

const (
	downloadPiece = 1 << 20
	writeTime     = time.Minute // of a piece
)

// download sends a whole log as it is now.
func (p *Pages) download(w http.ResponseWriter, r *http.Request, req Request) {
	control := http.NewResponseController(w)
	req.Offset, req.Length = 0, downloadPiece
	total := int64(-1)
	for total < 0 || req.Offset < total {
		piece, err := p.read(r.Context(), req)
		if err != nil && total < 0 {
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		}
		if err != nil {
			panic(http.ErrAbortHandler) // the browser says that the file is not complete
		}
		if total < 0 {
			total = piece.Total
			name := cmp.Or(req.DriverID, strings.Trim(req.AppID+"-"+req.ExecutorID, "-"), "own")
			w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", name+"-"+req.Type+".txt"))
		}
		_ = control.SetWriteDeadline(time.Now().Add(writeTime)) // a broken connection fails the write
		if _, err := w.Write(piece.Text[:min(int64(len(piece.Text)), max(total-piece.Start, 0))]); err != nil {
			return
		}
		if piece.End <= req.Offset {
			return // it has become shorter
		}
		req.Offset = piece.End
	}
}
