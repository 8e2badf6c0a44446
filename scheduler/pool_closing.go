package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// closedWorkers returns the IDs of the workers that get no new work because their pool is retired, or has more
// workers than its maximum. The newest are the surplus. Without this, a busy cluster would never replace them.
func closedWorkers(s *fsm.State) map[string]bool {
	var closed map[string]bool
	for i := range s.Pools() {
		p := &s.Pools()[i]
		keep := p.Spec.Max
		if p.Retired {
			keep = 0
		}
		if p.Running <= keep {
			continue
		}
		var running []*fsm.Instance
		for i := range s.Instances() {
			if in := &s.Instances()[i]; in.PoolID == p.ID && in.State == fsm.InstanceRunning && isActive(s, in) {
				running = append(running, in)
			}
		}
		slices.SortStableFunc(running, newestFirst)
		for _, in := range running[:max(len(running)-keep, 0)] {
			put(&closed, in.Name, true)
		}
	}
	return closed
}

// strandedApps returns the Spark applications without executors whose driver is on a closed worker, and for which
// no pool can start another, by App.Seq, and those workers. The driver would keep its worker for ever.
func (c *capacityView) strandedApps() (apps map[uint64]bool, workers map[string]bool) {
	s := c.state
	canGrow := func(p *fsm.Pool) bool {
		if c.poolAvailability(p) != expected {
			return false
		}
		isGrowing := len(c.supplyOf(p).starting) > 0
		return isGrowing || c.canAdd(p)
	}
	for id := range c.closed {
		for d := range s.DriversOn(id) {
			for a := range s.AppsOfDriver(d) {
				shape := a.Shape(&a.Profiles[0]).In(s.Queue(a.Admission.Queue))
				if a.Workload().RunsSpark() && a.Cores == 0 && !slices.ContainsFunc(poolsFor(s, &shape), canGrow) {
					put(&apps, a.Seq, true)
					put(&workers, id, true)
				}
			}
		}
	}
	return apps, workers
}

// placeStranded places executors of strandedApps on the workers of their drivers.
func placeStranded(s *fsm.State, set Settings, in Input, limit func(*fsm.App) int) []fsm.ExecutorPlacement {
	c := newCapacityView(s, in.At, in.Exclude)
	apps, workers := c.strandedApps()
	if len(apps) == 0 {
		return nil
	}
	s = s.WithoutDrivers(slices.Collect(s.WaitingDrivers())) // which would take the capacity first
	return plan(s.WithCoreLimits(func(a *fsm.App) int {
		if apps[a.Seq] {
			return limit(a)
		}
		return 0
	}), set, in, stage{selects: func(w *fsm.Worker) bool { return workers[w.ID] }}).out.Plan.Executors
}
