package servers

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/scheduler"
)

// drainsTick is the interval at which the leader asks the idle servers of drained workers for their sessions.
const drainsTick = 3 * time.Second

// StopDrained stops the idle servers of drained workers, until ctx ends. Unlike other drivers, they have no work that
// completes. The leader runs it.
func (m *Manager) StopDrained(ctx context.Context) {
	for delay.For(ctx, drainsTick) {
		m.stopDrained(ctx)
	}
}

func (m *Manager) stopDrained(ctx context.Context) {
	s := m.deps.State()
	for d := range s.Servers() {
		if !s.IdleOnDrainedWorker(d) || !m.yieldsToDrain(ctx, s, d) {
			continue
		}
		err := m.commit(ctx, &fsm.StopDrainedServer{ID: d.ID, At: now(), Retained: m.deps.Settings.RetainedDrivers})
		switch {
		case err == nil:
			m.deps.Log.Info("stopping idle server of drained worker", "driver", d.ID, "worker", d.WorkerID)
		case ctx.Err() == nil && !fsm.IsRefusal(err):
			m.deps.Log.Warn("server not withdrawn", "driver", d.ID, "error", err)
		}
	}
}

// yieldsToDrain reports whether an idle server may be stopped. A notebook is idle between any two cells, so an open
// session is given as long as when other work needs the server's memory.
func (m *Manager) yieldsToDrain(ctx context.Context, s *fsm.State, d *fsm.Driver) bool {
	if isBetweenSessions(s, d) {
		return false
	}
	hasNoSessions := d.Server.Key.Kind == fsm.HistoryServer
	isLongIdle := now()-d.Server.IdleSince >= scheduler.LongIdleMS
	return hasNoSessions || isLongIdle || m.unused(ctx, s, d)
}
