package logpage

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/ownlog"
)

// serve returns pages of one log, read in pieces of at most 1 MiB as masters do. Its worker does not
// answer if text is nil.
func serve(text *string) http.Handler {
	mux := http.NewServeMux()
	(&Pages{
		Read: func(_ context.Context, r Request) (Piece, error) {
			out := Piece{File: "/work/x/" + r.Type}
			if text == nil {
				return out, errors.New("the worker does not answer")
			}
			total := int64(len(*text))
			start, length := r.Offset, min(r.Length, searchPiece)
			if start == End {
				start = total - length
			}
			start = min(max(start, 0), total)
			end := min(start+length, total)
			out.Start, out.End, out.Total, out.Text = start, end, total, []byte((*text)[start:end])
			return out, nil
		},
		Own: own(), OwnTitle: "master m1",
		Describe: func(r Request) Subject { return Subject{Title: "Executor " + r.ExecutorID, Of: "<b>"} },
		Write: func(w http.ResponseWriter, _ *http.Request, status int, f layout.Frame) {
			layout.Write(w, status, f)
		},
	}).Add(mux)
	return mux
}

func own() *ownlog.Log {
	l := ownlog.New(8)
	_, _ = l.Write([]byte("level=INFO msg=started\n"))
	_, _ = l.Write([]byte("level=WARN msg=full\n"))
	return l
}

func get(h http.Handler, path string, q url.Values) (int, string) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path+"?"+q.Encode(), nil))
	return w.Code, w.Body.String()
}

func params(pairs ...string) url.Values {
	q := url.Values{"appId": {"app-1"}, "executorId": {"0"}, "logType": {"stdout"}}
	for i := 0; i < len(pairs); i += 2 {
		q.Set(pairs[i], pairs[i+1])
	}
	return q
}

func TestSearchGoesThroughTheWholeLog(t *testing.T) {
	t.Parallel()
	// Matches near the start, across the border of two pieces from the end, and near the end.
	log := []byte(strings.Repeat("x", 3*searchPiece+1000))
	first, second, third := 10, len(log)-searchPiece-2, len(log)-200_000
	for _, at := range []int{first, second, third} {
		copy(log[at:], "Error")
	}
	text := string(log)
	h := serve(&text)
	begins := func(at int) string { return fmt.Sprint(max(at+5+afterMatch-defaultLength, 0)) }
	for _, c := range []struct {
		name  string
		query url.Values
		want  string // the start of the piece, or what is said
	}{
		{"the last one", params("q", "ERROR"), begins(third)},
		{"before it", params("q", "error", "was", "error", "before", fmt.Sprint(third)), begins(second)},
		{"across a border", params("q", "error", "was", "error", "before", fmt.Sprint(second+2)), begins(second)},
		{"the first one", params("q", "error", "was", "error", "before", fmt.Sprint(second)), begins(first)},
		{"none before", params("q", "error", "was", "error", "before", fmt.Sprint(first)), "is not before byte 10."},
		{"after it", params("q", "error", "was", "error", "dir", "down", "after", fmt.Sprint(first+5)), begins(second)},
		{"none after", params("q", "error", "was", "error", "dir", "down", "after", fmt.Sprint(third+5)),
			"is not between"},
		{"a new text", params("q", "nope", "was", "error", "before", "5"), "is not in this log."},
	} {
		code, page := get(h, "/logPage/", c.query)
		want := c.want
		if want != "" && want[0] >= '0' && want[0] <= '9' {
			want = `name="before" value="` + want + `"`
		}
		if code != http.StatusOK || !strings.Contains(page, want) {
			head, _, _ := strings.Cut(page, "<pre")
			t.Errorf("%s: %q is missing in %s", c.name, want, head)
		}
	}
}

// Texts of any length and content are harmless.
func TestSearchOfOddTexts(t *testing.T) {
	t.Parallel()
	text := "short"
	for _, q := range []string{"<script>", strings.Repeat("x", 5000), "\x00", "shor", "t"} {
		code, page := get(serve(&text), "/logPage/", params("q", q))
		if code != http.StatusOK || strings.Contains(page, "<script>") {
			t.Errorf("%.20q: %d %s", q, code, page)
		}
	}
}

func TestDownload(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("0123456789", downloadPiece/4)
	if code, got := get(serve(&text), "/log/", params("download", "")); code != http.StatusOK || got != text {
		t.Errorf("%d: %d of %d bytes", code, len(got), len(text))
	}
	if code, got := get(serve(nil), "/log/", params("download", "")); code != http.StatusNotFound ||
		!strings.Contains(got, "does not answer") {
		t.Errorf("%d: %s", code, got)
	}
}

func TestWorkerThatIsGone(t *testing.T) {
	t.Parallel()
	h := serve(nil)
	if code, page := get(h, "/logPage/", params()); code != http.StatusOK ||
		!strings.Contains(page, "the worker does not answer") || strings.Contains(page, "<pre") {
		t.Errorf("%d: %s", code, page)
	}
	want := "==== Bytes 0-0 of 0 of /work/x/stdout ====\nthe worker does not answer"
	if code, got := get(h, "/log/", params()); code != http.StatusOK || got != want {
		t.Errorf("%d: %s", code, got)
	}
}

// A log that grows is read on from where the page ends.
func TestGrowingLog(t *testing.T) {
	t.Parallel()
	text := "one"
	h := serve(&text)
	_, page := get(h, "/logPage/", params())
	if !strings.Contains(page, `id="follow"`) || !strings.Contains(page, `data-end="3"`) {
		t.Errorf("%s", page)
	}
	text += "two"
	if _, got := get(h, "/log/", params("offset", "3")); got != "==== Bytes 3-6 of 6 of /work/x/stdout ====\ntwo" {
		t.Errorf("%s", got)
	}
}

