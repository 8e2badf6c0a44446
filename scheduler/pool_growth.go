package scheduler

import (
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
	return isolated(s, func(s *fsm.State) (out PoolPlan) {
		g := planGrowth(s, set, in)
		added := map[uint64]int{}
		for _, instance := range g.added {
			if added[instance.PoolID]++; added[instance.PoolID] <= maxStarts {
				out.Start = append(out.Start, instance.PoolID)
			}
		}
		shrink(&g.capacityView, in, g.used, &out)
		return out
	})
}

// growth is the part of PlanPools that adds instances.
type growth struct {
	capacityView
	set     Settings
	limit   func(*fsm.App) int
	assumed *fsm.State      // after the arrivals and placements so far
	used    map[string]bool // the workers that have got work
	added   []*fsm.Instance // that the pools have to request, in this plan or the next ones
}

func planGrowth(s *fsm.State, set Settings, in PoolInput) *growth {
	g := &growth{capacityView: newCapacityView(s, in.At, Obstructed(s, in.At)), set: set,
		limit: worthwhileCores(s, in.Loads), used: map[string]bool{}}
	g.assumed = withoutSpares(s)
	g.assumed = withoutExecutors(g.assumed, forecast{set, g.at, g.exclude}.yieldingExecutors(g.assumed))
	g.assume(planWithPools(g.assumed, set, g.input(), g.limit))
	// Overdue instances stay in the provider's queue, but only for work that no other pool takes.
	for _, overdue := range []bool{false, true} {
		for i := range s.Pools() {
			g.arrive(slices.DeleteFunc(slices.Clone(g.supplyOf(&s.Pools()[i]).starting), func(in *fsm.Instance) bool {
				return Overdue(s, in, g.at) != overdue
			}))
		}
		for i := range s.Pools() {
			if p := &s.Pools()[i]; !p.Retired && g.at >= p.RetryAt && g.supplyOf(p).blocked == overdue {
				g.grow(p)
			}
		}
	}
	return g
}

func (g *growth) input() Input { return Input{At: g.at, Exclude: g.exclude} }

func (g *growth) assume(out Outcome) {
	for _, e := range out.Plan.Executors {
		g.used[e.WorkerID] = true
	}
	for _, d := range out.Plan.Drivers {
		g.used[d.WorkerID] = true
	}
	g.assumed = g.assumed.Assume(&out.Plan)
}

// arrive assumes that instances of a pool register and get work. It assumes them in growing batches, and no more
// once one has stayed empty, so a long queue costs time only if work needs it.
func (g *growth) arrive(instances []*fsm.Instance) {
	for batch := maxStarts; len(instances) > 0 && g.hasPendingWork(); batch *= 4 {
		arriving := instances[:min(batch, len(instances))]
		s, isNew := withArrivals(g.assumed, arriving)
		g.assumed = s
		g.assume(pack(s, g.set, g.input(), g.limit, func(w *fsm.Worker) bool { return isNew[w.ID] }))
		if slices.ContainsFunc(arriving, func(in *fsm.Instance) bool { return !g.used[in.Name] }) {
			return
		}
		instances = instances[len(arriving):]
	}
}

// withArrivals returns the state in which the workers of some instances have registered, and their IDs.
func withArrivals(s *fsm.State, instances []*fsm.Instance) (_ *fsm.State, ids map[string]bool) {
	var arrivals []fsm.Command
	specs := map[uint64]*fsm.PoolSpec{}
	for i, p := range s.Pools() {
		specs[p.ID] = observedSpec(s, &s.Pools()[i])
	}
	for _, in := range instances {
		if s.Instance(in.Name) == nil {
			arrivals = append(arrivals, &fsm.AddInstance{Name: in.Name, PoolID: in.PoolID})
		}
		w := futureWorker(s, s.Pool(in.PoolID), specs[in.PoolID], in.Name)
		arrivals = append(arrivals, &fsm.RegisterWorker{Worker: *w})
		put(&ids, in.Name, true)
	}
	return s.Assume(arrivals...), ids
}

// grow adds the instances that a pool needs for the pending work, and for its minimum.
func (g *growth) grow(p *fsm.Pool) {
	most, onTrial := p.Spec.Max-g.supplyOf(p).size, 0
	for i := range g.state.Instances() {
		if in := &g.state.Instances()[i]; in.PoolID == p.ID && isActive(g.state, in) {
			isUnproven := in.Requested > p.ErrorAt && g.at-in.Since < MaxTrialMS
			if in.State.Starting() || isUnproven {
				onTrial++
			}
		}
	}
	if p.Failures > 0 {
		most = min(most, 1-onTrial) // one at a time, until a worker has proved that the pool works
	}
	missing := p.Spec.Min - g.supplyOf(p).active
	if !g.hasPendingWork() {
		most = min(most, missing)
	}
	var candidates []*fsm.Instance
	for n := range most {
		candidates = append(candidates, &fsm.Instance{Name: unrequestedName(p, g.supplyOf(p).size+n), PoolID: p.ID})
	}
	before := len(g.used)
	g.arrive(candidates)
	g.added = append(g.added, candidates[:min(max(len(g.used)-before, missing), len(candidates))]...)
}

func (g *growth) hasPendingWork() bool {
	for a := range g.assumed.AppsWantingExecutors() {
		if g.limit(a) > a.Cores {
			return true
		}
	}
	return g.assumed.WaitingDriverCount() > 0
}

// statesItsDemand reports whether pools grow for all that an application requests, whatever its tasks are.
func statesItsDemand(a *fsm.App) bool { return !a.Workload().RunsSpark() || a.MaxCores < fsm.Unlimited }

// worthwhileCores returns a function with the number of cores for which pools grow. A Spark application
// without spark.cores.max gets those that its remaining tasks would keep busy for busyStarts start
// times: one core for each pending task would cost more than a small static cluster.
func worthwhileCores(s *fsm.State, loads map[uint64]Load) func(*fsm.App) int {
	usableBy := usableCores(s)
	return func(a *fsm.App) int {
		load := loads[a.Seq]
		if statesItsDemand(a) || load.Unobservable {
			return usableBy(a)
		}
		startMS := int64(defaultStartMS)
		if pools := poolsFor(s, new(a.Shape(&a.Profiles[0]))); len(pools) > 0 && pools[0].StartMS > 0 {
			startMS = min(max(pools[0].StartMS, minStartMS), maxStartMS)
		}
		tasks := int(min(int64(load.Tasks), load.WorkMS/(busyStarts*startMS)))
		return min(max(coresForTasks(a, tasks), firstExecutors(a)), usableBy(a))
	}
}
