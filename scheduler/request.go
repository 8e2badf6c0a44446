package scheduler

import (
	"cmp"

	"github.com/firesteel/firesteel/fsm"
)

// request is a waiting driver, or the next executor of one profile of an application.
type request struct {
	// Shape has the labels of the queue too. For a slice, it has the smallest number of cores.
	fsm.Shape
	user     *userAccount // nil without queues
	priority int
	since    int64 // when it was submitted

	driver *fsm.Driver

	app     *appAccount
	profile int  // index in App.Profiles
	sliced  bool // the scheduler chooses the number of cores, a multiple of Shape.Cores

	withoutDriver map[string]bool // see workersWithoutDriver
	awaitsPool    bool            // see accounts.awaitsPool; set only where work would be stopped for the request
}

func (b *accounts) driverRequest(d *fsm.Driver) *request {
	return &request{Shape: d.Shape().In(b.state.Queue(d.Admission.Queue)), driver: d, since: d.Submitted,
		user: b.user(d.Admission.Queue, d.QueueUser()), priority: d.Admission.Priority}
}

func (b *accounts) executorRequest(a *fsm.App, profile int) *request {
	p, account := &a.Profiles[profile], b.app(a)
	r := &request{Shape: a.Shape(p), app: account, profile: profile, user: account.user, since: a.Submitted,
		priority: a.Admission.Priority, withoutDriver: workersWithoutDriver(b.state, a)}
	if r.user == nil {
		return r
	}
	r.Shape = r.In(r.user.queue.QueueSpec)
	if r.sliced = p.Cores <= 0; r.sliced {
		r.Cores = max(p.TaskCPUs, 1)
	}
	if d, ok := b.state.DriverOf(a); ok {
		r.since = d.Submitted // it goes before the drivers that were submitted after its own
	}
	return r
}

// id returns the ID of the driver or the application.
func (r *request) id() string { return r.work().id() }

// held returns the cores that the application holds.
func (r *request) held() int {
	if r.driver != nil {
		return 0
	}
	return r.app.cores
}

// missing returns how many executors the profile lacks, and coresLeft how many more cores the
// application may have. Neither counts reservations: a claimant need not wait for one if there is free
// capacity elsewhere.
func (r *request) missing() int {
	p := r.app.profiles[r.profile]
	return r.app.Profiles[r.profile].Target - p.live + p.promised
}

func (r *request) coresLeft() int { return r.app.MaxCores - r.app.cores + r.app.promised }

// growth returns what serving the request with this many cores adds to the holdings of its user.
func (r *request) growth(cores int) fsm.Holdings {
	if r.driver != nil {
		return r.driver.Holdings()
	}
	h := fsm.Holdings{Used: fsm.AmountOf(cores, r.MemoryMB, r.Resources)}
	if r.app.cores == 0 && r.app.DriverID == "" {
		h.Apps = 1
	}
	return h
}

func (r *request) failedToStartOn(w *fsm.Worker) bool {
	if r.driver != nil {
		return r.driver.FailedToStartOn(w)
	}
	return r.app.FailedToStartOn(w) || r.withoutDriver[w.ID]
}

// permitted is the result of blocker for a request that only needs capacity.
const permitted = WaitsForRoom

// blocker returns the rule that forbids serving a request however much capacity is free, or permitted.
// Placement, preemption and explanations all decide by it.
func (b *accounts) blocker(r *request) Cause {
	cause := permitted
	switch {
	case r.driver != nil:
		cause = b.driverBlocker(r.driver)
	case r.app.Admission.Hold != fsm.NotHeld:
		cause = Held
	case r.coresLeft() < r.Cores:
		cause = CoresMaxTooSmall
	case r.app.Resting() || r.app.Activity == fsm.AppIdleUnobserved && r.app.cores > 0:
		cause = Idle
	case crashLoopOf(b.state, r.app.App).waits(b.at):
		cause = CrashLoop
	}
	if cause != permitted || r.user == nil {
		return cause
	}
	if cause = b.limit(r.user, r.growth(r.Cores), fsm.Amount{}, fsm.Amount{}); cause != permitted {
		return cause
	}
	if b.aboveHeadroom(r) < r.Cores {
		return Headroom
	}
	return permitted
}

