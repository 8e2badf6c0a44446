package job

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// ConsoleConfig describes where a user sees a job.
type ConsoleConfig struct {
	Stdout, Stderr io.Writer
	// Columns is the width of Stderr if it is a terminal, else 0. SameTerminal is set if Stdout is one too.
	Columns      int
	SameTerminal bool
	// Format returns the line for a message, which may have texts from other machines.
	Format func(message string) string
}

// Console prints the output of tasks, messages and the progress. On a terminal the progress is one line
// below all else. Its methods may be called by several goroutines.
type Console struct {
	cfg ConsoleConfig

	mu       sync.Mutex
	progress progress
	drawn    bool // the terminal's last line is the progress
	inLine   bool // its last line is output that goes on
}

// NewConsole returns a Console that shows no progress.
func NewConsole(cfg ConsoleConfig) *Console { return &Console{cfg: cfg, progress: progress{total: -1}} }

// Intervals of the progress on a terminal and elsewhere.
const (
	redrawEvery = 200 * time.Millisecond
	lineEvery   = 10 * time.Second
)

// ShowProgress shows it until stop is called, which prints a summary.
func (c *Console) ShowProgress() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	every := lineEvery
	if c.cfg.Columns > 0 {
		every = redrawEvery
	}
	var showing sync.WaitGroup
	showing.Go(func() {
		for delay.For(ctx, every) {
			c.draw()
		}
	})
	return func() {
		cancel()
		showing.Wait()
		c.mu.Lock()
		defer c.mu.Unlock()
		c.erase()
		if c.progress.ended > 0 {
			c.say(c.progress.summary())
		}
	}
}

func (c *Console) draw() {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch line := c.progress.line(time.Now()); {
	case c.cfg.Columns == 0:
		c.say(line)
	case !c.inLine:
		fmt.Fprintf(c.cfg.Stderr, "\r%.*s\x1b[K", c.cfg.Columns-1, line)
		c.drawn = true
	}
}

// erase removes the progress from the terminal. The caller holds mu.
func (c *Console) erase() {
	if c.drawn {
		fmt.Fprint(c.cfg.Stderr, "\r\x1b[K")
		c.drawn = false
	}
}

// Say prints a message.
func (c *Console) Say(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.say(fmt.Sprintf(format, args...))
}

func (c *Console) say(message string) {
	c.erase()
	if c.inLine {
		fmt.Fprintln(c.cfg.Stderr)
		c.inLine = false
	}
	fmt.Fprintln(c.cfg.Stderr, c.cfg.Format(message))
}

// write prints output of a task.
func (c *Console) write(stderr bool, data []byte) error {
	if len(data) == 0 {
		return nil
	}
	to := c.cfg.Stdout
	if stderr {
		to = c.cfg.Stderr
	}
	if stderr || c.cfg.SameTerminal { // otherwise messages need not wait for a slow reader
		c.mu.Lock()
		defer c.mu.Unlock()
		c.erase()
		c.inLine = !bytes.HasSuffix(data, []byte("\n"))
	}
	_, err := to.Write(data)
	return err
}

func (c *Console) running(running, total int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progress.running, c.progress.total = running, total
}

func (c *Console) ended(r *Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progress.add(r)
}

// logger returns one whose warnings are messages, until stop is called. It drops them rather than wait
// for a reader that has paused, since the driver logs under its lock.
func (c *Console) logger() (_ *slog.Logger, stop func()) {
	queue := make(chan string, 256)
	var printing sync.WaitGroup
	printing.Go(func() {
		for text := <-queue; text != ""; text = <-queue {
			c.Say("%s", text)
		}
	})
	return slog.New(messages{queue: queue}), func() { queue <- ""; printing.Wait() }
}

// messages is the handler of logger.
type messages struct {
	queue  chan<- string
	fields []slog.Attr
}

func (messages) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }
func (m messages) WithGroup(string) slog.Handler              { return m }

func (m messages) WithAttrs(fields []slog.Attr) slog.Handler {
	return messages{m.queue, slices.Concat(m.fields, fields)}
}

func (m messages) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	for _, a := range slices.AppendSeq(slices.Clone(m.fields), r.Attrs) {
		if a.Key == "reason" || a.Key == "error" {
			text += fmt.Sprintf(": %v", a.Value)
		} else {
			text += fmt.Sprintf(" (%s %v)", a.Key, a.Value)
		}
	}
	select {
	case m.queue <- text:
	default:
	}
	return nil
}
