package apps

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/mailbox"
)

const (
	// A new leader repeats unpacedExecutors running executors to their drivers at once, and then one
	// every repeatInterval.
	unpacedExecutors = 200
	repeatInterval   = time.Millisecond
	// recentStarts is how long before the election an executor may have started and still be worth a turn.
	// The previous leader has had the time to announce older ones.
	recentStarts = 10 * time.Second
)

// pacer spreads the messages with which a new leader repeats running executors. Drivers only log them, and
// in a large cluster they would take the CPU for seconds while workers reconnect. A driver for which there
// is any other message is not paced.
type pacer struct {
	term     context.Context
	began    time.Time
	repeated atomic.Int64
}

// omits reports whether an executor is not repeated at all. p may be nil.
func (p *pacer) omits(e *fsm.Executor) bool {
	return p != nil && p.repeated.Load() >= unpacedExecutors && e.State == fsm.ExecutorRunning &&
		e.Changed < p.began.Add(-recentStarts).UnixMilli()
}

// wait returns when the next executor may be repeated, when the driver has another notice, or when the
// connection (done) or the term has ended. All applications take turns, so a turn can be seconds away.
func (p *pacer) wait(notices *mailbox.Box[notice], done <-chan struct{}) {
	due := p.began.Add(time.Duration(p.repeated.Add(1)-unpacedExecutors) * repeatInterval)
	ctx, cancel := context.WithDeadline(p.term, due)
	defer cancel()
	notices.Wait(ctx, done)
}
