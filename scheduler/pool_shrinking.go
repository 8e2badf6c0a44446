package scheduler

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// stuckDrainMS is how long executors may take to migrate their blocks and exit.
const stuckDrainMS = 10 * 60_000

// stalledAfterMS gives the driver of a detached job time to store the results of its last tasks. If it were moved
// before that, they would run again.
const stalledAfterMS = 30_000

// shrinking is the part of PlanPools that stops workers.
type shrinking struct {
	*capacityView
	in     PoolInput
	out    *PoolPlan
	wanted map[string]bool // the workers on which pending work will be placed
	// active counts the instances of each pool that are not leaving, and leaving has the workers that this plan
	// drains.
	active  map[uint64]int
	leaving map[string]bool
}

// shrink plans the changes of existing instances. The newest go first.
func shrink(c *capacityView, in PoolInput, wanted map[string]bool, out *PoolPlan) {
	s := c.state
	k := shrinking{capacityView: c, in: in, out: out, wanted: wanted, active: map[uint64]int{},
		leaving: map[string]bool{}}
	out.UsedAt = make(map[string]int64, len(s.Instances()))
	instances := make([]*fsm.Instance, len(s.Instances()))
	for i := range instances {
		instances[i] = &s.Instances()[i]
	}
	slices.SortStableFunc(instances, newestFirst)
	for _, instance := range instances {
		k.active[instance.PoolID] = c.supplyOf(s.Pool(instance.PoolID)).active
		usedAt, known := in.UsedAt[instance.Name]
		w, ok := s.Worker(instance.Name)
		if !known || wanted[instance.Name] || ok && w.MemoryUsedMB > 0 || in.At < instance.KeptUntil {
			usedAt = in.At
		}
		out.UsedAt[instance.Name] = usedAt
	}
	for _, instance := range instances {
		w, registered := s.Worker(instance.Name)
		switch pool := s.Pool(instance.PoolID); {
		case instance.State == fsm.InstanceStopping:
		case instance.State.Starting():
			if k.isUnneeded(instance, pool) {
				k.move(instance, fsm.InstanceStopping)
			}
		case !registered || w.State == fsm.WorkerDead:
			k.move(instance, fsm.InstanceStopping)
		case w.State == fsm.WorkerDecommissioned:
			k.followDrain(instance, pool, w)
		case instance.State == fsm.InstanceDraining: // an operator has undrained it
			k.move(instance, fsm.InstanceRunning)
		default:
			k.considerDrain(instance, pool, w)
		}
	}
}

func newestFirst(a, b *fsm.Instance) int { return cmp.Compare(b.Requested, a.Requested) }

// isActive reports whether an instance is starting or accepts work, and so counts towards its pool's minimum.
func isActive(s *fsm.State, in *fsm.Instance) bool {
	w, registered := s.Worker(in.Name)
	return in.State <= fsm.InstanceRunning && !(registered && w.Leaving())
}

func (k *shrinking) move(in *fsm.Instance, to fsm.InstanceState) {
	if isActive(k.state, in) {
		k.active[in.PoolID]--
	}
	k.leaving[in.Name] = to > fsm.InstanceRunning
	k.out.Changes = append(k.out.Changes, &fsm.MoveInstance{Name: in.Name, From: in.State, To: to, At: k.at})
}

func (k *shrinking) isSurplus(p *fsm.Pool) bool { return p.Retired || k.active[p.ID] > p.Spec.Max }

// isUnneeded reports whether an instance without work is to be stopped.
func (k *shrinking) isUnneeded(in *fsm.Instance, p *fsm.Pool) bool {
	w, registered := k.state.Worker(in.Name)
	// A useless worker would keep a working one from starting.
	useless := registered && isUseless(w, p)
	mayStop := k.active[p.ID] > p.Spec.Min || useless
	isIdle := k.at-k.out.UsedAt[in.Name] >= p.Spec.IdleAfterMS
	stopsAsIdle := mayStop && isIdle
	return k.isSurplus(p) || stopsAsIdle
}

// isUseless reports whether a worker cannot start the work of its pool.
func isUseless(w *fsm.Worker, p *fsm.Pool) bool {
	return w.DiskFull() || w.Broken.Since != 0 || lacksVersion(w, p)
}

// contents is what a worker holds.
type contents struct {
	drivers   []*fsm.Driver
	executors []*fsm.App // an entry for each executor
	files     []*fsm.App // see fsm.State.ShuffleUsers
}

func (k *shrinking) contentsOf(w *fsm.Worker) (c contents) {
	c.drivers = slices.Collect(k.state.DriversOn(w.ID))
	for e := range k.state.ExecutorsOn(w.ID) {
		a, _ := k.state.App(e.AppID)
		c.executors = append(c.executors, a)
	}
	c.files = k.state.ShuffleUsers(w)
	return c
}

// hasOnlyStalledJobs reports whether a worker has nothing but drivers of detached jobs that are stalled. They
// resume elsewhere, whereas here they might wait for ever for the worker that replaces this one.
func (k *shrinking) hasOnlyStalledJobs(c contents) bool {
	for _, d := range c.drivers {
		apps := slices.Collect(k.state.AppsOfDriver(d))
		if d.Workload() != fsm.WorkloadDetachedJob || d.Ending() || !slices.ContainsFunc(apps, k.isStalled) {
			return false
		}
	}
	return len(c.drivers) > 0 && len(c.executors)+len(c.files) == 0
}

