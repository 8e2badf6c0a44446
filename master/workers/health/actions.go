package health

import (
	"cmp"
	"context"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// maxConcurrentLosses limits the losses that are being committed. Each one ends the worker's executors,
// and a consistent read waits for all that precede it in the log.
const maxConcurrentLosses = 16

// Failure is why a worker is lost.
type Failure struct {
	Reason      string
	MayStillRun bool // nothing proves that its process has ended
}

// startAction carries out a decision in the background. If a commit fails, a later pass decides the same. The
// caller holds mu.
func (m *Monitor) startAction(ctx context.Context, t *tracked, d decision) {
	if d.action == replaceEarly && !t.acting.idleFor(recheckDelay) {
		return
	}
	w, status, silence := t.record, t.status, m.clock.now()-t.contact
	m.start(ctx, &t.acting, func() {
		suspicion := &fsm.SuspectWorker{ID: w.ID, Incarnation: w.Incarnation, At: now()}
		switch d.action {
		case recordSuspicion:
			suspicion.Since, suspicion.Reason = cmp.Or(w.Health().SuspectedSince, now()), status.reason
			m.saveSuspect(ctx, suspicion)
		case clearSuspicion:
			if !status.blameless && m.deps.GossipScore() == 0 {
				suspicion.FlapPenalty = m.settings.flapping.suspicion()
			}
			m.saveSuspect(ctx, suspicion)
		case recordRestart, clearRestart:
			m.saveRestarting(ctx, w, d.action == recordRestart)
		case replaceEarly:
			m.replace(ctx, t, w, silence+witnessTimeout)
		case loseExecutors:
			m.loseExecutors(ctx, slices.Collect(m.deps.State().ExecutorsOn(w.ID)), "worker lost: "+status.reason)
		case markStopped:
			m.MarkStopped(ctx, w.ID, w.Incarnation, d.failure.Reason)
		case markLost:
			m.ifStillDecided(ctx, t, w.ID, markLost, func() { m.markFailed(ctx, w, d.failure) })
		}
	})
}

// ifStillDecided calls commit in one of maxConcurrentLosses, unless the worker has recovered meanwhile.
func (m *Monitor) ifStillDecided(ctx context.Context, t *tracked, workerID string, a action, commit func()) {
	inSlot(ctx, m.lossSlots, func() {
		session, decided := m.deps.HasSession(workerID), false
		m.withWorker(workerID, func(s *fsm.State, current *tracked) {
			decided = current == t && m.advance(s, t, session).action == a
		})
		if decided {
			commit()
		}
	})
}

// worthRetrying reports whether a commit has failed for another reason than a refusal or the end of the term.
func worthRetrying(ctx context.Context, err error) bool {
	return err != nil && !fsm.IsRefusal(err) && ctx.Err() == nil
}

func (m *Monitor) saveSuspect(ctx context.Context, c *fsm.SuspectWorker) {
	if err := m.deps.SaveSuspect(ctx, c); worthRetrying(ctx, err) {
		m.deps.Log.Warn("worker suspicion not committed", "worker", c.ID, "error", err)
	}
}

// saveRestarting commits whether a worker is restarting. Before the state has the format for it, only this
// leader knows.
func (m *Monitor) saveRestarting(ctx context.Context, w *fsm.Worker, restarting bool) {
	c := &fsm.SetRestarting{
		ID: w.ID, Incarnation: w.Incarnation, Generation: w.Agent.Generation, Restarting: restarting, At: now(),
	}
	if err := m.deps.SaveRestarting(ctx, c); worthRetrying(ctx, err) {
		m.deps.Log.Warn("worker restart not committed", "worker", w.ID, "error", err)
	}
}

func (m *Monitor) loseExecutors(ctx context.Context, executors []*fsm.Executor, reason string) {
	if m.deps.LoseExecutor == nil {
		return
	}
	for _, e := range executors {
		m.deps.Log.Warn("executor on an unreachable worker given up", "worker", e.WorkerID, "app", e.AppID,
			"executor", e.ID)
		if err := m.deps.LoseExecutor(ctx, e, reason); worthRetrying(ctx, err) {
			m.deps.Log.Warn("executor loss not committed, retrying", "worker", e.WorkerID, "error", err)
			return
		}
	}
}

// markFailed marks a worker lost, and counts that towards a quarantine.
func (m *Monitor) markFailed(ctx context.Context, w *fsm.Worker, f Failure) {
	m.deps.Log.Warn("worker lost", "worker", w.ID, "reason", f.Reason)
	m.saveLoss(ctx, w, f, m.settings.flapping.failure())
}

// MarkStopped marks a worker lost that has announced its end. That is not counted as a failure.
func (m *Monitor) MarkStopped(ctx context.Context, workerID, incarnation, reason string) {
	w, ok := m.deps.State().Worker(workerID)
	if ok && w.State != fsm.WorkerDead && w.Incarnation == incarnation {
		m.deps.Log.Info("worker stopped", "worker", w.ID, "reason", reason)
		m.saveLoss(ctx, w, Failure{Reason: reason}, nil)
	}
}

// MarkRevoked marks a worker lost whose certificate was revoked. That is not counted as a failure.
func (m *Monitor) MarkRevoked(ctx context.Context, w *fsm.Worker) {
	const reason = "certificate revoked"
	if w.State != fsm.WorkerDead {
		m.deps.Log.Warn("worker lost", "worker", w.ID, "reason", reason)
		m.saveLoss(ctx, w, Failure{Reason: reason, MayStillRun: true}, nil)
	}
}

func (m *Monitor) saveLoss(ctx context.Context, w *fsm.Worker, f Failure, penalty *fsm.FlapPenalty) {
	if err := m.deps.MarkLost(ctx, w, f, penalty); worthRetrying(ctx, err) {
		m.deps.Log.Warn("worker loss not committed, retrying", "worker", w.ID, "error", err)
	}
}
