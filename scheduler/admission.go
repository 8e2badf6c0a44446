package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// horizons are the sets of workers that admission counts, each of which includes the one before. A driver relies on
// the first that lets it run alone, so neither a pool nor a drained worker is counted unless it cannot do without.
var horizons = [...]availability{usable, registeredWorkers, possibleWorkers}

// poolPatienceMS is how long a driver waits for a worker of a pool, in order to leave a static one to its executor.
const poolPatienceMS = 60 * 60_000

// admission decides on which workers a waiting driver may start.
type admission struct {
	*accounts
	request *request
	needs   needs
	// immediate is set if there is a usable worker for the driver that leaves capacity for its needs.
	immediate bool
	// horizon is the first of horizons in which the driver could run alone. If there is none, it is 0, and the driver
	// starts anyway. Its program may choose smaller executors or use none, as it can on stock Spark.
	horizon availability
	// deadlocked has the drivers that are deadlocked already, by horizon.
	deadlocked map[availability][]*fsm.Driver
	trials     int // how many more workers may be checked for a deadlock
	verdicts   map[string]bool
	isRefused  bool // by all workers with free capacity in this pass
}

// admissionKey is equal for the waiting drivers that are admitted on the same workers.
type admissionKey struct {
	needs          needsKey
	shape          string
	job, impatient bool
	server         *fsm.Driver // set for a server that has clients
}

// needsAdmission reports whether a request is a driver whose requirements decide where it may start. Without queues,
// the drivers that stock Spark has too are placed as there.
func (r *request) needsAdmission() bool {
	d := r.driver
	if d == nil || len(d.Requirements()) == 0 {
		return false
	}
	return r.user != nil || !isPlacedAsBySpark(d)
}

func isPlacedAsBySpark(d *fsm.Driver) bool {
	servesScript := d.Workload() == fsm.WorkloadServer && d.Server.Role().StartedFor.Run != ""
	return d.Workload().RunsSpark() && !servesScript
}

// admits reports whether a request may be placed on a worker. A driver takes a worker that leaves capacity for its
// first executor beside all drivers. If there is none, it may start wherever all drivers can still complete in some
// order.
func (b *accounts) admits(r *request, w *fsm.Worker) bool {
	if !r.needsAdmission() {
		return true
	}
	a := b.admissionOf(r)
	verdict, known := a.verdicts[w.ID]
	if !known {
		verdict = a.decide(w)
		put(&a.verdicts, w.ID, verdict)
	}
	return verdict
}

func (b *accounts) admissionOf(r *request) *admission {
	if b.admitting.request == r {
		return b.admitting.admission
	}
	d, n := r.driver, b.needsOf(r.driver, nil)
	key := admissionKey{needs: n.key(), shape: string(b.keys.signature(&r.Shape)),
		job:       d.Workload() == fsm.WorkloadDetachedJob,
		impatient: isImpatient(d, b.at)}
	if len(d.Sessions) > 0 {
		key.server = d
	}
	a, known := b.admissions[key]
	if !known {
		a = b.newAdmission(r, n)
		put(&b.admissions, key, a)
	}
	b.admitting.request, b.admitting.admission = r, a
	return a
}

func isImpatient(d *fsm.Driver, at int64) bool { return at-d.WaitingSince() >= poolPatienceMS }

func (b *accounts) newAdmission(r *request, n needs) *admission {
	a := &admission{accounts: b, request: r, needs: n, trials: maxProbes}
	canRun := func(x *driverSet) bool { return x.allows(n) && x.fit(append([]fsm.Shape{r.Shape}, n.shapes...), nil) }
	a.immediate = canRun(a.with(nil, usable))
	for _, horizon := range horizons {
		if a.immediate || canRun(a.alone(horizon)) {
			a.horizon = horizon
			break
		}
	}
	return a
}

// with returns the drivers after a placement on a worker, which may be nil.
func (a *admission) with(w *fsm.Worker, horizon availability) *driverSet {
	return &driverSet{accounts: a.accounts, counted: horizon, added: assignment{a.request.driver, w}}
}

// alone is with, for a cluster that has no other driver, and before a worker is chosen.
func (a *admission) alone(horizon availability) *driverSet {
	return &driverSet{accounts: a.accounts, counted: horizon, added: assignment{driver: a.request.driver}, alone: true}
}

