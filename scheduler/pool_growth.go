package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// Load is what the driver of an application has reported about its active stages.
type Load struct {
	// Unobservable is set if the driver cannot be asked.
	Unobservable bool
	// Tasks is the number of unfinished tasks, and WorkMS an estimate of their total duration.
	Tasks  int
	WorkMS int64
}

// PoolInput has the arguments of PlanPools besides the state and the settings.
type PoolInput struct {
	// At is the time in milliseconds since the Unix epoch.
	At int64
	// Loads has the last report of each Spark application, by App.Seq. One without a report is not idle.
	Loads map[uint64]Load
	// UsedAt is that of the last PoolPlan. An instance without an entry counts as used now.
	UsedAt map[string]int64
}

// PoolPlan is the result of PlanPools.
type PoolPlan struct {
	// Start has a pool's ID for each instance to add.
	Start []uint64
	// Changes drain, undrain, evict or stop the workers of pools.
	Changes []fsm.Command
	// UsedAt has the last time at which each instance had work, or work was waiting for it.
	UsedAt map[string]int64
}

const (
	// maxStarts limits the instances that one plan adds to a pool.
	maxStarts = 32
	// busyStarts is for how many start times a new worker must have work.
	busyStarts = 5
	// defaultStartMS is the assumed start time of a pool's first worker. Observed times count within
	// minStartMS and maxStartMS.
	defaultStartMS, minStartMS, maxStartMS = 60_000, 5_000, 300_000
)

// MaxTrialMS is for how long after its registration a worker may still have to prove that its pool works.
const MaxTrialMS = 5 * 60_000

// PlanPools decides which workers the pools start and stop. Like Plan, it is a pure function.
//
// It places the pending work on a copy of the state, first on the workers that exist or are starting, and then
// on new workers of each pool in turn. So a pool grows only for work that Plan would place there.
func PlanPools(s *fsm.State, set Settings, in PoolInput) PoolPlan {
	g := growth{set: set, in: in, limit: worthwhileCores(s, in.Loads), used: map[string]bool{}}
	var starting, overdue []*fsm.Instance
	for i := range s.Instances() {
		if instance := &s.Instances()[i]; Overdue(s, instance, in.At) {
			overdue = append(overdue, instance)
		} else if instance.State.Starting() {
			starting = append(starting, instance)
		}
	}
	var open []*fsm.Pool
	for i := range s.Pools() {
		if p := &s.Pools()[i]; !p.Retired && in.At >= p.RetryAt {
			open = append(open, p)
		}
	}
	// Overdue instances stay in the provider's queue, but only for work that no other pool takes.
	blocked, assumed := blockedPools(s, in.At), g.arrive(g.place(withoutSpares(s)), starting)
	for _, p := range open {
		if !blocked[p.ID] {
			assumed = g.grow(s, assumed, p)
		}
	}
	assumed = g.arrive(assumed, overdue)
	for _, p := range open {
		if blocked[p.ID] {
			assumed = g.grow(s, assumed, p)
		}
	}
	shrink(s, in, g.used, &g.out)
	return g.out
}

// Overdue reports whether an instance has waited in its provider's queue for its pool's queue timeout.
func Overdue(s *fsm.State, in *fsm.Instance, at int64) bool {
	return in.State == fsm.InstanceQueued &&
		at-in.Since >= cmp.Or(s.Pool(in.PoolID).Spec.QueueTimeoutMS, fsm.DefaultQueueTimeoutMS)
}

// blockedPools returns the IDs of the pools with an overdue instance.
func blockedPools(s *fsm.State, at int64) (blocked map[uint64]bool) {
	for i := range s.Instances() {
		if in := &s.Instances()[i]; Overdue(s, in, at) {
			put(&blocked, in.PoolID, true)
		}
	}
	return blocked
}

// blockedLast reorders pools as PlanPools tries them.
func blockedLast(s *fsm.State, pools []*fsm.Pool, at int64) []*fsm.Pool {
	blocked := blockedPools(s, at)
	slices.SortStableFunc(pools, func(a, b *fsm.Pool) int { return compareBools(blocked[a.ID], blocked[b.ID]) })
	return pools
}

// growth is one run of PlanPools.
type growth struct {
	set   Settings
	in    PoolInput
	out   PoolPlan
	limit func(*fsm.App) int
	used  map[string]bool // the workers that have got work
}

