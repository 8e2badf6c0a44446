package scheduler

import (
	"iter"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// assignment is a driver on a worker.
type assignment struct {
	driver *fsm.Driver
	worker *fsm.Worker
}

// driverSet is the drivers that hold capacity: those that are running, placed by the pass or reserved, with some
// changes. Executors are left out, since they complete or yield by themselves. Drivers do neither until their
// requirements are met.
type driverSet struct {
	*accounts
	counted availability // the workers on which needs can be met
	added   assignment   // may be empty; without a worker, it counts only against limits
	alone   bool         // there is no driver but the added one

	heapsOnly bool // their non-heap memory is left out

	isAddedRemoved bool
	removed        map[*fsm.Driver]bool
	removedOfUser  map[*userAccount]fsm.Amount
	removedOfQueue map[*queueAccount]fsm.Amount
}

// holdsCapacity reports whether a running driver stays for as long as it has work.
func holdsCapacity(d *fsm.Driver) bool { return !d.IsSpare() && !d.Ending() }

func (x *driverSet) has(d *fsm.Driver) bool {
	if d == x.added.driver {
		return !x.isAddedRemoved
	}
	return !x.alone && !x.removed[d] && !x.completed[d] && holdsCapacity(d)
}

// on yields the drivers on a worker.
func (x *driverSet) on(w *fsm.Worker) iter.Seq[*fsm.Driver] {
	return func(yield func(*fsm.Driver) bool) {
		offer := func(d *fsm.Driver) bool { return d == x.added.driver || !x.has(d) || yield(d) }
		for d := range x.state.DriversOn(w.ID) {
			if !offer(d) {
				return
			}
		}
		for _, d := range x.assignedTo[w.ID] {
			if x.assigned[d] == w.ID && !offer(d) {
				return
			}
		}
		if x.added.worker != nil && x.added.worker.ID == w.ID && x.has(x.added.driver) {
			yield(x.added.driver)
		}
	}
}

// besideDrivers returns what a worker has beside its drivers.
func (x *driverSet) besideDrivers(w *fsm.Worker) freeCapacity {
	free := freeCapacity{w: w, cores: w.Cores, memory: w.MemoryMB}
	for name, addresses := range w.Resources {
		put(&free.taken, name, w.ResourcesFree(name)-len(addresses))
	}
	for d := range x.on(w) {
		free.subtract(d.CoresHeld(), d.MemoryMB+d.LoanMB, d.Needs, 1)
		if x.heapsOnly {
			free.memory += d.NonHeap.CountedMB()
		}
	}
	return free
}

func (x *driverSet) remove(d *fsm.Driver) {
	put(&x.removed, d, true)
	x.isAddedRemoved = x.isAddedRemoved || d == x.added.driver
	if u := x.user(d.Admission.Queue, d.QueueUser()); u != nil {
		held := d.Holdings().Drivers
		put(&x.removedOfUser, u, x.removedOfUser[u].Plus(1, held))
		put(&x.removedOfQueue, u.queue, x.removedOfQueue[u.queue].Plus(1, held))
	}
}

// needs is the processes that must run at the same time as a driver.
type needs struct {
	user    *userAccount // nil without queues
	shapes  []fsm.Shape  // without non-heap memory, which is waived if it is in the way
	total   fsm.Amount
	drivers int // among the shapes
}

// needsOf returns what a driver's application requests or, until it has one, what its submission declares. A Connect
// client needs what its server does, and also the server unless that has a worker or is the added driver.
func (b *accounts) needsOf(d, added *fsm.Driver) needs {
	n := needs{user: b.user(d.Admission.Queue, d.QueueUser())}
	if d.Idle() {
		return n
	}
	if server, ok := b.serverOf(d); ok {
		n = b.needsOf(server, nil)
		if !b.hasWorker(server) && server != added {
			n.shapes = append([]fsm.Shape{b.driverRequest(server).Shape}, n.shapes...)
			n.total, n.drivers = n.total.Plus(1, server.Holdings().Used), 1
		}
		return n
	}
	for a := range b.state.AppsOfDriver(d) {
		r := b.executorRequest(a, firstLacking(a))
		n.total = r.growth(r.Cores).Used
		r.MemoryMB = a.Profiles[r.profile].HeapMB()
		n.shapes = []fsm.Shape{r.Shape}
		return n
	}
	for _, process := range d.Requirements() {
		shape := fsm.Shape{Release: d.Release, Cores: process.Cores, MemoryMB: process.HeapMB,
			Resources: process.Resources,
			Labels:    d.Admission.Labels, Owner: d.Shape().Owner}
		n.shapes = append(n.shapes, shape.In(b.state.Queue(d.Admission.Queue)))
		n.total = n.total.Plus(1, process.Amount())
	}
	n.drivers = max(len(n.shapes)-1, 0)
	return n
}

// firstLacking returns the index of the first profile that wants executors and has none, or else 0.
func firstLacking(a *fsm.App) int {
	return max(slices.IndexFunc(a.Profiles, func(p fsm.Profile) bool { return p.Live == 0 && p.Target > 0 }), 0)
}

func (b *accounts) serverOf(client *fsm.Driver) (*fsm.Driver, bool) {
	if client.Workload() != fsm.WorkloadConnectJob {
		return nil, false
	}
	return b.state.Driver(client.Client.ServerID)
}

// hasWorker reports whether a driver is running, is placed by the pass, or has a reservation.
func (b *accounts) hasWorker(d *fsm.Driver) bool { return !d.Waiting() || b.assigned[d] != "" }

// needsKey is equal for needs that the same drivers block.
type needsKey struct {
	user   *userAccount
	shapes string
	total  fsm.Amount
}

func (n needs) key() needsKey {
	key, scratch := needsKey{user: n.user, total: n.total}, signatures{}
	for i := range n.shapes {
		key.shapes += string(scratch.signature(&n.shapes[i]))
	}
	return key
}

// meets reports whether needs can be met beside the drivers.
func (x *driverSet) meets(n needs) bool {
	if len(n.shapes) == 0 {
		return true
	}
	return x.allows(n) && x.fit(n.shapes, nil)
}

// allows reports whether needs are within all limits beside the drivers.
func (x *driverSet) allows(n needs) bool {
	drivers := -len(x.removed)
	if !x.alone {
		drivers += x.drivers
	}
	isCharged := !x.alone && x.assigned[x.added.driver] != ""
	adds := x.added.driver != nil && !isCharged
	if adds {
		drivers++
	}
	if most := x.settings.MaxDrivers; n.drivers > 0 && most > 0 && drivers+n.drivers > most {
		return false
	}
	u := n.user
	if u == nil {
		return true
	}
	st := fsm.Standing{Capacity: x.grown}
	if !x.alone {
		st.User.Used = u.held.Drivers.Plus(-1, x.removedOfUser[u])
		st.Queue.Used = u.queue.held.Drivers.Plus(-1, x.removedOfQueue[u.queue])
	}
	if d := x.added.driver; adds && d.Admission.Queue == u.queue.Name {
		st.Queue.Used = st.Queue.Used.Plus(1, d.Holdings().Drivers)
		if d.QueueUser() == u.name {
			st.User.Used = st.User.Used.Plus(1, d.Holdings().Drivers)
		}
	}
	if x.counted&absent != 0 {
		st.Capacity = st.Capacity.Plus(1, x.absentCapacity())
	}
	return u.queue.Exceeded(&st, fsm.Holdings{Used: n.total}) == fsm.WithinLimits
}

// fit reports whether shapes fit on the workers at the same time. used has the workers that earlier shapes have taken.
func (x *driverSet) fit(shapes []fsm.Shape, used []freeCapacity) bool {
	if len(shapes) == 0 {
		return true
	}
	shape, rest := &shapes[0], shapes[1:]
	if !x.fit(rest, used) {
		return false
	}
	return x.anyWorker(x.counted, shape, func(w *fsm.Worker) bool {
		free := x.besideDrivers(w)
		for _, changed := range used {
			if changed.w == w {
				free = changed.clone()
			}
		}
		if !free.holds(shape, shape.Cores) {
			return false
		}
		free.subtract(shape.Cores, shape.MemoryMB, shape.Resources, 1)
		return len(rest) == 0 || x.fit(rest, append(slices.Clip(used), free))
	})
}

// deadlocked removes each driver whose needs can be met, since it can complete, until there is none. It returns the
// drivers that remain. This is the banker's algorithm. If needsOf is nil, it uses accounts.needsOf.
func (x *driverSet) deadlocked(needsOf func(*fsm.Driver) needs) (remaining []*fsm.Driver) {
	if needsOf == nil {
		needsOf = func(d *fsm.Driver) needs { return x.needsOf(d, x.added.driver) }
	}
	for d := range x.state.Drivers() {
		if (x.hasWorker(d) || d == x.added.driver) && x.has(d) {
			remaining = append(remaining, d)
		}
	}
	for before := -1; len(remaining) != before; {
		before = len(remaining)
		unmet := map[needsKey]bool{}
		remaining = slices.DeleteFunc(remaining, func(d *fsm.Driver) bool {
			n := needsOf(d)
			isKnown := len(unmet) > 0 && unmet[n.key()]
			if isKnown || !x.meets(n) {
				unmet[n.key()] = true
				return false
			}
			x.remove(d)
			return true
		})
	}
	return remaining
}