// isStalled reports whether an application has wanted an executor, and has had none, for stalledAfterMS.
func (k *shrinking) isStalled(a *fsm.App) bool {
	since := a.Submitted
	for e := range k.state.Executors(a) {
		if !e.State.Finished() {
			return false
		}
		since = max(since, e.Changed)
	}
	return a.WantsExecutor() && k.at-since >= stalledAfterMS
}

// idleFor reports whether all applications have had no job for a time.
func (k *shrinking) idleFor(ms int64, apps []*fsm.App) bool {
	return !slices.ContainsFunc(apps, func(a *fsm.App) bool {
		load, reported := k.in.Loads[a.Seq] // the recorded demand may be from before a failover
		return !reported || load.Tasks > 0 || a.Demand.IdleSince == 0 || k.at-a.Demand.IdleSince < ms
	})
}

func (k *shrinking) isUnreported(a *fsm.App) bool {
	_, reported := k.in.Loads[a.Seq]
	return !reported && a.Workload().RunsSpark()
}

// considerDrain stops or drains a worker that accepts work, if nothing needs it.
func (k *shrinking) considerDrain(in *fsm.Instance, p *fsm.Pool, w *fsm.Worker) {
	c := k.contentsOf(w)
	if k.closed[w.ID] && k.hasOnlyStalledJobs(c) {
		k.out.Changes = append(k.out.Changes, &fsm.DecommissionWorker{ID: w.ID, At: k.at}) // see followDrain
	}
	if len(c.drivers) > 0 || !k.idleFor(p.Spec.DataAfterMS, c.files) {
		return
	}
	if len(c.executors) == 0 {
		if k.isUnneeded(in, p) {
			k.move(in, fsm.InstanceStopping)
		}
		return
	}
	if k.holdsProtectedWork(w) {
		return
	}
	lastCopies := slices.DeleteFunc(slices.Clone(c.executors), func(a *fsm.App) bool { return k.canMigrate(a, w) })
	// Without a web UI, an application's next job shows only on an executor.
	if slices.ContainsFunc(lastCopies, func(a *fsm.App) bool { return k.in.Loads[a.Seq].Unobservable }) {
		return
	}
	if (k.isSurplus(p) || k.active[p.ID] > p.Spec.Min) && !k.wanted[in.Name] &&
		k.idleFor(p.Spec.IdleAfterMS, c.executors) && k.idleFor(p.Spec.DataAfterMS, lastCopies) {
		k.move(in, fsm.InstanceDraining)
	}
}

// holdsProtectedWork reports whether a drain would lose something that cannot be repeated, or could not complete.
func (k *shrinking) holdsProtectedWork(w *fsm.Worker) bool {
	for e := range k.state.ExecutorsOn(w.ID) {
		a, _ := k.state.App(e.AppID)
		if e.Protected() && (!isLive(e) || !canYield(e)) {
			return true
		}
		if !k.canMigrate(a, w) && holdsData(k.state, a) { // this includes blocks that are migrating here
			return true
		}
	}
	return false
}

// canMigrate reports whether an application keeps an executor that can take the blocks from a worker.
func (k *shrinking) canMigrate(a *fsm.App, from *fsm.Worker) bool {
	for e := range k.state.Executors(a) {
		if e.State == fsm.ExecutorRunning && e.WorkerID != from.ID && !k.leaving[e.WorkerID] {
			return true
		}
	}
	return false
}

// followDrain stops a drained worker when it is empty. If the pool has drained it, and not a notice or an
// operator, it undrains a worker whose data is needed again.
func (k *shrinking) followDrain(in *fsm.Instance, p *fsm.Pool, w *fsm.Worker) {
	c, own := k.contentsOf(w), in.State == fsm.InstanceDraining
	stuck := own && k.at-in.Since >= stuckDrainMS
	switch {
	case k.hasOnlyStalledJobs(c):
		k.out.Changes = append(k.out.Changes, &fsm.EvictWorkers{IDs: []string{w.ID}, At: k.at})
	case len(c.drivers) > 0:
	case len(c.executors) == 0 && k.idleFor(p.Spec.DataAfterMS, c.files):
		k.move(in, fsm.InstanceStopping)
	case slices.ContainsFunc(slices.Concat(c.executors, c.files), k.isUnreported):
	case own && len(c.executors) == 0, stuck && !k.idleFor(0, c.executors):
		k.move(in, fsm.InstanceRunning)
	case stuck && slices.ContainsFunc(slices.Collect(k.state.ExecutorsOn(w.ID)), (*fsm.Executor).Protected):
		k.move(in, fsm.InstanceRunning)
	case stuck && k.idleFor(p.Spec.DataAfterMS, slices.Concat(c.executors, c.files)):
		k.out.Changes = append(k.out.Changes, &fsm.EvictWorkers{IDs: []string{w.ID}, At: k.at})
	}
}