func (a *admission) decide(w *fsm.Worker) bool {
	isStatic, horizon := w.Pool == "", a.horizon
	switch {
	case isStatic && a.exceedsStaticShare(a.request), a.request.driver.Workload() == fsm.WorkloadDetachedJob &&
		!a.isFeasibleForJob(w):
		return false
	case a.immediate && a.with(w, usable).meets(a.needs):
		return true
	case !isStatic && horizon != 0:
		horizon = possibleWorkers // a pool may have to grow twice: for the driver, and then for its executor
	case a.immediate:
		return false
	case horizon == possibleWorkers && isImpatient(a.request.driver, a.at):
		horizon = 0
	}
	a.trials--
	return a.trials >= 0 && a.isSafe(w, horizon)
}

// isSafe reports whether a placement adds no deadlock in any horizon. The driver itself, and its clients, need to be
// able to complete only from its own horizon on.
func (a *admission) isSafe(w *fsm.Worker, own availability) bool {
	added := a.request.driver
	for _, horizon := range horizons {
		remaining := a.with(w, horizon).deadlocked(nil)
		if len(remaining) == 0 {
			break
		}
		if _, known := a.deadlocked[horizon]; !known {
			put(&a.deadlocked, horizon, (&driverSet{accounts: a.accounts, counted: horizon}).deadlocked(nil))
		}
		mayWait := own == 0 || horizon < own
		for _, d := range remaining {
			isClient := d != added && d.Workload() == fsm.WorkloadConnectJob && d.Client.ServerID == added.ID
			isOwn := d == added || isClient
			isTolerated := isOwn && mayWait
			if !isTolerated && !slices.Contains(a.deadlocked[horizon], d) {
				return false
			}
		}
	}
	return true
}

// isFeasibleForJob reports whether the driver of a detached job belongs on a worker. Its tasks have exactly the
// declared size, so it starts only if they can run. It leaves memory for a task where that could run, and keeps no
// other worker of a pool running unless it has to.
func (a *admission) isFeasibleForJob(w *fsm.Worker) bool {
	task := a.needs.shapes[0]
	both := task
	both.MemoryMB += a.request.MemoryMB
	switch {
	case a.horizon == 0:
		return false
	case largeEnough(w, &both):
		return a.with(w, usable).besideDrivers(w).memory >= task.MemoryMB
	case largeEnough(w, &task) && len(poolsFor(a.state, &both)) == 0:
		return true
	}
	return w.Pool == "" || !a.alone(possibleWorkers).fit([]fsm.Shape{both}, nil)
}

// exceedsStaticShare reports whether another driver would give drivers more of the static workers than their share.
// The share in the limits of a queue includes workers that the pools may never deliver.
func (b *accounts) exceedsStaticShare(r *request) bool {
	if r.user == nil || b.grown == b.capacity {
		return false
	}
	if b.pooled == nil {
		b.pooled = pooledPart(b.state)
	}
	all := b.all.Plus(-1, b.pooled.All)
	ofStatic := func(h fsm.Holdings) fsm.Holdings {
		return fsm.Holdings{Drivers: h.Drivers.Min(all.Drivers), Clients: h.Clients.Min(all.Clients)}
	}
	static := fsm.Standing{Capacity: b.capacity.Plus(-1, b.pooled.Capacity), All: all,
		Queue: ofStatic(r.user.queue.held), User: ofStatic(r.user.held)}
	return r.user.queue.Exceeded(&static, r.driver.Holdings()) == fsm.LimitDriverShare
}

// pooledPart returns the capacity of the pools' workers, and what their drivers hold.
func pooledPart(s *fsm.State) *fsm.Standing {
	var part fsm.Standing
	for _, in := range s.Instances() {
		if w, ok := s.Worker(in.Name); ok && w.State == fsm.WorkerAlive {
			part.Capacity = part.Capacity.Plus(1, w.Capacity())
		}
		for d := range s.DriversOn(in.Name) {
			part.All = part.All.Plus(1, d.Holdings())
		}
	}
	return &part
}

// assign records where a waiting driver is placed or has a reservation.
func (b *accounts) assign(d *fsm.Driver, w *fsm.Worker) {
	if b.assigned[d] != w.ID {
		put(&b.assigned, d, w.ID)
		put(&b.assignedTo, w.ID, append(b.assignedTo[w.ID], d))
	}
	b.forgetAdmissions()
}

// forgetAdmissions must be called when the drivers change.
func (b *accounts) forgetAdmissions() { b.admissions, b.admitting.request = nil, nil }