// The log of the process itself has Spark's path and parameters.
func TestOwnLog(t *testing.T) {
	t.Parallel()
	h := serve(nil)
	const all = "level=INFO msg=started\nlevel=WARN msg=full\n"
	start := len(all) - 8
	for _, path := range []string{"self&logType=out", "logType=out"} {
		if code, got := get(h, "/log/", must(url.ParseQuery(path))); code != http.StatusOK ||
			got != fmt.Sprintf("==== Bytes %d-%d of %d of self/out ====\n%s", start, len(all), len(all), all[start:]) {
			t.Errorf("%s: %d: %s", path, code, got)
		}
	}
	code, page := get(h, "/logPage/", url.Values{"self": {""}, "logType": {"out"}})
	for _, want := range []string{"<title>Log of master m1</title>", `name="self"`, "sg=full", `id="follow"`} {
		if code != http.StatusOK || !strings.Contains(page, want) {
			t.Errorf("%d: %q is missing in %s", code, want, page)
		}
	}
	if strings.Contains(page, "Earlier") {
		t.Error("the page links to text that is gone")
	}
	if code, got := get(h, "/log/", url.Values{"self": {""}, "logType": {"stdout"}}); code == http.StatusOK {
		t.Errorf("stdout of a master: %s", got)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// What masters have kept of a log says so, and has no link to what is gone.
func TestKeptEndOfALog(t *testing.T) {
	t.Parallel()
	const why = "This is the end of the log, since its worker is gone."
	mux := http.NewServeMux()
	(&Pages{
		Read: func(_ context.Context, r Request) (Piece, error) {
			return Piece{Start: 100, End: 104, Total: 104, First: 100, Text: []byte("last"), Ended: true,
				Kept: why}, nil
		},
		Describe: func(Request) Subject { return Subject{Title: "Executor 0"} },
		Write: func(w http.ResponseWriter, _ *http.Request, status int, f layout.Frame) {
			layout.Write(w, status, f)
		},
	}).Add(mux)
	_, page := get(mux, "/logPage/", params())
	if !strings.Contains(page, ">"+why+"<") || !strings.Contains(page, ">last<") || strings.Contains(page, "Earlier") ||
		strings.Contains(page, `id="follow"`) {
		t.Errorf("%s", page)
	}
	if _, page = get(mux, "/logPage/", params("q", "nope")); !strings.Contains(page, "is not in this log.") {
		t.Errorf("%s", page)
	}
}

// A piece may begin and end within a character, as a log may that is being written.
func TestCharactersAtTheBorders(t *testing.T) {
	t.Parallel()
	const text = "aé€😀b"
	for from := range len(text) {
		for to := from; to <= len(text); to++ {
			whole, cut := wholeRunes([]byte(text[from:to]))
			if !utf8.Valid(whole) || cut > 3 || !strings.HasSuffix(text[from:to-cut], string(whole)) {
				t.Errorf("%q: %q, %d missing", text[from:to], whole, cut)
			}
		}
	}
	if whole, cut := wholeRunes([]byte("\x80\x80\x80\x80\x80x\xff")); string(whole) != "\x80\x80x\xff" || cut != 0 {
		t.Errorf("text of another encoding: %q, %d missing", whole, cut)
	}
}

// A length or an offset beyond what a number holds is as large as can be, and not an error.
func TestHugeNumbers(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int64{"7": 7, "99999999999999": math.MaxInt32, "-3": 0,
		"99999999999999999999999999": math.MaxInt32} {
		r, err := parse(url.Values{"self": {""}, "logType": {"out"}, "byteLength": {text}, "offset": {text}})
		if err != nil || r.Length != want || r.Offset < want {
			t.Errorf("%s: %+v, %v", text, r, err)
		}
	}
	if _, err := parse(url.Values{"self": {""}, "logType": {"out"}, "byteLength": {"1x"}}); err == nil {
		t.Error("1x is a number")
	}
}

func TestLogWhoseBeginningIsDeleted(t *testing.T) {
	t.Parallel()
	const first, text = 5 * searchPiece, "retained error"
	mux := http.NewServeMux()
	(&Pages{
		Read: func(_ context.Context, r Request) (Piece, error) {
			total := int64(first + len(text))
			if r.Offset == End {
				r.Offset = total - r.Length
			}
			start := min(max(r.Offset, first), total)
			end := min(start+r.Length, total)
			return Piece{Start: start, End: end, Total: total, Text: []byte(text[start-first : end-first])}, nil
		},
		Describe: func(Request) Subject { return Subject{Title: "Executor 0"} },
		Write: func(w http.ResponseWriter, _ *http.Request, status int, f layout.Frame) {
			layout.Write(w, status, f)
		},
	}).Add(mux)
	if _, got := get(mux, "/log/", params("download", "")); got != text {
		t.Errorf("download = %q, want %q", got, text)
	}
	for want, query := range map[string]url.Values{
		fmt.Sprintf("Bytes 7 to %d of this log have been deleted.", first): params("offset", "7"),
		"is not in this log.": params("q", "missing"),
		"is not before byte":  params("q", "error", "was", "error", "before", fmt.Sprint(first)),
	} {
		if _, page := get(mux, "/logPage/", query); !strings.Contains(page, want) || strings.Contains(page, "Earlier") {
			t.Errorf("the page for %s lacks %q, or links to deleted text: %s", query.Encode(), want, page)
		}
	}
}
