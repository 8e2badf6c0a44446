package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// placeDrivers places waiting drivers in the order of their submission. Drivers that do not fit are
// passed over.
func (p *pass) placeDrivers() {
	if p.state.WaitingDriverCount() == 0 || p.atMaxDrivers() {
		return
	}
	if queues, ok := p.state.DriverQueues(maxShapes); ok {
		p.placeQueued(queues)
	} else {
		p.placeEach()
	}
}

// hasDriverWithoutCores reports whether a waiting driver that needs no core may be placed.
func (p *pass) hasDriverWithoutCores() bool {
	if p.state.WaitingDriverCount() == 0 {
		return false
	}
	mayStart := func(d *fsm.Driver) bool { return d.Cores == 0 && p.driverBlocker(d) == permitted }
	queues, ok := p.state.DriverQueues(maxShapes)
	if !ok {
		return slices.ContainsFunc(slices.Collect(p.state.WaitingDrivers()), mayStart)
	}
	for _, q := range queues {
		for ; q.Cores == 0 && q.First != nil; q.Next() {
			if mayStart(q.First) {
				return true
			}
		}
	}
	return false
}

// placeQueued places drivers from queues, each of which has drivers with the same needs. If one
// does not fit, neither do those behind it, since nothing becomes free during a pass.
func (p *pass) placeQueued(queues []fsm.DriverQueue) {
	for i := range queues {
		p.skipBlocked(&queues[i])
	}
	queues = slices.DeleteFunc(queues, func(q fsm.DriverQueue) bool { return q.First == nil || !p.mayFit(&q.Shape) })
	for len(queues) > 0 && !p.atMaxDrivers() {
		i := oldest(queues)
		q := &queues[i]
		isPlaced := p.placeDriver(q.First)
		isRefused := !isPlaced && !isPlacedAsBySpark(q.First) && !p.view.cannotFit(&q.Shape)
		if isPlaced || isRefused {
			q.Next()
			p.skipBlocked(q)
		} else {
			q.First = nil
		}
		if q.First == nil {
			queues = slices.Delete(queues, i, i+1)
		}
	}
}

// skipBlocked goes on to the first driver that is not blocked.
func (p *pass) skipBlocked(q *fsm.DriverQueue) {
	for q.First != nil && !p.atMaxDrivers() && !p.mayPlace(q.First) {
		q.Next()
	}
}

func (p *pass) mayPlace(d *fsm.Driver) bool {
	cause := p.driverBlocker(d)
	if cause == StartFailed {
		p.planPassAt(d.Retry.Next)
	}
	return cause == permitted
}

// oldest returns the index of the queue whose next driver was submitted first.
func oldest(queues []fsm.DriverQueue) (best int) {
	for i := range queues {
		if queues[i].First.Seq < queues[best].First.Seq {
			best = i
		}
	}
	return best
}

// placeEach looks at every waiting driver. It is used if there are too many different needs for
// queues.
func (p *pass) placeEach() {
	for d := range p.state.WaitingDrivers() {
		if p.atMaxDrivers() {
			return // Master.schedule looks at the rest too, and places none of it
		}
		if p.mayPlace(d) {
			p.placeDriver(d)
		}
	}
}

// placeDriver places a driver and reports whether it fits.
func (p *pass) placeDriver(d *fsm.Driver) bool {
	v, n := p.viewByID(), d.Shape()
	var i int32
	var ok bool
	switch {
	case v.cannotFit(&n):
	case len(d.FailedOn) > 0 || !isPlacedAsBySpark(d):
		p.assignPlaced()
		i, ok = p.slotForDriver(v, p.driverRequest(d))
	case p.settings.SpreadOutDrivers:
		i, ok = p.nextInRing(v, &n)
	default:
		i, ok = p.firstFit(v, &n)
	}
	if ok {
		v.take(i, d.Cores, d.MemoryMB, n.Resources, 1)
		p.drivers++
		p.out.Plan.Drivers = append(p.out.Plan.Drivers, fsm.DriverPlacement{DriverID: d.ID, WorkerID: v.slots[i].w.ID})
	} else if !isPlacedAsBySpark(d) {
		p.awaitPatience(d)
	}
	return ok
}

// assignPlaced tells admission of the drivers in the plan. Most passes without queues need no admission.
func (p *pass) assignPlaced() {
	for _, placed := range p.out.Plan.Drivers[p.unassigned:] {
		d, _ := p.state.Driver(placed.DriverID)
		w, _ := p.state.Worker(placed.WorkerID)
		p.assign(d, w)
	}
	p.unassigned = len(p.out.Plan.Drivers)
}

// maxProbes is how many workers a bounded search looks at.
const maxProbes = 32

// mayFit reports whether a need may fit on a worker. It looks at few workers, so that a pass does
// not load the whole cluster for drivers that have waited for long.
func (p *pass) mayFit(n *fsm.Shape) bool {
	if n.MemoryMB > p.state.LargestMemoryMB() || !p.state.AnyWorkerRuns(n.Release) {
		return false
	}
	if n.Cores == 0 {
		return p.withoutCores
	}
	free := p.state.FreeWorkersByCores(true)
	for range maxProbes {
		w, ok := free.Next()
		switch {
		case !ok || w.CoresFree() < n.Cores:
			return false
		case w.MemoryAvailableMB() >= n.MemoryMB && isFeasible(w, n):
			return true
		}
	}
	return true
}

// shuffledRing returns a random order of n workers for the seed. The caller leaves out the
// workers that could take no driver, and the order of the others stays random.
func shuffledRing(n int, seed uint64) []int32 {
	ring := make([]int32, n)
	for i := range ring {
		ring[i] = int32(i)
	}
	for i := n - 1; i > 0; i-- {
		seed += 0x9e3779b97f4a7c15
		j := int(mix(seed) % uint64(i+1))
		ring[i], ring[j] = ring[j], ring[i]
	}
	return ring
}

// mix is the finalizer of splitmix64: mix(seed + n*0x9e37...) is the n-th random number of a seed.
// With a generator of its own the package returns the same plan for a seed in every release of Go.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// nextInRing returns the first fitting worker, starting behind the one that was looked at last.
func (p *pass) nextInRing(v *view, n *fsm.Shape) (int32, bool) {
	if p.ring == nil {
		p.ring = shuffledRing(len(v.slots), p.seed)
	}
	q := v.search(n)
	for range p.ring {
		i := p.ring[p.ringPos]
		p.ringPos = (p.ringPos + 1) % len(p.ring)
		if q.fits(&v.slots[i]) {
			return i, true
		}
	}
	v.recordFailure(&q)
	return 0, false
}

// firstFit returns the first fitting worker by id. A search for the same shape continues where the
// last one ended, since free capacity only shrinks during a pass.
func (p *pass) firstFit(v *view, n *fsm.Shape) (int32, bool) {
	key := shape{coresOfRelease{n.Release, n.Cores}, n.MemoryMB, n.Owner}
	start := 0
	if isPlain(n) {
		start = v.firstFit[key]
	}
	q := v.search(n)
	for i := start; i < len(v.slots); i++ {
		if q.fits(&v.slots[i]) {
			if isPlain(n) {
				v.firstFit[key] = i
			}
			return int32(i), true
		}
	}
	if start == 0 {
		v.recordFailure(&q)
	} else {
		v.firstFit[key] = len(v.slots)
	}
	return 0, false
}
