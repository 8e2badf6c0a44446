// Package goroutines runs what belongs to one leader's term: goroutines that the term waits for, each
// often for one record.
//
// A panic over one record must not end the process: the next leader has the same record, and would
// end as well. So it is logged, and the record is left alone until the leader changes. fsm.Apply is
// not protected like this: masters that go on after a panic there could differ.
package goroutines

import (
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
)

// Group is the goroutines of one term.
type Group struct {
	log *slog.Logger

	mu     sync.Mutex
	closed bool
	wg     sync.WaitGroup
}

// NewGroup returns a Group that logs panics to log.
func NewGroup(log *slog.Logger) *Group { return &Group{log: log} }

// Go runs f in a goroutine. After Wait it does not, and returns false.
func (g *Group) Go(f func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.wg.Go(f)
	return true
}

// GoRecord is Go for work on one record, such as "worker worker-1". A panic ends that work only.
func (g *Group) GoRecord(record string, f func()) bool {
	return g.Go(func() {
		defer Recover(g.log, record)
		f()
	})
}

// Wait waits for all goroutines. No more are started.
func (g *Group) Wait() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.wg.Wait()
}

// Recover ends a panic over one record and logs it. It must be deferred itself.
func Recover(log *slog.Logger, record string) {
	if p := recover(); p != nil {
		Report(log, record, p)
	}
}

// Catch returns what f returns. Where f panics over the record, that is logged and becomes the
// error.
func Catch(log *slog.Logger, record string, f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			Report(log, record, p)
			err = fmt.Errorf("panic over %s: %v", record, p)
		}
	}()
	return f()
}

// Report logs and counts a panic that the caller has recovered.
func Report(log *slog.Logger, record string, p any) {
	cause, stack := fmt.Sprint(p), string(debug.Stack())
	log.Error("panic over a record, record skipped", "record", record, "error", cause, "stack", stack)
	CountPanic(record, cause, stack)
}
