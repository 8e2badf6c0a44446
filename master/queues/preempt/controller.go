package preempt

import (
	"context"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/master/apps/activity"
)

// settings are the parts of the queue configuration that this package needs.
type settings struct {
	enabled   bool // false without queues, and in mode none
	observe   bool
	grace     time.Duration
	idleAfter time.Duration
}

func settingsOf(s *fsm.State) settings {
	p := fsm.DefaultPreemption() // for preemptions that began before queues were disabled
	c := s.QueueConfig()
	if c != nil {
		p = c.Preemption
	}
	return settings{
		enabled: c != nil && p.Mode != fsm.PreemptionNone, observe: p.Mode == fsm.PreemptionObserve,
		grace:     time.Duration(p.GraceMS) * time.Millisecond,
		idleAfter: time.Duration(p.IdleAfterMS) * time.Millisecond,
	}
}

// Deps is what a Controller, an IdleDetector and a ServerWatcher need of the leader.
type Deps struct {
	fsm.Replica
	Log *slog.Logger
	// Plan returns the claims of one round. since returns when a claimant began to wait. Times are in
	// milliseconds since the epoch.
	Plan func(s *fsm.State, at int64, since func(claimantID string) int64) []fsm.Claim
	// ServersToStop returns the idle servers whose memory other work needs.
	ServersToStop func(s *fsm.State, at int64) []*fsm.Driver
	// BlockedByStranded returns the applications for which stranded executors leave no capacity.
	BlockedByStranded    func(s *fsm.State, at int64) []*fsm.App
	RetainedDrivers      int // spark.deploy.retainedDrivers
	RetainedApplications int // spark.deploy.retainedApplications
	// Responds reports whether failure detection is hearing from a worker.
	Responds func(w *fsm.Worker) bool
	// Reschedule requests a placement pass.
	Reschedule func()
	// Count counts one executor for the metrics.
	Count    func(Action, fsm.PreemptReason)
	Activity *activity.Observer
}

// Action is what was done to an executor.
type Action string

// The actions, as the metrics label them.
const (
	Preempted Action = "preempted"
	Observed  Action = "observed" // it would have been preempted
	Killed    Action = "killed"   // after the grace period
)

const (
	// passInterval is the time between two passes if nothing happens.
	passInterval = 500 * time.Millisecond
	// minPause is the minimum time between two passes. It lets placement go first.
	minPause = 50 * time.Millisecond
	// pauseFactor makes the pause at least this multiple of the time that planning took, which limits
	// the planner's share of a core in a large cluster.
	pauseFactor = 20
	// maxPause limits the effect of pauseFactor.
	maxPause = 5 * time.Second
)

// Controller preempts executors during one leader term.
type Controller struct {
	deps Deps
	wake chan struct{}

	// Only Run uses the rest.
	began    time.Time
	workers  map[string]*watched // with preempted executors or reservations, by ID
	waiting  map[string]int64    // when the planner first asked about each claimant
	observed map[fsm.ExecutorKey]time.Time
}

// NewController returns the Controller of one term.
func NewController(d Deps) *Controller {
	return &Controller{deps: d, wake: make(chan struct{}, 1), workers: map[string]*watched{},
		observed: map[fsm.ExecutorKey]time.Time{}}
}

// Handle requests a pass after an event that can create a claim.
func (c *Controller) Handle(ev fsm.Event) {
	if ev.Kind == fsm.ExecutorPlaced || ev.Kind == fsm.DriverPlaced {
		return
	}
	mailbox.Signal(c.wake)
}

