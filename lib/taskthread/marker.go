package taskthread

import (
	"context"
	"os"
	"path"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"
)

// markInterval is how often a Marker updates the name of its thread.
const markInterval = 250 * time.Millisecond

// Marker shows [Read] whether this process is running tasks. The zero value is ready for use.
type Marker struct {
	repeatable, once counter
}

// counter counts the tasks of one kind.
type counter struct {
	begun, ended atomic.Int64

	// Only Run uses the rest.
	seen     int64 // tasks that had ended at the previous tick
	lastBusy time.Time
}

// Begin records the start of a task, and returns the function that records its end. once is set if the task must not
// be repeated.
func (m *Marker) Begin(once bool) (end func()) {
	c := &m.repeatable
	if once {
		c = &m.once
	}
	c.begun.Add(1)
	return func() { c.ended.Add(1) }
}

// tick reports whether a task has run within nativeLinger.
func (c *counter) tick() (busy bool) {
	ended := c.ended.Load()
	if c.begun.Load() != c.seen {
		c.lastBusy = time.Now()
	}
	c.seen = ended
	return time.Since(c.lastBusy) < nativeLinger
}

// Run keeps one thread named after the state of the tasks until ctx is done. It does nothing on
// systems without /proc.
func (m *Marker) Run(ctx context.Context) {
	runtime.LockOSThread() // never unlocked, so that the thread and its name end with the goroutine
	self, err := os.Readlink("/proc/thread-self")
	if err != nil {
		return
	}
	if path.Base(self) == strconv.Itoa(os.Getpid()) {
		// The name of the main thread is that of the process. It is held until another one is in use.
		defer runtime.UnlockOSThread()
		go m.Run(ctx)
		<-ctx.Done()
		return
	}
	tick := time.NewTicker(markInterval)
	defer tick.Stop()
	var shown string
	for {
		name := nativeIdle
		if m.repeatable.tick() {
			name = nativeBusy
		}
		if m.once.tick() {
			name = nativeOnce
		}
		if name != shown && os.WriteFile("/proc/thread-self/comm", []byte(name), 0) != nil {
			return
		}
		shown = name
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