// driverBlocker is the part of blocker that applies to drivers without queues too.
func (b *accounts) driverBlocker(d *fsm.Driver) Cause {
	switch {
	case d.FenceMS > 0:
		return LastRunMayLive
	case b.state.WaitsForPredecessor(d):
		return WaitsForPredecessor
	case d.Admission.Hold != fsm.NotHeld:
		return Held
	case awaitsRetry(d, b.at):
		return StartFailed
	case b.atMaxDrivers():
		return TooManyDrivers
	}
	return permitted
}

func (b *accounts) atMaxDrivers() bool {
	return b.settings.MaxDrivers > 0 && b.drivers >= b.settings.MaxDrivers
}

var limitCauses = [...]Cause{fsm.WithinLimits: permitted, fsm.LimitQueueMax: QueueMax, fsm.LimitUserMax: UserMax,
	fsm.LimitUserApps: UserMaxApps, fsm.LimitDriverShare: DriverShare}

// limit returns the limit that a user would exceed by growing, after the queue and the user have given
// up some amounts.
func (b *accounts) limit(u *userAccount, more fsm.Holdings, queueLess, userLess fsm.Amount) Cause {
	st := fsm.Standing{Capacity: b.grown, All: b.all, Queue: u.queue.held, User: u.held}
	st.Queue.Used, st.User.Used = st.Queue.Used.Plus(-1, queueLess), st.User.Used.Plus(-1, userLess)
	return limitCauses[u.queue.Exceeded(&st, more)]
}

// maxDefaultSlice is the largest slice in cores, unless memory is short or the queue sets a size.
const maxDefaultSlice = 4

// slice returns the cores that the application may take for one executor on a worker with this much
// capacity. Each executor costs a heap, so slices are larger if memory or GPUs would run out before cores.
func (r *request) slice(w *fsm.Worker, freeCores, freeMemoryMB int) int {
	if !r.sliced {
		return r.Cores
	}
	cores := r.user.queue.ExecutorCores
	if cores == 0 {
		cores = min(max(w.Cores/2, 1), maxDefaultSlice)
		if r.MemoryMB > 0 {
			cores = max(cores, divideUp(freeCores, max(freeMemoryMB/r.MemoryMB, 1)))
		}
		for _, need := range r.Resources {
			if need.Amount > 0 {
				cores = max(cores, r.roundDown(w.Cores/max(len(w.Resources[need.Name])/need.Amount, 1)))
			}
		}
	}
	return r.roundDown(min(divideUp(cores, r.Cores)*r.Cores, freeCores, r.coresLeft()))
}

// typicalCores returns the cores of the driver or of one executor, before a worker is chosen.
func (r *request) typicalCores() int {
	if !r.sliced {
		return r.Cores
	}
	if p := r.app.profiles[r.profile]; p.live > 0 && len(r.app.Profiles) == 1 {
		return r.app.cores / p.live
	}
	return divideUp(cmp.Or(r.user.queue.ExecutorCores, maxDefaultSlice), r.Cores) * r.Cores
}

// withinMax reduces a slice to what the maximums of the queue and the user allow.
func (b *accounts) withinMax(r *request, cores int) int {
	if !r.sliced {
		return cores
	}
	q := r.user.queue
	return r.roundDown(min(cores, q.Max.Of(b.grown).Cores-q.held.Used.Cores,
		q.MaxPerUser.Of(b.grown).Cores-r.user.held.Used.Cores))
}

// coresIn returns the cores of an executor that is placed in unreserved capacity.
func (b *accounts) coresIn(r *request, free *freeCapacity) int {
	return b.withinMax(r, r.slice(free.w, min(free.cores, b.aboveHeadroom(r)), free.memory))
}

// roundDown leaves out the cores on which no task could run.
func (r *request) roundDown(cores int) int { return cores - cores%r.Cores }

func divideUp(a, b int) int { return (a + b - 1) / b }
