package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/releases"
)

// availability says whether work can count on a worker, which is registered or still to come from a pool. Only usable
// and expected workers are counted on. The other values say why a worker is not. Values can be combined into sets.
type availability uint8

const (
	usable     availability = 1 << iota // it gets work now
	expected                            // its pool works, and should deliver it within startLimitMS
	uncertain                           // its pool is failing, or is late
	obstructed                          // it is unresponsive, quarantined, low on disk space or broken
	absent                              // it is a static worker that is drained or DEAD, and may return
	closing                             // it gets no new work, see closedWorkers
	gone                                // it will never get work

	registeredWorkers = usable | obstructed | absent
	possibleWorkers   = registeredWorkers | expected | uncertain
	// lastingWorkers may serve a running driver without the help of an operator.
	lastingWorkers = possibleWorkers&^absent | closing
)

// capacityView is the one view of the workers that admission, preemption, the growth of pools and explanations share.
type capacityView struct {
	state   *fsm.State
	at      int64
	exclude func(workerID string) bool // see Input.Exclude
	closed  map[string]bool            // see closedWorkers

	supplies map[uint64]*poolSupply // by pool ID; loaded on first use
	absent   *fsm.Amount            // see absentCapacity
}

func newCapacityView(s *fsm.State, at int64, exclude func(workerID string) bool) capacityView {
	return capacityView{state: s, at: at, exclude: exclude, closed: closedWorkers(s)}
}

// availabilityOf returns the availability of a worker for a build or, if that is empty, for all of its builds.
func (c *capacityView) availabilityOf(w *fsm.Worker, build string) availability {
	isBroken := w.Broken.Since != 0 && (build == "" || !w.CanStart(build))
	switch {
	case w.State == notRegistered:
		pools := c.state.Pools() // retired pools come after the current one with their name
		i := slices.IndexFunc(pools, func(p fsm.Pool) bool { return p.Spec.Name == w.Pool })
		return c.poolAvailability(&pools[i])
	case w.State != fsm.WorkerAlive && w.Pool == "":
		return absent
	case w.State != fsm.WorkerAlive:
		return gone
	case c.closed[w.ID]:
		return closing
	case isBroken || ObstacleOf(w, c.at) != NoObstacle || c.isExcluded(w.ID):
		return obstructed
	}
	return usable
}

// getsWork reports whether a worker is usable, at least for some of its builds.
func (c *capacityView) getsWork(w *fsm.Worker) bool {
	return slices.ContainsFunc(w.Releases, func(build string) bool { return c.availabilityOf(w, build) == usable })
}

func (c *capacityView) isExcluded(workerID string) bool {
	return c.exclude != nil && c.exclude(workerID)
}

// poolAvailability returns the availability of the workers that a pool has yet to deliver. One late instance makes all
// of them uncertain, or else each new request would prolong the wait for a provider that delivers nothing.
func (c *capacityView) poolAvailability(p *fsm.Pool) availability {
	switch {
	case p.Retired:
		return gone
	case p.Failures > 0 || c.supplyOf(p).late:
		return uncertain
	}
	return expected
}

// notRegistered is the state of a futureWorker.
const notRegistered fsm.WorkerState = 0

// futureWorker returns the worker that an instance of a pool will have. spec is the pool's, or its observedSpec.
func futureWorker(s *fsm.State, p *fsm.Pool, spec *fsm.PoolSpec, name string) *fsm.Worker {
	w := spec.WorkerFor(name)
	w.State, w.Pool = notRegistered, spec.Name
	w.SharedAccount = p.SharedAccount
	w.AccountUser = s.AccountUser(p.SharedAccount)
	return &w
}

// observedSpec returns the configuration of a pool without the builds that its sound workers lack, such as that for
// the masters' processor. Otherwise it would grow to its maximum for work that none of them can run.
func observedSpec(s *fsm.State, p *fsm.Pool) *fsm.PoolSpec {
	for i := 0; p.Running > 0 && i < len(s.Instances()); i++ {
		if in := &s.Instances()[i]; in.PoolID == p.ID && in.State == fsm.InstanceRunning {
			if w, ok := s.Worker(in.Name); ok && !lacksVersion(w, p) {
				spec, lacks := p.Spec, func(build string) bool { return !w.Runs(build) }
				spec.Worker.Releases = slices.DeleteFunc(slices.Clone(spec.Worker.Releases), lacks)
				return &spec
			}
		}
	}
	return &p.Spec
}

