package servers

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

const (
	// unplacedTick is the interval at which the leader checks the servers that are starting.
	unplacedTick = time.Second
	// unplacedMargin extends the leader's grace period, so that a waiting client reports the reason first.
	unplacedMargin = 2 * time.Second
)

// WithdrawUnplaced withdraws servers that cannot start, until ctx ends. The leader runs it, because Await does
// that only while a client waits.
func (m *Manager) WithdrawUnplaced(ctx context.Context) {
	// By driver ID. A server that has started is left alone, even if it asks for its first executor later.
	var starting map[string]blockage
	var started map[string]bool
	for delay.For(ctx, unplacedTick) {
		s, last, done := m.deps.State(), starting, started
		starting, started = map[string]blockage{}, map[string]bool{}
		for d := range s.Servers() {
			if d.Server.Key.Spare() || d.Ending() || executorsLaunched(s, d) > 0 || ctx.Err() != nil {
				continue
			}
			if done[d.ID] {
				started[d.ID] = true
				continue
			}
			b := m.check(s, d, last[d.ID])
			starting[d.ID], started[d.ID] = b, !b.blocked && ready(d)
			if b.expired(s, d, unplacedMargin) {
				m.withdrawUnplaced(ctx, d, b.reason())
				s = m.deps.State() // the others may get its capacity
			}
		}
	}
}

// executorsLaunched returns how many executors a server has been given since its start.
func executorsLaunched(s *fsm.State, d *fsm.Driver) (n int) {
	for a := range s.AppsOfDriver(d) {
		n += a.NextExecID
	}
	return n
}
