package scheduler

import (
	"cmp"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// planWithPools places work on static workers first, and packs the rest onto the workers of pools, so that
// some of these become empty. There, an application gets at most limit cores in total.
func planWithPools(s *fsm.State, set Settings, in Input, limit func(*fsm.App) int) Outcome {
	closed := closedWorkers(s)
	out := plan(s, set, in, stage{selects: func(w *fsm.Worker) bool { return w.Pool == "" }}).out
	packed := pack(s.Assume(&out.Plan), set, in, limit,
		func(w *fsm.Worker) bool { return w.Pool != "" && !closed[w.ID] })
	out.Plan.Drivers = append(out.Plan.Drivers, packed.Plan.Drivers...)
	out.Plan.Executors = append(out.Plan.Executors, packed.Plan.Executors...)
	out.Again = min(cmp.Or(out.Again, packed.Again), cmp.Or(packed.Again, out.Again))
	out.KeptFor = cmp.Or(out.KeptFor, packed.KeptFor)
	return out
}

// pack places work on as few of the selected workers as possible.
func pack(s *fsm.State, set Settings, in Input, limit func(*fsm.App) int, selects func(*fsm.Worker) bool) Outcome {
	set.SpreadOutApps, set.SpreadOutDrivers, set.WorkerSelectionPolicy = false, false, CoresFreeAsc
	return plan(s.WithCoreLimits(limit), set, in, stage{selects: selects, packs: true}).out
}

// usableCores returns a function with the number of cores that an application can use. Without that limit, an
// application that takes every free core would take the workers that pools start for others.
func usableCores(s *fsm.State) func(*fsm.App) int {
	return func(a *fsm.App) int {
		switch {
		case a.Demand.IdleSince != 0:
			return 0
		case !TakesAllCores(a):
			return a.MaxCores
		case a.Demand.Tasks > 0:
			return max(coresForTasks(a, a.Demand.Tasks), firstExecutors(a))
		}
		return max(oneWorker(s, a), firstExecutors(a))
	}
}

// TakesAllCores reports whether an application's request says nothing about the cores that it needs.
func TakesAllCores(a *fsm.App) bool {
	p := &a.Profiles[0]
	return a.Workload().RunsSpark() && a.MaxCores >= fsm.Unlimited && (p.Target >= fsm.Unlimited || p.Cores <= 0)
}

// coresForTasks returns the cores of the whole executors that run a number of tasks at once.
func coresForTasks(a *fsm.App, tasks int) int {
	p := &a.Profiles[0]
	size := max(p.Cores, 1)
	return divideUp(min(tasks*max(p.TaskCPUs, 1), fsm.Unlimited-size), size) * size
}

// firstExecutors returns the cores with which each profile that wants executors has at least one.
func firstExecutors(a *fsm.App) int {
	cores := 0
	for _, p := range a.Profiles {
		if p.Live == 0 && p.Target > 0 {
			cores += max(p.Cores, p.TaskCPUs, 1)
		}
	}
	if cores == 0 {
		return 0
	}
	return a.Cores + cores
}

// oneWorker returns the cores of a worker of the first pool that can run an application.
func oneWorker(s *fsm.State, a *fsm.App) int {
	if pools := poolsFor(s, new(a.Shape(&a.Profiles[0]).In(s.Queue(a.Admission.Queue)))); len(pools) > 0 {
		return pools[0].Spec.Worker.Cores
	}
	return 0
}

// poolsFor returns the pools whose new or starting workers could run a shape, in the order of the pool file.
func poolsFor(s *fsm.State, n *fsm.Shape) (out []*fsm.Pool) {
	named := "" // the instance that the shape requires
	for _, label := range n.Labels {
		if name, ok := strings.CutPrefix(label, fsm.InstanceLabel("")); ok && s.Instance(name) != nil {
			named = name
		}
	}
	pools := s.Pools()
	for i := range pools {
		p := &pools[i]
		if p.Retired || p.Spec.Max == 0 || named != "" && s.Instance(named).PoolID != p.ID {
			continue
		}
		if w := futureWorker(s, p, observedSpec(s, p), named); isFeasible(w, n) && largeEnough(w, n) {
			out = append(out, p)
		}
	}
	return out
}
