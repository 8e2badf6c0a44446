package master

import (
	"context"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/mailbox"
)

// planner returns a plan for the state, or nil if there is nothing to place. Excluded workers get
// nothing new.
type planner func(s *fsm.State, excluded func(workerID string) bool) *fsm.ApplyPlan

// scheduling plans after every change that could let something be placed, one pass at a time.
// Changes that come during a pass are covered together by the next one.
type scheduling struct {
	log      *slog.Logger
	plan     planner
	state    func() *fsm.State
	commit   func(ctx context.Context, p *fsm.ApplyPlan) (fsm.PlanApplied, error)
	prepare  func(context.Context) error // called before each plan; may be nil
	excluded func(workerID string) bool
	settled  func() bool // every worker that should be there has shown its list
	wake     chan struct{}
	// again is scheduler.Outcome.Again of the last pass. The planner sets it.
	again int64
}

// settleTime is how long a new leader waits for the workers to connect before it plans without
// them.
const settleTime = 500 * time.Millisecond

func (s *scheduling) trigger() { mailbox.Signal(s.wake) }

// planRetry is the pause after a plan that could not be committed.
const planRetry = 250 * time.Millisecond

// run plans until the term ends.
func (s *scheduling) run(ctx context.Context) {
	s.settle(ctx)
	for ctx.Err() == nil {
		var retry <-chan time.Time
		if err := s.pass(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("plan not committed, retrying", "wait", planRetry, "error", err)
			retry = time.After(planRetry)
		} else if s.again != 0 {
			retry = time.After(time.Until(time.UnixMilli(s.again)))
		}
		select {
		case <-s.wake:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// settle delays the first plan of a term until the workers are connected. Otherwise an application
// that registers during a failover would run only on the first of them.
func (s *scheduling) settle(ctx context.Context) {
	limit := time.NewTimer(settleTime)
	defer limit.Stop()
	for !s.settled() {
		select {
		case <-s.wake:
		case <-limit.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// pass makes one plan and commits it. Placements that the state machine refuses need no retry here:
// the change that made them impossible triggers the next pass.
func (s *scheduling) pass(ctx context.Context) error {
	if s.prepare != nil {
		if err := s.prepare(ctx); err != nil {
			return err
		}
	}
	p := s.plan(s.state(), s.excluded)
	if p == nil || len(p.Executors)+len(p.Drivers) == 0 {
		return nil
	}
	p.At = now()
	_, err := s.commit(ctx, p)
	return err
}

// wakesScheduler reports whether an event can let something be placed (docs/internals/spark-protocol.md,
// "Scheduling").
func wakesScheduler(ev fsm.Event) bool {
	switch ev.Kind {
	case fsm.WorkerChanged, fsm.WorkerRemoved, fsm.AppChanged, fsm.AppEnded, fsm.ExecutorKillRequested,
		fsm.DriverChanged, fsm.QueuesChanged, fsm.PoolsChanged:
		return true
	case fsm.ExecutorChanged:
		return ev.Executor.State.Finished() || ev.Executor.Preempting()
	}
	return false
}
