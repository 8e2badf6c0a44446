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
	begun, ended atomic.Int64
}

// Begin records the start of a task, and returns the function that records its end.
func (m *Marker) Begin() (end func()) {
	m.begun.Add(1)
	return func() { m.ended.Add(1) }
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
	var seen int64 // tasks that had ended at the previous tick
	var lastBusy time.Time
	for {
		ended := m.ended.Load()
		if m.begun.Load() != seen {
			lastBusy = time.Now()
		}
		seen = ended
		name := nativeIdle
		if time.Since(lastBusy) < nativeLinger {
			name = nativeBusy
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
