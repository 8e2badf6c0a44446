package resolve

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"
)

// WithStepTimeout returns a context for a dial and the exchange that follows it. The timeout is suspended
// during a [Dialer]'s look-up, and starts again when it has connected. So a dead peer is detected quickly,
// while slow DNS and long round trips do not add up to a failure. The cause of a timeout wraps
// [os.ErrDeadlineExceeded].
func WithStepTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	s := &steps{timeout: timeout, timer: time.AfterFunc(timeout, func() {
		cancel(fmt.Errorf("no response within %s: %w", timeout, os.ErrDeadlineExceeded))
	})}
	return context.WithValue(ctx, stepsKey{}, s), func() {
		s.timer.Stop()
		cancel(nil)
	}
}

type stepsKey struct{}

// steps is the timer of [WithStepTimeout], which concurrent dials share.
type steps struct {
	timeout time.Duration

	mu      sync.Mutex
	timer   *time.Timer
	lookups int // in progress
}

// stepsOf returns the timer of a context, or nil.
func stepsOf(ctx context.Context) *steps {
	s, _ := ctx.Value(stepsKey{}).(*steps)
	return s
}

// restart adds to the number of look-ups in progress, and starts the timeout again if there are none.
func (s *steps) restart(lookups int) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lookups += lookups; s.lookups > 0 {
		s.timer.Stop()
	} else {
		s.timer.Reset(s.timeout)
	}
}
