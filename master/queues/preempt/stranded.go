package preempt

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
)

const (
	// blockedInterval is the time between two searches for blocked applications.
	blockedInterval = 10 * time.Second
	// blockedTimeout gives a pool time to request a worker, and a worker time to restart.
	blockedTimeout = 30 * time.Second
)

const blockedMessage = "cached data cannot migrate: its executor is decommissioned, and no second executor fits " +
	"beside it. Run the application again, with smaller executors if possible"

// RunUnblocker ends the wait of applications whose stranded executors leave no capacity for another executor, until the
// term ends.
func RunUnblocker(ctx context.Context, d Deps) {
	u := unblocker{deps: d}
	for delay.For(ctx, blockedInterval) {
		u.check(ctx)
	}
}

type unblocker struct {
	deps  Deps
	since map[uint64]time.Time // when each application was first found blocked, by App.Seq
}

// check ends the wait of at most one application, since that may free enough for the others. It leaves alone those
// without a Spark job, which may complete without another executor.
func (u *unblocker) check(ctx context.Context) {
	defer goroutines.Recover(u.deps.Log, "stranded executors")
	s, now := u.deps.State(), time.Now()
	before := u.since
	u.since = map[uint64]time.Time{}
	var overdue *fsm.App
	for _, a := range u.deps.BlockedByStranded(s, now.UnixMilli()) {
		since, known := before[a.Seq]
		if !known {
			since = now
		}
		u.since[a.Seq] = since
		load, _ := u.deps.Activity.Load(a, blockedInterval/2)
		mayHaveJob := load.Tasks > 0 || load.Unobservable
		if mayHaveJob && now.Sub(since) >= blockedTimeout {
			overdue = a
		}
	}
	if overdue != nil {
		u.unblock(ctx, s, overdue)
	}
}

// unblock stops the executors that an operator has drained. Any other application fails, because without its cache it
// could succeed with another result.
func (u *unblocker) unblock(ctx context.Context, s *fsm.State, a *fsm.App) {
	if drained, ok := drainedByOperator(s, a); ok {
		for _, e := range drained {
			stopStranded(ctx, u.deps, e)
		}
		return
	}
	err := u.deps.Propose(ctx, &fsm.FinishApplication{AppID: a.ID, AppSeq: a.Seq, State: fsm.AppFailed,
		Message: blockedMessage, At: time.Now().UnixMilli(), Retained: u.deps.RetainedApplications}, nil)
	if err != nil && ctx.Err() == nil {
		u.deps.Log.Warn("failure of blocked application not committed, retrying", "app", a.ID, "error", err)
	}
}

// drainedByOperator returns the executors of a blocked application, and whether all of them are left from an operator's
// drain, which may cost cached data. A pool may have drained its own workers.
func drainedByOperator(s *fsm.State, a *fsm.App) (executors []*fsm.Executor, all bool) {
	for e := range s.Executors(a) {
		if e.State.Finished() {
			continue
		}
		if e.Preemption != nil || s.Instance(e.WorkerID) != nil {
			return nil, false
		}
		executors = append(executors, e)
	}
	return executors, true
}
