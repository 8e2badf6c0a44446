package ui

import (
	"bytes"
	"context"
	"html/template"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// LogEnd is the end of a log.
type LogEnd struct {
	Text []byte // it may begin within a line
	Kept int64  // not 0: the worker does not answer, and a master has kept this until then, in ms since the epoch
}

// logName names a log of an executor, or of a run of a driver.
type logName struct {
	App      string
	Executor int
	Run      string // of a driver; App is empty then
	// Search is stdout or stderr for the longer end of a driver's log in which an exception is searched, and
	// empty for the last lines of stderr.
	Search string
}

const (
	tailBytes, tailLines = 8 << 10, 12
	// An exception is searched in the last searchBytes of each log, and shown with at most traceLines.
	searchBytes, traceLines = 128 << 10, 60

	// tailAge is how old the end of a log may be that still grows.
	tailAge = 2 * time.Second
	// tailWait is how long a page waits for a log. Then it is shown without, and the log follows.
	tailWait = 300 * time.Millisecond
	// tailTime bounds one question, maxTails how many ends are kept.
	tailTime, maxTails = 5 * time.Second, 500
)

// tails has the ends of logs that pages have shown lately, so that a page which many look at asks a
// worker once.
type tails struct {
	read func(ctx context.Context, n logName, length int) (LogEnd, error)

	mu    sync.Mutex
	known map[logName]*tail
}

type tail struct {
	end   LogEnd
	at    time.Time     // when end was read; zero: never
	final bool          // the log does not grow
	ready chan struct{} // closes when the present question is answered; nil: there is none
}

// get returns the end of a log, or nothing if it is not known.
func (t *tails) get(n logName, final bool) LogEnd {
	if t.read == nil {
		return LogEnd{}
	}
	t.mu.Lock()
	known := t.known[n]
	if known == nil {
		if len(t.known) >= maxTails || t.known == nil {
			t.known = map[logName]*tail{}
		}
		known = &tail{}
		t.known[n] = known
	}
	if known.ready == nil && !known.final && time.Since(known.at) > tailAge {
		known.ready = make(chan struct{})
		go t.ask(n, known, final)
	}
	ready, first := known.ready, known.at.IsZero()
	t.mu.Unlock()
	if ready != nil && first {
		select {
		case <-ready:
		case <-time.After(tailWait):
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return known.end
}

func (t *tails) ask(n logName, known *tail, final bool) {
	ctx, cancel := context.WithTimeout(context.Background(), tailTime)
	defer cancel()
	length := tailBytes
	if n.Search != "" {
		length = searchBytes
	}
	end, err := t.read(ctx, n, length)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil {
		known.end, known.final = end, final && end.Kept == 0
	}
	known.at = time.Now()
	close(known.ready)
	known.ready = nil
}

// lines returns the last lines as HTML.
func (e LogEnd) lines() template.HTML {
	text := bytes.TrimRight(e.Text, "\n")
	if len(text) == 0 {
		return ""
	}
	all := bytes.Split(text, []byte("\n"))
	if len(all) > 1 && len(e.Text) >= tailBytes {
		all = all[1:] // the first one is only the end of a line
	}
	return layout.LogLines(string(bytes.Join(slices.Clone(all[max(0, len(all)-tailLines):]), []byte("\n"))))
}

// tailText is the end of a log on a page.
type tailText struct {
	Title string
	Lines template.HTML
	URL   string // of the whole log
	Open  bool
}

// tail returns the last lines of stderr. final says that it does not grow any more.
func (v *view) tail(n logName, final bool, url string) tailText {
	end := v.server.tails.get(n, final)
	t := tailText{Title: "Last lines of stderr", Lines: end.lines(), URL: url}
	if end.Kept != 0 {
		t.Title += ", retained by a master at " + layout.Clock(end.Kept, v.Now)
	}
	return t
}

// driverTail returns the exception of a driver that has failed, or else the last lines of its stderr. logs link to
// its stdout and stderr.
func (v *view) driverTail(d *fsm.Driver, logs []Link) tailText {
	run, final := views.RunID(d), d.State.Ends()
	if d.State == fsm.DriverFailed || d.RestartsInRun() > 0 {
		stdout := v.server.tails.get(logName{Run: run, Search: "stdout"}, final)
		stderr := v.server.tails.get(logName{Run: run, Search: "stderr"}, final)
		if trace, found := views.Traceback(d, stdout.Text, stderr.Text, traceLines); found {
			t := tailText{Title: "Exception in " + trace.Stream, URL: logs[1].URL,
				Lines: layout.MarkedLines(trace.Text, trace.Marks(d.Program))}
			if trace.Stream == "stdout" {
				t.URL = logs[0].URL
			}
			return t
		}
	}
	return v.tail(logName{Run: run}, final, logs[1].URL)
}
