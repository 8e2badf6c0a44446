package health

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
)

// awaitsExits reports whether a worker whose process is gone is kept, because its disk may have the exit of a
// driver that would otherwise run again. Exits remain unreported while a worker reaches no leader, and it may
// need longer than the masters or the network to return from a power cut.
func (m *Monitor) awaitsExits(w *fsm.Worker, h *workerHealth) bool {
	m.mu.Lock()
	unheard := h.sessionStarted.IsZero() && (m.deps.AfterOutage || h.inheritedSuspect)
	wasUnreachable := h.suspicion != nil && h.suspicion.unreachable
	expired := m.silence(h) >= m.timeout
	m.mu.Unlock()
	if w.Kind != fsm.WorkerGo || expired || !unheard && !wasUnreachable {
		return false
	}
	for d := range m.deps.State().DriversOn(w.ID) {
		if d.Supervise || d.Scheduled != nil {
			return true
		}
	}
	return false
}

// loseAllExecutors commits the executors of a worker whose process is gone as lost.
func (m *Monitor) loseAllExecutors(ctx context.Context, w *fsm.Worker, f Failure) {
	if m.deps.LoseExecutor == nil {
		return
	}
	s := m.deps.State()
	apps, _ := executorUsers(s, w)
	m.loseExecutors(ctx, s, w, apps, "worker lost: "+f.Reason)
}
