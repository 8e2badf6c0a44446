package progress

import (
	"sync/atomic"
	"time"
)

// Loop shows a Checker which step one goroutine is in. The zero value is an idle loop.
type Loop struct{ edges atomic.Uint64 } // odd during a step

// Do runs one step.
func (l *Loop) Do(step func()) {
	l.edges.Add(1)
	defer l.edges.Add(1)
	step()
}

// step returns a number that identifies the current step, or 0 if the loop is idle.
func (l *Loop) step() uint64 {
	if n := l.edges.Load(); n%2 == 1 {
		return n
	}
	return 0
}

// stepTimer measures how long one step has lasted.
type stepTimer struct {
	step   uint64 // 0: idle
	lasted time.Duration
}

// observe takes the current step, and returns its duration. elapsed is called only if the step
// has not changed.
func (t *stepTimer) observe(step uint64, elapsed func() time.Duration) time.Duration {
	if step == 0 || step != t.step {
		*t = stepTimer{step: step}
	} else {
		t.lasted += elapsed()
	}
	return t.lasted
}