// lacksVersion reports whether a worker no longer has a Spark version of its pool.
func lacksVersion(w *fsm.Worker, p *fsm.Pool) bool {
	return slices.ContainsFunc(p.Spec.Worker.Spark, func(v string) bool { return !releases.HasVersion(w.Releases, v) })
}

// unrequestedName returns a name for the nth instance of a pool, which has not been requested yet.
// No real name begins with "~".
func unrequestedName(p *fsm.Pool, n int) string { return fmt.Sprintf("~%d-%04d", p.ID, n) }

// startLimitMS returns for how long after its request a worker of a pool is expected.
func startLimitMS(p *fsm.Pool) int64 { return min(2*max(p.StartMS, defaultStartMS), maxStartMS) }

func (c *capacityView) isLate(in *fsm.Instance) bool {
	return c.at-in.Requested >= startLimitMS(c.state.Pool(in.PoolID)) || Overdue(c.state, in, c.at)
}

// canAdd reports whether a pool may request another instance now.
func (c *capacityView) canAdd(p *fsm.Pool) bool { return c.supplyOf(p).size < p.Spec.Max }

// absentCapacity returns what the absent workers add to the cluster when they return.
func (c *capacityView) absentCapacity() fsm.Amount {
	if c.absent == nil {
		c.absent = &fsm.Amount{}
		for w := range c.state.Workers() {
			if w.State != fsm.WorkerAlive && c.availabilityOf(w, "") == absent {
				*c.absent = c.absent.Plus(1, w.Capacity())
			}
		}
	}
	return *c.absent
}

// poolSupply is what the instances of a pool offer.
type poolSupply struct {
	size     int             // see fsm.State.PoolSize
	active   int             // see isActive
	starting []*fsm.Instance // the active instances that have not registered
	detail   string          // what the provider reports about a starting instance
	// late is set if one of them has exceeded startLimitMS, and blocked if one is Overdue.
	late, blocked bool
	future        []*fsm.Worker // see futureWorkersOf
}

func (c *capacityView) supplyOf(p *fsm.Pool) *poolSupply {
	if c.supplies != nil {
		return c.supplies[p.ID]
	}
	for _, p := range c.state.Pools() {
		put(&c.supplies, p.ID, &poolSupply{size: c.state.PoolSize(p.Spec.Name)})
	}
	for i := range c.state.Instances() {
		in := &c.state.Instances()[i]
		supply := c.supplies[in.PoolID]
		if isActive(c.state, in) {
			supply.active++
		}
		if in.State.Starting() {
			supply.starting, supply.detail = append(supply.starting, in), cmp.Or(supply.detail, in.Detail)
			supply.late, supply.blocked = supply.late || c.isLate(in), supply.blocked || Overdue(c.state, in, c.at)
		}
	}
	return c.supplies[p.ID]
}

// futureWorkersOf returns the starting workers of a pool, and some of those that it may add. They are all alike, so
// it returns only as many of the latter as one job can need: for a Connect client, its server and an executor.
func (c *capacityView) futureWorkersOf(p *fsm.Pool) []*fsm.Worker {
	const processesOfAJob = 3
	supply := c.supplyOf(p)
	if supply.future != nil || p.Retired {
		return supply.future
	}
	spec := observedSpec(c.state, p)
	for _, in := range supply.starting {
		supply.future = append(supply.future, futureWorker(c.state, p, spec, in.Name))
	}
	for n := range min(p.Spec.Max-supply.active, processesOfAJob) {
		supply.future = append(supply.future, futureWorker(c.state, p, spec, unrequestedName(p, supply.size+n)))
	}
	return supply.future
}

// Overdue reports whether an instance has waited in its provider's queue for its pool's queue timeout.
func Overdue(s *fsm.State, in *fsm.Instance, at int64) bool {
	return in.State == fsm.InstanceQueued &&
		at-in.Since >= cmp.Or(s.Pool(in.PoolID).Spec.QueueTimeoutMS, fsm.DefaultQueueTimeoutMS)
}

// blockedLast reorders pools as PlanPools tries them.
func (c *capacityView) blockedLast(pools []*fsm.Pool) []*fsm.Pool {
	slices.SortStableFunc(pools, func(a, b *fsm.Pool) int {
		return compareBools(c.supplyOf(a).blocked, c.supplyOf(b).blocked)
	})
	return pools
}
