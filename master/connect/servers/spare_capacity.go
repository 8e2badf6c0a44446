package servers

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/scheduler"
)

// mustYield returns the spares whose capacity the scheduler would give to other work: as few as possible,
// the least useful first. It asks the scheduler, so that work which cannot run anyway costs no spare.
func (p *Spares) mustYield(s *fsm.State, live []*fsm.Driver) []*fsm.Driver {
	if len(live) == 0 || s.WaitingDriverCount()+s.WantedShapeCount() == 0 {
		return nil
	}
	// Preemption counts the capacity of spares as free, so it leaves the executors of idle servers alone if that is
	// enough. Otherwise they yield too.
	if needed := p.blockingSpares(s, live); len(needed) > 0 {
		return needed
	}
	return p.blockingSpares(scheduler.WithoutIdleExecutors(s), live)
}

// blockingSpares returns the fewest spares without which the scheduler would place more work in a state.
func (p *Spares) blockingSpares(s *fsm.State, live []*fsm.Driver) []*fsm.Driver {
	var ending []*fsm.Driver
	for d := range s.Servers() {
		if d.Ending() {
			ending = append(ending, d)
		}
	}
	without := func(spares []*fsm.Driver) int {
		return p.placeable(s.WithoutDrivers(slices.Concat(ending, spares)))
	}
	anyway := without(nil)
	if without(live) <= anyway {
		return nil
	}
	needed := live
	for _, d := range live {
		fewer := slices.DeleteFunc(slices.Clone(needed), func(o *fsm.Driver) bool { return o == d })
		if without(fewer) > anyway {
			needed = fewer
		}
	}
	return needed
}

// placeable returns how many cores the next scheduler pass would give to work other than spares.
func (p *Spares) placeable(s *fsm.State) (cores int) {
	spareApps := map[uint64]bool{}
	for _, d := range sparesOf(s) {
		for a := range s.AppsOfDriver(d) {
			spareApps[a.Seq] = true
		}
	}
	plan := scheduler.Plan(s, p.m.deps.Scheduling, scheduler.Input{At: now(), Exclude: p.exclude}).Plan
	for _, e := range plan.Executors {
		if !spareApps[e.AppSeq] {
			cores += e.Cores
		}
	}
	for _, placed := range plan.Drivers {
		if d, ok := s.Driver(placed.DriverID); ok && !d.IsSpare() {
			cores += max(d.Cores, 1)
		}
	}
	return cores
}

// hasRoom reports whether the driver and the executor of another spare fit into capacity that no other work,
// and no server that is starting, is about to take.
func (p *Spares) hasRoom(s *fsm.State, spec Spec, admitted fsm.Admission) bool {
	for d := range s.Servers() {
		if d.Server.Port == 0 && !d.Waiting() || d.Waiting() && d.Server.Key.Spare() {
			return false
		}
	}
	driver, executor := p.m.sizes(p.m.request(spec).Properties)
	shape := fsm.Shape{Release: spec.Release, Labels: admitted.Labels,
		Owner: p.m.deps.Submission.OwnerFor(spec.By.User)}
	if queues := s.QueueConfig(); queues != nil {
		queue, _ := queues.Queue(admitted.Queue)
		shape = shape.In(queue)
	}
	fits := func(w *fsm.Worker, a fsm.Amount) bool {
		shape.Cores, shape.MemoryMB = a.Cores, a.MemoryMB
		return scheduler.Fits(w, shape)
	}
	var forDriver, forExecutor, forEither int
	var forBoth bool
	for w := range s.Workers() {
		if p.exclude(w.ID) || mayBeStopped(s, w.ID) {
			continue
		}
		d, e := w.Kind == fsm.WorkerFiresteel && fits(w, driver), fits(w, executor)
		forBoth = forBoth || d && fits(w, driver.Plus(1, executor))
		forDriver, forExecutor, forEither = forDriver+count(d), forExecutor+count(e), forEither+count(d || e)
	}
	return (forBoth || forDriver > 0 && forExecutor > 0 && forEither > 1) && p.placeable(s) == 0
}

// mayBeStopped reports whether a worker belongs to a pool that is retired or above its minimum.
func mayBeStopped(s *fsm.State, workerID string) bool {
	in := s.Instance(workerID)
	if in == nil {
		return false
	}
	pool := s.Pool(in.PoolID)
	return pool.Retired || pool.Running > pool.Spec.Min
}

// holdsPool reports whether the driver or an executor of a spare is on a worker that its pool may stop.
func holdsPool(s *fsm.State, d *fsm.Driver) bool {
	for a := range s.AppsOfDriver(d) {
		for e := range s.Executors(a) {
			if !e.State.Finished() && mayBeStopped(s, e.WorkerID) {
				return true
			}
		}
	}
	return mayBeStopped(s, d.WorkerID)
}

// displaced returns the least important automatic spare, if another one would fit without those; else nil.
func (p *Spares) displaced(s *fsm.State, spec Spec, admitted fsm.Admission, lesser []wish) *fsm.Driver {
	var spares []*fsm.Driver
	for _, w := range lesser {
		if w.automatic && w.spare != nil {
			spares = append(spares, w.spare)
		}
	}
	if len(spares) == 0 || slices.ContainsFunc(sparesOf(s), (*fsm.Driver).Ending) ||
		!p.hasRoom(s.WithoutDrivers(spares), spec, admitted) {
		return nil
	}
	return spares[len(spares)-1]
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// sizes returns what is allocated to a server's driver and to each of its executors.
func (m *Manager) sizes(properties map[string]string) (driver, executor fsm.Amount) {
	countNonHeap := m.deps.Settings.CountNonHeapMemory
	return driverspec.DriverSize(properties, countNonHeap).Amount(),
		driverspec.ExecutorSize(properties, countNonHeap).Amount()
}