// Run works until the term ends.
func (c *Controller) Run(ctx context.Context) {
	c.adopt(c.deps.State())
	tick := time.NewTicker(passInterval)
	defer tick.Stop()
	for pause := minPause; delay.For(ctx, pause); {
		pause = min(max(minPause, pauseFactor*c.pass(ctx)), maxPause)
		select {
		case <-c.wake:
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// pass returns how long planning took. What it cannot commit, the next pass finds again.
func (c *Controller) pass(ctx context.Context) (planning time.Duration) {
	defer goroutines.Recover(c.deps.Log, "preemption")
	c.follow(ctx)
	s, began := c.deps.State(), time.Now()
	claims := c.plan(s, began.UnixMilli())
	planning = time.Since(began)
	if settingsOf(s).observe {
		claims = c.observe(ctx, claims)
	}
	c.enforce(ctx, s, claims)
	return planning
}

// plan calls the planner. A claimant has waited since the first of the consecutive passes in which the
// planner asked about it.
func (c *Controller) plan(s *fsm.State, at int64) []fsm.Claim {
	before := c.waiting
	c.waiting = map[string]int64{}
	return c.deps.Plan(s, at, func(id string) int64 {
		since, ok := before[id]
		if !ok {
			since = at
		}
		c.waiting[id] = since
		return since
	})
}

// enforce commits one round.
func (c *Controller) enforce(ctx context.Context, s *fsm.State, claims []fsm.Claim) {
	claims = c.withKnownVictims(s, claims)
	if len(claims) == 0 {
		return
	}
	c.skipUselessGrace(s, claims)
	for _, claim := range claims { // before the commit, whose outcome may remain unknown
		c.watch(claim.WorkerID)
		for _, v := range claim.Victims {
			if e, ok := executor(s, v.AppID, v.ID); ok {
				c.watch(e.WorkerID)
			}
		}
	}
	round := &fsm.PreemptExecutors{Claims: claims, At: time.Now().UnixMilli()}
	if !c.commit(ctx, round) {
		return
	}
	c.deps.Reschedule()
	s = c.deps.State()
	for _, claim := range claims {
		for _, v := range claim.Victims {
			if e, ok := executor(s, v.AppID, v.ID); ok && e.Preemption != nil && e.Preemption.At == round.At {
				c.deps.Count(Preempted, v.Reason)
				c.deps.Log.Info("preempting executor", "app", v.AppID, "executor", v.ID, "worker", e.WorkerID,
					"reason", v.Reason.String(), "claimant", claim.For.ID())
			}
		}
	}
}

// skipUselessGrace marks the idle victims that have nothing to migrate, or no executor to migrate to. A report
// is seconds old, so an executor that can be protected is killed at once only if its server has been idle for longer.
// The others exit by themselves.
func (c *Controller) skipUselessGrace(s *fsm.State, claims []fsm.Claim) {
	taken := map[string]int{} // running victims, by application
	for _, claim := range claims {
		for _, v := range claim.Victims {
			if e, ok := executor(s, v.AppID, v.ID); ok && e.State == fsm.ExecutorRunning {
				taken[v.AppID]++
			}
		}
	}
	for _, claim := range claims {
		for i, v := range claim.Victims {
			e, ok := executor(s, v.AppID, v.ID)
			if !ok || v.Reason != fsm.PreemptIdle {
				continue
			}
			a, _ := s.App(v.AppID)
			_, reportsLoss := c.deps.Activity.Loss(e)
			mayHaveUnreportedBlocks := !s.OfIdleServer(a) || mayReceiveBlocks(s, a)
			if reportsLoss && mayHaveUnreportedBlocks {
				continue
			}
			r, known := c.deps.Activity.Executor(e)
			// An executor counts as busy for a while after its last task, but its server knows better.
			idle := known && !r.Busy || s.OfIdleServer(a)
			claim.Victims[i].Kill = idle &&
				(!a.Workload().RunsSpark() || known && !r.Used || taken[v.AppID] >= a.Running)
		}
	}
}

// mayReceiveBlocks reports whether the executors of an application may have blocks that they have not reported yet,
// because these are migrating or have just migrated.
func mayReceiveBlocks(s *fsm.State, a *fsm.App) bool {
	for e := range s.Executors(a) {
		hasJustExited := e.State.Finished() && activity.IsRecent(time.UnixMilli(e.Changed))
		if e.Protected() || hasJustExited {
			return true
		}
	}
	return false
}

// commit reports whether a command was committed.
func (c *Controller) commit(ctx context.Context, command fsm.Command) bool {
	err := c.deps.Propose(ctx, command, nil)
	if err != nil && ctx.Err() == nil {
		c.deps.Log.Warn("preemption step not committed, retrying", "error", err)
	}
	return err == nil
}

func executor(s *fsm.State, appID string, id int) (*fsm.Executor, bool) {
	a, ok := s.App(appID)
	if !ok {
		return nil, false
	}
	return s.Executor(a, id)
}
