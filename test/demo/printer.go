package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"
)

// printer prints lines with the time since the start.
type printer struct {
	mu       sync.Mutex
	out      io.Writer
	terminal bool // progress is one line, which the next output replaces
	began    time.Time
}

// eraseLine moves a terminal's cursor to the start of its line, and erases the line.
const eraseLine = "\r\x1b[K"

// isTerminal reports whether a reader or writer is a terminal that can erase a line.
func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd())) && os.Getenv("TERM") != "dumb"
}

func (p *printer) say(format string, args ...any) {
	p.replaceProgress(fmt.Sprintf("%6.1fs  %s\n", time.Since(p.began).Seconds(), fmt.Sprintf(format, args...)))
}

// replaceProgress prints text in place of a terminal's progress line.
func (p *printer) replaceProgress(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.terminal {
		text = eraseLine + text
	}
	fmt.Fprint(p.out, text)
}

// during runs a step. Meanwhile a terminal shows a progress line, and other output gets a line
// every 30 seconds.
func (p *printer) during(ctx context.Context, what string, step func(ctx context.Context) error) error {
	interval, ending := 30*time.Second, "\n"
	if p.terminal {
		interval, ending = 200*time.Millisecond, ""
	}
	done := make(chan error, 1)
	go func() { done <- step(ctx) }()
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			p.replaceProgress("")
			if err != nil {
				return fmt.Errorf("%s: %w", what, err)
			}
			return nil
		case <-tick.C:
			p.replaceProgress(fmt.Sprintf("%6.1fs  %s ...%s", time.Since(p.began).Seconds(), what, ending))
		}
	}
}
