package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// No task is killed, and no server is stopped, for work that an expected worker will get. withExpectedWorkers covers
// the workers that are starting, and awaitsPool those that a pool has yet to request.

// withExpectedWorkers returns the forecast and the state in which the expected workers that are starting have the work
// that they will get. They get nothing else.
func (f forecast) withExpectedWorkers(s *fsm.State) (forecast, *fsm.State) {
	c := newCapacityView(s, f.at, f.exclude)
	var coming []*fsm.Instance
	for i := range s.Instances() {
		if in := &s.Instances()[i]; in.State.Starting() && c.poolAvailability(s.Pool(in.PoolID)) == expected {
			coming = append(coming, in)
		}
	}
	if len(coming) == 0 {
		return f, s
	}
	s, isExpected := withArrivals(s, coming)
	in := Input{At: f.at, Exclude: func(id string) bool { return !isExpected[id] && c.isExcluded(id) }}
	planned := planWithPools(s, f.settings, in, usableCores(s)).Plan
	planned.Drivers = slices.DeleteFunc(planned.Drivers,
		func(p fsm.DriverPlacement) bool { return !isExpected[p.WorkerID] })
	planned.Executors = slices.DeleteFunc(planned.Executors,
		func(p fsm.ExecutorPlacement) bool { return !isExpected[p.WorkerID] })
	exclude := func(id string) bool { return isExpected[id] || c.isExcluded(id) }
	return forecast{f.settings, f.at, exclude}, s.Assume(&planned)
}

// awaitsPool reports whether a pool is about to request an expected worker for a request. actual is the state without
// assumptions. Whether a pool grows for the later executors of some applications depends on their tasks.
func (b *accounts) awaitsPool(r *request, actual *fsm.State) bool {
	if len(b.state.Pools()) == 0 {
		return false
	}
	if r.app != nil && !b.isStarting(r) {
		if a, _ := actual.AppWithSeq(r.app.Seq); a.Cores > 0 && !statesItsDemand(a) {
			return false
		}
	}
	if cause := b.blocker(r); cause != permitted && cause != Headroom {
		return false
	}
	for _, p := range b.blockedLast(poolsFor(b.state, &r.Shape)) {
		supply := b.supplyOf(p)
		next := futureWorker(b.state, p, &p.Spec, unrequestedName(p, supply.size))
		switch isExpected := b.poolAvailability(p) == expected; {
		case !isFeasible(next, &r.Shape), !b.admits(r, next):
		case !isExpected && len(supply.starting) > 0:
			return false // the next pool does not grow for the work that these instances would get
		case isExpected && b.canAdd(p):
			return true
		}
	}
	return false
}
