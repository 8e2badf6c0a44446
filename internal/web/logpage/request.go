package logpage

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
)

// Request names a piece of a log: of an executor, by its application and number, of a driver, or of
// this master or worker itself.
type Request struct {
	AppID, ExecutorID string
	DriverID          string
	Self              bool
	Type              string // stdout or stderr; of Self: out
	Offset            int64  // from the start of all that was written; End: the last Length bytes
	Length            int64
}

// End as the offset of a Request asks for the end of a log.
const End = -1

// ownType is what Spark calls the log of a Master or Worker.
const ownType = "out"

// defaultLength is Spark's, in bytes.
const defaultLength = 100 << 10

// Piece is a part of a log: bytes Start to End of Total.
type Piece struct {
	Start, End, Total int64
	First             int64 // where the text that is left begins
	Text              []byte
	File              string // what the log is called in the first line of /log/
	Ended             bool   // nothing more will be written
	Kept              string // why this is the end of the log as masters keep it, and not its worker's
}

// Source returns a piece of a log, which is shorter than asked for where the log ends or the source
// has a limit. With an error, the piece still has File.
type Source func(context.Context, Request) (Piece, error)

var errNoSubject = errors.New("request must specify either application or driver identifiers")

func parse(q url.Values) (Request, error) {
	r := Request{
		AppID: q.Get("appId"), ExecutorID: q.Get("executorId"), DriverID: q.Get("driverId"), Type: q.Get("logType"),
		Offset: End, Length: defaultLength,
	}
	executor, driver := r.AppID != "" && r.ExecutorID != "", r.DriverID != ""
	// Spark's scripts ask for /log/?logType=out.
	r.Self = r.AppID+r.ExecutorID+r.DriverID == "" && (q.Has("self") || r.Type == ownType)
	switch {
	case r.Self && r.Type != ownType:
		return r, fmt.Errorf("invalid logType %q: use %q for the log of this process", r.Type, ownType)
	case !r.Self && (executor == driver || !executor && r.AppID+r.ExecutorID != ""):
		return r, errNoSubject
	}
	if text := q.Get("offset"); text != "" {
		n, err := number(text)
		if err != nil {
			return r, fmt.Errorf("invalid offset %q: expected a number", text)
		}
		r.Offset = n
	}
	if text := q.Get("byteLength"); text != "" {
		n, err := number(text)
		if err != nil {
			return r, fmt.Errorf("invalid byteLength %q: expected a number", text)
		}
		r.Length = min(n, math.MaxInt32) // sources have lower limits
	}
	return r, nil
}

// number reads a number of bytes. One beyond int64 is as large as can be.
func number(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if errors.Is(err, strconv.ErrRange) {
		err = nil
	}
	return max(n, 0), err
}

// query returns the parameters that name the log, not the piece.
func (r Request) query(logType string) url.Values {
	q := url.Values{"logType": {logType}}
	switch {
	case r.Self:
		q.Set("self", "")
	case r.DriverID != "":
		q.Set("driverId", r.DriverID)
	default:
		q.Set("appId", r.AppID)
		q.Set("executorId", r.ExecutorID)
	}
	return q
}

// link returns the address of a piece of the same log, relative to the page.
func (r Request) link(offset, length int64) string {
	q := r.query(r.Type)
	q.Set("offset", strconv.FormatInt(offset, 10))
	q.Set("byteLength", strconv.FormatInt(length, 10))
	return "?" + q.Encode()
}

// Add serves the pages on a mux.
func (p *Pages) Add(mux *http.ServeMux) {
	mux.HandleFunc("GET /logPage/", p.page)
	mux.HandleFunc("GET /log/", p.log)
	for _, path := range []string{"/log", "/logPage"} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			// As Jetty does. Relative, so that it works below any prefix.
			w.Header().Set("Location", "."+(&url.URL{Path: path + "/", RawQuery: r.URL.RawQuery}).String())
			w.WriteHeader(http.StatusFound)
		})
	}
}
