package health

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// awaitsExits reports whether a worker whose process is gone is kept, because its disk may have the exit of a
// driver that would otherwise run again. Exits remain unreported only while there is no leader, and after a power
// cut the masters may well start before the worker.
func (m *Monitor) awaitsExits(w *fsm.Worker, h *workerHealth) bool {
	if !m.deps.AfterOutage || w.Kind != fsm.WorkerGo || time.Since(m.termStart) >= m.timeout {
		return false
	}
	m.mu.Lock()
	reported := !h.sessionStarted.IsZero()
	m.mu.Unlock()
	if reported {
		return false
	}
	for d := range m.deps.State().DriversOn(w.ID) {
		if d.Supervise || d.Scheduled != nil {
			return true
		}
	}
	return false
}
