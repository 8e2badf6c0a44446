// Package logoutput keeps a daemon independent of the reader of its stderr. Lines are queued up to a
// bound, and dropped and counted beyond it.
package logoutput

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// maxQueued bounds the lines that wait for the reader, in bytes.
	maxQueued = 4 << 20
	// flushTimeout is how long a blocked reader delays the exit of the process.
	flushTimeout = time.Second
)

// Stderr writes to the standard error of this process. Each Write is one line.
var Stderr = &Writer{out: os.Stderr, limit: maxQueued,
	report: func(lines uint64) { slog.Warn("log lines dropped", "lines", lines) }}

// Detach makes [Stderr] asynchronous, and keeps a closed stdout or stderr from killing the process, which
// must then exit through [Exit].
func Detach() {
	// Unlike an ignored signal, a handled one has its default disposition in child processes.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	Stderr.detached.Store(true)
}

// Exit flushes [Stderr] and exits the process. Later lines are discarded, so that the log ends with the
// reason for the exit.
func Exit(code int) {
	Stderr.exiting.Store(true)
	Stderr.Flush()
	os.Exit(code)
}

// Writer queues lines for a destination that may block or fail.
type Writer struct {
	out      io.Writer
	limit    int
	report   func(lines uint64) // called when the destination works again after lines were dropped
	detached atomic.Bool
	exiting  atomic.Bool
	dropped  atomic.Uint64
	reported uint64 // owned by drain

	mu      sync.Mutex
	queue   [][]byte
	queued  int           // bytes, including the line that is being written
	drained chan struct{} // closed when drain returns; nil while it is not running
}

// Write implements [io.Writer]. After [Detach] it neither blocks nor fails.
func (w *Writer) Write(line []byte) (int, error) {
	if !w.detached.Load() {
		return w.out.Write(line)
	}
	if w.exiting.Load() {
		return len(line), nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.queued > 0 && w.queued+len(line) > w.limit {
		w.dropped.Add(1)
		return len(line), nil
	}
	w.queue, w.queued = append(w.queue, bytes.Clone(line)), w.queued+len(line)
	if w.drained == nil {
		w.drained = make(chan struct{})
		go w.drain()
	}
	return len(line), nil
}

// drain writes one line at a time, so that lines do not mix with those of other processes on a pipe.
func (w *Writer) drain() {
	for line, ok := w.next(); ok; line, ok = w.next() {
		_, err := w.out.Write(line)
		w.mu.Lock()
		w.queued -= len(line)
		recovered := w.queued <= w.limit/2
		w.mu.Unlock()
		if err != nil {
			w.dropped.Add(1)
		} else if lines := w.Dropped() - w.reported; lines > 0 && recovered {
			w.reported += lines
			w.report(lines)
		}
	}
}

// next removes the oldest line from the queue. If there is none, drain must return.
func (w *Writer) next() (line []byte, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) == 0 {
		close(w.drained)
		w.queue, w.drained = nil, nil
		return nil, false
	}
	line, w.queue[0] = w.queue[0], nil
	w.queue = w.queue[1:]
	return line, true
}

// Flush waits until the queue is empty, for at most a second.
func (w *Writer) Flush() {
	w.mu.Lock()
	drained := w.drained
	w.mu.Unlock()
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-time.After(flushTimeout):
	}
}

// Dropped returns the number of lines that did not fit into the queue or could not be written.
func (w *Writer) Dropped() uint64 { return w.dropped.Load() }
