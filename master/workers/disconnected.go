package workers

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
)

// Connected reports whether a worker has a session with this leader.
func (m *Manager) Connected(workerID string) bool { return m.deps.Monitor.HasSession(workerID) }

// watchDisconnected abandons the executor launches of workers that cannot connect to this leader, if the
// site has asked for early replacement and another worker is usable. Drivers stay assigned.
func (m *Manager) watchDisconnected() {
	for delay.For(m.ctx, time.Second) {
		s := m.deps.State()
		var disconnected []string
		usable := false
		for w := range s.Workers() {
			if m.deps.Monitor.Disconnected(w.ID) {
				disconnected = append(disconnected, w.ID)
			}
			if w.State == fsm.WorkerAlive && !m.deps.Monitor.Avoided(w.ID) && m.Connected(w.ID) {
				usable = true
			}
		}
		if !usable {
			continue
		}
		for _, id := range disconnected {
			m.abandonLaunches(id)
		}
	}
}

// abandonLaunches commits a disconnected worker's unacknowledged executors as lost. If the worker has
// started any, the dispatcher kills them on the current session or the next.
func (m *Manager) abandonLaunches(workerID string) {
	defer goroutines.Recover(m.deps.Log, "worker "+workerID)
	for e := range m.deps.State().ExecutorsOn(workerID) {
		if e.State == fsm.ExecutorLaunching && m.deps.Monitor.Disconnected(workerID) {
			m.deps.Log.Warn("executor launch abandoned", "worker", workerID, "app", e.AppID, "executor", e.ID)
			m.loseExecutor(e.Key(), workerID,
				"its worker is not connected to the leader, and did not acknowledge the launch")
		}
	}
}
