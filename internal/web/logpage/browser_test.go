package logpage

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/test/harness/browser"
)

// writtenLog is a log that changes while it is read.
type writtenLog struct {
	mu    sync.Mutex
	piece Piece         // Text is the whole log, from First on
	fails chan struct{} // if not nil, the next read fails and closes it
}

func (l *writtenLog) set(change func(*Piece)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.piece)
}

func (l *writtenLog) add(text string) {
	l.set(func(p *Piece) { p.Text = append(p.Text, text...) })
}

// fail waits until a read has failed.
func (l *writtenLog) fail() {
	failed := make(chan struct{})
	l.mu.Lock()
	l.fails = failed
	l.mu.Unlock()
	<-failed
}

func (l *writtenLog) read(_ context.Context, r Request) (Piece, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fails != nil {
		close(l.fails)
		l.fails = nil
		return Piece{}, errors.New("no master leads")
	}
	out := l.piece
	out.File, out.Total = "x", out.First+int64(len(out.Text))
	if r.Offset == End {
		r.Offset = out.Total - r.Length
	}
	out.Start = min(max(r.Offset, out.First), out.Total)
	out.End = min(out.Start+r.Length, out.Total)
	out.Text = append([]byte(nil), out.Text[out.Start-out.First:out.End-out.First]...)
	return out, nil
}

// Follow shows what is written, and neither loses nor repeats text when a log is rolled or truncated,
// a request fails, or the worker ends.
func TestFollowInABrowser(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	log := &writtenLog{}
	log.add("first\nsecond é\n")
	mux := http.NewServeMux()
	mux.Handle("/static/", layout.Static())
	(&Pages{Read: log.read, Describe: func(Request) Subject { return Subject{Title: "Executor 0"} },
		Write: func(w http.ResponseWriter, r *http.Request, status int, f layout.Frame) {
			f.Root = layout.Root(r)
			layout.Write(w, status, f)
		}}).Add(mux)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p := browser.Start(t).Open(server.URL + "/logPage/?appId=a&executorId=0&logType=stdout")
	text := func() string {
		return browser.Get(p, chromedp.Evaluate[string](`document.getElementById('text').textContent`))
	}
	check := func(want string) {
		t.Helper()
		lines := strings.Split(strings.TrimSuffix(want, "\n"), "\n")
		p.WaitText("#text", lines[len(lines)-1])
		if got := text(); got != want {
			t.Errorf("the page has %q, want %q", got, want)
		}
	}
	check("first\nsecond é\n")

	p.Do(chromedp.Click(chromedp.CSS("#follow")))
	log.add("third\r[Stage 0]\rdone\nER")
	check("first\nsecond é\nthird\r[Stage 0]\rdone\nER")
	log.add("ROR <b>x</b> \xe2\x82")
	log.add("\xac\n")
	check("first\nsecond é\nthird\r[Stage 0]\rdone\nERROR <b>x</b> €\n")

	log.fail()
	log.add("fourth\n")
	check("first\nsecond é\nthird\r[Stage 0]\rdone\nERROR <b>x</b> €\nfourth\n")

	// The oldest file of a rolled log is removed, while more is written than it had.
	log.set(func(p *Piece) { p.Text = []byte("rolled\n" + strings.Repeat("more\n", 50) + "fifth\n") })
	check("rolled\n" + strings.Repeat("more\n", 50) + "fifth\n")
	log.set(func(p *Piece) { p.Text = []byte("truncated\n") })
	check("truncated\n")

	// The worker has gone, and a master has kept a bit less than the page has.
	log.set(func(p *Piece) { p.Text, p.Kept, p.Ended = []byte("truncat"), "Its worker is gone.", true })
	p.WaitText("#kept:not([hidden])", "Its worker is gone.")
	p.WaitText("#say", "End of the log")
	check("truncated\n")
	if browser.Get(p, chromedp.Evaluate[bool](`document.getElementById('follow').checked`)) {
		t.Error("the page follows a log that has ended")
	}
	p.CheckProblems()
}
