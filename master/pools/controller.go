package pools

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/scheduler"
)

// minPassInterval and maxPassInterval bound the time between two passes while there are pools.
const minPassInterval, maxPassInterval = 50 * time.Millisecond, 500 * time.Millisecond

// pauseFactor makes the time between two passes at least this multiple of the time that planning took, up to
// maxPause. That limits its share of a core if work is pending for thousands of workers.
const pauseFactor, maxPause = 10, 5 * time.Second

// Deps is what a Controller needs of the leader.
type Deps struct {
	fsm.Replica
	Log        *slog.Logger
	Scheduling scheduler.Settings
	// ConfirmLead returns nil if a quorum confirms this leader.
	ConfirmLead func(ctx context.Context) error
	Provider    Provider
	// NewToken returns a join token with the masters' addresses, and its record. The record is nil on a cluster
	// without authentication.
	NewToken func(instance string) (text string, record *fsm.Token, err error)
	// Revoke revokes the certificate of an instance, if the cluster has certificates.
	Revoke   func(ctx context.Context, instance string) error
	Activity Activity
	// RetainedDrivers is spark.deploy.retainedDrivers.
	RetainedDrivers int
}

// Controller carries out the plans for pools during one leader term. Only the goroutine of Run uses its maps.
type Controller struct {
	deps Deps
	wake chan struct{}
	// placed has the IDs of the workers that got work since the last pass, which may have ended already.
	placed sync.Map
	// completed has those that have completed work since then.
	completed sync.Map

	calls   sync.WaitGroup
	results chan func()   // what to do with the results of calls
	busy    map[call]bool // the calls in progress

	usedAt    map[string]int64 // see scheduler.PoolInput
	instances map[string]*trackedInstance
	listedAt  map[uint64]time.Time // by pool
	listErrs  map[uint64]error     // of the last list, by pool
	apps      map[uint64]*trackedApp
}

// call identifies a request to a provider.
type call struct {
	instance string // start or stop
	pool     uint64 // list
}

// New returns the Controller of one term.
func New(d Deps) *Controller {
	return &Controller{deps: d, wake: make(chan struct{}, 1), results: make(chan func()), busy: map[call]bool{},
		instances: map[string]*trackedInstance{}, listedAt: map[uint64]time.Time{}, listErrs: map[uint64]error{}}
}

// Handle triggers a pass.
func (c *Controller) Handle(ev fsm.Event) {
	if ev.Kind == fsm.ExecutorPlaced || ev.Kind == fsm.DriverPlaced {
		id := workerOf(ev)
		if c.deps.State().Instance(id) != nil {
			c.placed.Store(id, nil)
		}
	}
	if id := workerThatCompleted(ev); id != "" && c.deps.State().Instance(id) != nil {
		c.completed.Store(id, nil)
	}
	mailbox.Signal(c.wake)
}

func workerOf(ev fsm.Event) string {
	if ev.Kind == fsm.ExecutorPlaced {
		return ev.Executor.WorkerID
	}
	return ev.Driver.WorkerID
}

// Run works until the term ends.
func (c *Controller) Run(ctx context.Context) {
	defer c.calls.Wait()
	for {
		var tick <-chan time.Time
		var planning time.Duration
		if s := c.deps.State(); len(s.Pools()) > 0 {
			planning = c.pass(ctx, s)
			tick = time.After(maxPassInterval)
		}
		if !delay.For(ctx, min(max(minPassInterval, pauseFactor*planning), maxPause)) {
			return
		}
		select {
		case <-c.wake:
		case <-tick:
		case handle := <-c.results:
			handle()
		case <-ctx.Done():
		}
		for more := true; more; {
			select {
			case handle := <-c.results:
				handle()
			default:
				more = false
			}
		}
	}
}

// pass plans and reconciles once, and returns the time that the plan took.
func (c *Controller) pass(ctx context.Context, s *fsm.State) (planning time.Duration) {
	defer goroutines.Recover(c.deps.Log, "worker pools")
	loads := c.watchApps(ctx, s)
	c.placed.Range(func(id, _ any) bool {
		c.placed.Delete(id)
		delete(c.usedAt, id.(string))
		return true
	})
	c.completed.Range(func(id, _ any) bool {
		c.completed.Delete(id)
		if in := s.Instance(id.(string)); in != nil {
			c.track(in).completedWork = true
		}
		return true
	})
	c.watchTrials(ctx, c.deps.State())
	c.watchExhaustion(ctx, c.deps.State())
	s, at, began := c.deps.State(), now(), time.Now()
	plan := scheduler.PlanPools(s, c.deps.Scheduling, scheduler.PoolInput{At: at, Loads: loads, UsedAt: c.usedAt})
	c.usedAt, planning = plan.UsedAt, time.Since(began)
	for _, change := range plan.Changes {
		if c.settleTrial(ctx, s, change) {
			c.commit(ctx, change)
		}
	}
	for _, id := range plan.Start {
		if p := c.deps.State().Pool(id); p != nil && now() >= p.RetryAt {
			c.commit(ctx, &fsm.AddInstance{Name: NewName(s, s.Pool(id)), PoolID: id, At: at})
		}
	}
	c.reconcile(ctx, c.deps.State())
	return planning
}

// commit reports whether a command was carried out. A later pass repeats what has failed.
func (c *Controller) commit(ctx context.Context, command fsm.Command) bool {
	err := c.deps.Propose(ctx, command, nil)
	if err != nil && !fsm.IsRefusal(err) && ctx.Err() == nil {
		c.deps.Log.Warn("change of a pool not committed", "error", err)
	}
	return err == nil
}

// begin runs f in a goroutine, unless the same call is in progress. Run then calls the function that f returns.
func (c *Controller) begin(ctx context.Context, key call, f func() (handle func())) {
	if c.busy[key] {
		return
	}
	c.busy[key] = true
	c.calls.Go(func() {
		handle := f()
		select {
		case c.results <- func() { delete(c.busy, key); handle() }:
		case <-ctx.Done():
		}
	})
}

func now() int64 { return time.Now().UnixMilli() }
