package workers

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
)

// Spark's own Worker ignores a launch if it follows another master, or if it was decommissioned at
// a moment at which it had no master. It still answers probes. With Spark's Master the executor
// stays LAUNCHING and its application waits. Here the launch is committed as lost after a while,
// and the worker is quarantined.

const (
	// unansweredAfter is when a launch counts as ignored. Any other is reported within moments.
	unansweredAfter = time.Minute
	// quarantineWait bounds the wait for the quarantine to take effect before the executors are
	// placed again.
	quarantineWait = 3 * time.Second
)

func (m *Manager) watchLaunches() {
	for delay.For(m.ctx, unansweredAfter/4) {
		m.CheckLaunches(now())
	}
}

// CheckLaunches gives up the launches that workers should have answered by a time, in milliseconds
// since the epoch.
func (m *Manager) CheckLaunches(at int64) {
	s := m.deps.State()
	for w := range s.Workers() {
		func() {
			defer goroutines.Recover(m.deps.Log, "worker "+w.ID)
			if executors := unanswered(s, w, at); len(executors) > 0 && m.deps.Monitor.HasSession(w.ID) {
				m.loseUnanswered(w, executors)
			}
		}()
	}
}

// unanswered returns the executors that one of Spark's own workers should have launched long ago.
func unanswered(s *fsm.State, w *fsm.Worker, at int64) (out []fsm.ExecutorKey) {
	if w.Kind != fsm.WorkerJVM || w.State != fsm.WorkerAlive {
		return nil
	}
	for e := range s.ExecutorsOn(w.ID) {
		if e.State == fsm.ExecutorLaunching && at-e.Launched > unansweredAfter.Milliseconds() {
			out = append(out, e.Key())
		}
	}
	return out
}

// loseUnanswered quarantines the worker first, so that the next executors go elsewhere if they can.
// If the worker has started one of these after all, the dispatcher kills it.
func (m *Manager) loseUnanswered(w *fsm.Worker, executors []fsm.ExecutorKey) {
	m.deps.Log.Warn("worker ignores launches, restart it",
		"worker", w.ID, "executors", len(executors))
	m.retry(func() error {
		return m.deps.Propose(m.ctx, &fsm.SuspectWorker{ID: w.ID, Incarnation: w.Incarnation, At: now(),
			FlapPenalty: m.deps.Health.Quarantine()}, nil)
	})
	for range 20 {
		if m.deps.Monitor.Avoided(w.ID) || !delay.For(m.ctx, quarantineWait/20) {
			break
		}
	}
	for _, key := range executors {
		m.loseExecutor(key, w.ID, "its worker did not acknowledge the launch")
	}
}

// loseExecutors commits executors as lost whose launch is unconfirmed.
func (m *Manager) loseExecutors(workerID string, unconfirmed []fsm.ExecutorKey) {
	for _, key := range unconfirmed {
		m.deps.Log.Info("executor launch unconfirmed, giving it up", "worker", workerID, "app", key.AppID,
			"executor", key.ID)
		m.loseExecutor(key, workerID, "the leader changed during the launch, and its worker is not running it")
	}
}

// loseExecutor commits that an executor is lost through no fault of its application.
func (m *Manager) loseExecutor(key fsm.ExecutorKey, workerID, reason string) {
	m.retry(func() error {
		return m.deps.Propose(m.ctx, &fsm.ExecutorStateChanged{
			AppID: key.AppID, ID: key.ID, State: fsm.ExecutorLost, WorkerID: workerID, At: now(), Message: reason,
			MaxRetries: -1, Retained: m.deps.Settings.RetainedApplications, MayStillRun: true,
		}, nil)
	})
}