// place returns the state after the placement of pending work.
func (g *growth) place(s *fsm.State) *fsm.State {
	out, _ := planWithPools(s, g.set, Input{At: g.in.At, Exclude: Obstructed(s, g.in.At)}, g.limit)
	plan := out.Plan
	for _, e := range plan.Executors {
		g.used[e.WorkerID] = true
	}
	for _, d := range plan.Drivers {
		g.used[d.WorkerID] = true
	}
	return s.Assume(&plan)
}

// arrive returns the state in which starting instances have registered and got work. It assumes them in growing
// batches, and no more of a pool once one has stayed empty, so a long queue costs time only if work needs it.
func (g *growth) arrive(s *fsm.State, instances []*fsm.Instance) *fsm.State {
	for batch := maxStarts; len(instances) > 0 && g.hasPendingWork(s); batch *= 4 {
		arriving := instances[:min(batch, len(instances))]
		var arrivals []fsm.Command
		for _, in := range arriving {
			arrivals = append(arrivals, &fsm.RegisterWorker{Worker: s.Pool(in.PoolID).Spec.WorkerFor(in.Name)})
		}
		s = g.place(s.Assume(arrivals...))
		sufficient := map[uint64]bool{}
		for _, in := range arriving {
			sufficient[in.PoolID] = sufficient[in.PoolID] || !g.used[in.Name]
		}
		instances = slices.DeleteFunc(instances[len(arriving):], func(in *fsm.Instance) bool {
			return sufficient[in.PoolID]
		})
	}
	return s
}

// grow plans the new instances of a pool, and returns the assumed state with the work that they would get.
func (g *growth) grow(s, assumed *fsm.State, p *fsm.Pool) *fsm.State {
	room, active, onTrial := min(p.Spec.Max-s.PoolSize(p.Spec.Name), maxStarts), 0, 0
	hasEmptyWorker := false
	for i := range s.Instances() {
		if in := &s.Instances()[i]; in.PoolID == p.ID && isActive(s, in) {
			w, ok := assumed.Worker(in.Name)
			active++
			hasEmptyWorker = hasEmptyWorker ||
				ok && w.State == fsm.WorkerAlive && w.MemoryUsedMB == 0 && ObstacleOf(w, g.in.At) == NoObstacle
			if in.State.Starting() || in.Requested > p.ErrorAt && g.in.At-in.Since < MaxTrialMS {
				onTrial++
			}
		}
	}
	if p.Failures > 0 {
		room = min(room, 1-onTrial) // one at a time, until a worker has proved that the pool works
	}
	needed := 0
	// Work that an empty worker of the pool cannot run would not run on another one.
	if room > 0 && !hasEmptyWorker && g.hasPendingWork(assumed) {
		var arrivals []fsm.Command
		for i := range room {
			name := fmt.Sprintf("~%d-%02d", p.ID, i)
			arrivals = append(arrivals, &fsm.AddInstance{Name: name, PoolID: p.ID},
				&fsm.RegisterWorker{Worker: p.Spec.WorkerFor(name)})
		}
		before := len(g.used)
		assumed = g.place(assumed.Assume(arrivals...))
		needed = len(g.used) - before
	}
	for range min(max(needed, p.Spec.Min-active), room) {
		g.out.Start = append(g.out.Start, p.ID)
	}
	return assumed
}

func (g *growth) hasPendingWork(s *fsm.State) bool {
	for a := range s.AppsWantingExecutors() {
		if g.limit(a) > a.Cores {
			return true
		}
	}
	return s.WaitingDriverCount() > 0
}

// worthwhileCores returns a function with the number of cores for which pools grow. A Spark application
// without spark.cores.max gets those that its remaining tasks would keep busy for busyStarts start
// times: one core for each pending task would cost more than a small static cluster.
func worthwhileCores(s *fsm.State, loads map[uint64]Load) func(*fsm.App) int {
	usable := usableCores(s)
	return func(a *fsm.App) int {
		load := loads[a.Seq]
		if !a.Workload().Stateful() || a.MaxCores < fsm.Unlimited || load.Unobservable {
			return usable(a)
		}
		startMS := int64(defaultStartMS)
		if pools := poolsFor(s, new(a.Shape(&a.Profiles[0]))); len(pools) > 0 && pools[0].StartMS > 0 {
			startMS = min(max(pools[0].StartMS, minStartMS), maxStartMS)
		}
		tasks := int(min(int64(load.Tasks), load.WorkMS/(busyStarts*startMS)))
		return min(max(coresForTasks(a, tasks), firstExecutors(a)), usable(a))
	}
}
