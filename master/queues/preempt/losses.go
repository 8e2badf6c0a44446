package preempt

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/master/apps/activity"
)

// lossInterval is the minimum time between two log entries with losses.
const lossInterval = 100 * time.Millisecond

// RunLossRecorder commits what workers report about the cost of their executors' loss, until the term ends. The
// scheduler of this and any later leader, pools and explanations then decide by the same facts.
func RunLossRecorder(ctx context.Context, d Deps) {
	for delay.For(ctx, lossInterval) {
		recordLosses(ctx, d)
	}
}

// recordLosses commits the news of the latest reports. What it cannot commit, the next measurement reports again.
func recordLosses(ctx context.Context, d Deps) {
	defer goroutines.Recover(d.Log, "protected executors")
	s := d.State()
	c := &fsm.SetLosses{At: time.Now().UnixMilli()}
	for key, loss := range d.Activity.TakeLosses() {
		e, ok := executor(s, key.AppID, key.ID)
		if !ok || e.State.Finished() {
			continue
		}
		if loss == fsm.LossStrandedBlocks && isAskedToLeave(s, e) {
			stopStranded(ctx, d, e)
		} else if loss != e.Loss {
			c.Executors = append(c.Executors, fsm.ExecutorLoss{AppID: e.AppID, ID: e.ID, Loss: loss})
		}
	}
	if len(c.Executors) == 0 {
		return
	}
	if err := d.Propose(ctx, c, nil); err != nil && ctx.Err() == nil {
		d.Log.Warn("protection of executors not committed, retrying", "error", err)
	}
}

// isAskedToLeave reports whether an operator, a termination notice or its own application has decommissioned an
// executor. Preemption and a pool that only shrinks take nothing that is protected.
func isAskedToLeave(s *fsm.State, e *fsm.Executor) bool {
	w, _ := s.Worker(e.WorkerID)
	instance := s.Instance(e.WorkerID)
	poolShrinks := instance != nil && instance.State == fsm.InstanceDraining
	isDrained := w.State == fsm.WorkerDecommissioned && !poolShrinks
	return isDrained || e.State == fsm.ExecutorRunning
}

// stopStranded ends an executor that is running only for blocks that cannot migrate.
func stopStranded(ctx context.Context, d Deps, e *fsm.Executor) {
	c := &fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, WorkerID: e.WorkerID, State: fsm.ExecutorLost,
		Message: "it was decommissioned, and its cached data could not migrate", At: time.Now().UnixMilli(),
		MaxRetries: -1}
	if err := d.Propose(ctx, c, nil); err != nil && ctx.Err() == nil {
		d.Log.Warn("end of decommissioned executor not committed, retrying", "executor", e.Key(), "error", err)
	}
}

const (
	// reportLag is the age that the facts in a report can have on arrival. Workers measure every 2 s.
	reportLag = 2500 * time.Millisecond
	// firstReport is the time in which a worker that measures has sent a report in a new session.
	firstReport = 6 * time.Second
)

// knowsLoss reports whether the recorded Loss of an executor is confirmed by a measurement that was made after a time.
// Nothing is awaited from a worker that does not measure.
func (c *Controller) knowsLoss(s *fsm.State, e *fsm.Executor, afterMS int64) bool {
	w, _ := s.Worker(e.WorkerID)
	if w.Kind == fsm.WorkerJVM {
		return true
	}
	received, measures := c.deps.Activity.LastReport(w.ID)
	if !measures {
		return time.Since(c.began) >= firstReport && c.due(w.Registered, firstReport, time.Now())
	}
	loss, reported := c.deps.Activity.Loss(e)
	isRecorded := !reported || loss == e.Loss
	return isRecorded && activity.IsRecent(received) && received.Sub(c.timeOf(afterMS)) >= reportLag
}

// withKnownVictims returns the claims whose running Spark executors have all been measured. The others are planned
// again. Decommissioning does no harm to a task executor.
func (c *Controller) withKnownVictims(s *fsm.State, claims []fsm.Claim) (known []fsm.Claim) {
	postponed := map[string]bool{} // claimants, whose later claims may count on the same victims
	for _, claim := range claims {
		isKnown := !postponed[claim.For.ID()]
		for _, v := range claim.Victims {
			a, _ := s.App(v.AppID)
			e, _ := s.Executor(a, v.ID)
			if e.State == fsm.ExecutorRunning && a.Workload().RunsSpark() && !c.knowsLoss(s, e, e.Launched) {
				isKnown = false
			}
		}
		if isKnown {
			known = append(known, claim)
		} else if claim.For.ID() != "" {
			postponed[claim.For.ID()] = true
		}
	}
	return known
}
