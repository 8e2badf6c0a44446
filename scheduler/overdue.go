package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// A request that does not fit does not block smaller ones, so a supply of them could keep it waiting for ever. Once
// it is overdue, the capacity that becomes free on one worker is therefore kept for it. That would be wasted beside
// work that never ends, so everything in its way must be preemptible or recent: started in the second half of its
// wait. Work that stays ceases to be recent, and jobs of any bounded length become recent as the wait grows.

const (
	// overdueMS is how long a driver, or a profile without executors, waits before it is overdue.
	overdueMS = 60_000
	// maxOutlooks is the number of workers that a pass examines for all overdue requests together.
	maxOutlooks = 1024
	// keepRecheckMS is how often a pass checks whether capacity is still to be kept.
	keepRecheckMS = 10_000
)

func (b *accounts) waitingSince(r *request) int64 {
	if r.driver != nil {
		return r.driver.WaitingSince()
	}
	return b.appSince(r.app.App, r.app.Profiles[r.profile].ID)
}

// isStarting reports whether a request is for a driver or the first executor of a profile, and is not served.
func (b *accounts) isStarting(r *request) bool {
	hasExecutor := r.app != nil && r.app.profiles[r.profile].live > 0
	return !hasExecutor && !b.isServed(r)
}

func (b *accounts) isOverdue(r *request) bool {
	return b.isStarting(r) && !r.takesOnlyIdle() && b.at-b.waitingSince(r) >= overdueMS
}

// keeping is capacity that is kept for an overdue request.
type keeping struct {
	promise // without a worker if only a limit is in the way
	// awaited are the requests of the drivers that must complete first. They may use the capacity.
	awaited []*request
}

func (k *keeping) describe() string {
	if k.worker == nil {
		return "free capacity below the limits of queue " + k.user.queue.Name + " is kept for an overdue request"
	}
	return "free capacity on worker " + k.worker.ID + " is kept for an overdue request"
}

// keepFor keeps capacity for a request that the pass cannot serve, from all later requests. A pass does so for one
// request at most.
func (p *pass) keepFor(r *request, o *order) {
	if p.kept != nil || p.outlooks >= maxOutlooks || !p.isOverdue(r) || !p.couldUseClaim(r) {
		return
	}
	kind := claimKind{user: r.user, shape: string(p.keys.signature(&r.Shape))}
	isReserved := func(x promise) bool { return x.id() == r.id() }
	if p.overdue[kind] || slices.ContainsFunc(p.promises, isReserved) {
		return
	}
	put(&p.overdue, kind, true)
	if _, known := p.nearest[kind.shape]; !known {
		put(&p.nearest, kind.shape, p.nearestWorkers(r))
	}
	p.outlooks += len(p.nearest[kind.shape])
	w, recent := p.workerToKeep(r, p.nearest[kind.shape])
	if w == nil {
		return
	}
	v := p.sortedView()
	p.kept = &keeping{promise{request: r, worker: w, cores: r.Cores}, p.awaitedRequests(recent)}
	p.out.KeptFor = r.id()
	for _, first := range p.kept.awaited {
		mayFit := first.driver == nil || p.mayFit(&first.Shape)
		if mayFit && p.isStarting(first) && p.blocker(first) == permitted && p.place(v, &entry{request: first}) {
			o.reorder(first.user)
		}
	}
	// A limit does not hold back new Connect clients, so their memory must be kept on the worker.
	awaitsClients := slices.ContainsFunc(recent,
		func(d *fsm.Driver) bool { return d.Workload() == fsm.WorkloadConnectJob })
	isOnlyLimited := p.blocker(r) != permitted && !awaitsClients
	p.add(r.user, 1, r.growth(r.Cores))
	o.reorder(r.user)
	if isOnlyLimited {
		p.kept.worker = nil
	} else if i, ok := v.slotOf(w); ok {
		v.take(i, r.Cores, r.MemoryMB, r.Resources, 1)
	}
	p.planPassAt(p.at + keepRecheckMS)
}

// keep is keepFor for preemption.
func (p *planner) keep(kept *keeping, o *order) {
	for _, first := range kept.awaited {
		if !p.isStarting(first) {
			continue
		}
		if x := p.find(first); x != nil {
			p.commit(x)
			o.reorder(first.user)
			x.reorderVictims(o)
		}
	}
	if kept.worker != nil {
		p.candidateWorker(kept.worker.ID).subtract(kept.cores, kept.MemoryMB, kept.Resources, 1)
	}
	p.add(kept.user, 1, kept.growth(kept.cores))
	p.changed(kept.user.queue)
	o.reorder(kept.user)
}

// awaitedRequests returns what some drivers may need in order to complete: executors, and the servers of clients.
func (p *pass) awaitedRequests(drivers []*fsm.Driver) (out []*request) {
	clients := map[string]bool{} // by user
	for _, d := range drivers {
		if d.Workload() == fsm.WorkloadConnectJob {
			clients[d.Client.User] = true
		}
	}
	var servers []*request
	for d := range p.state.Servers() {
		if clients[d.Server.Key.User] && d.Waiting() {
			servers = append(servers, p.driverRequest(d))
		} else if clients[d.Server.Key.User] {
			drivers = append(drivers, d)
		}
	}
	for _, d := range drivers {
		for a := range p.state.AppsOfDriver(d) {
			for i := range a.Profiles {
				out = append(out, p.executorRequest(a, i))
			}
		}
	}
	return append(out, servers...)
}

// workerToKeep returns the first of some workers on which a request could be served after the recent
// work has completed, and the drivers of that work. The worker is nil if there is none.
func (p *pass) workerToKeep(r *request, workers []*fsm.Worker) (*fsm.Worker, []*fsm.Driver) {
	if len(workers) == 0 {
		return nil, nil
	}
	b := newAccounts(p.state, p.settings, Input{At: p.at, Exclude: p.exclude})
	b.loadPromises()
	future := outlook{planner: newPlanner(&b, nil), recentAfter: p.at - (p.at-p.waitingSince(r))/2}
	future.spared = func(*fsm.Executor) bool { return false } // they exit after their tasks
	future.preempts = future.config.Mode == fsm.PreemptionEnforce
	if r.driver != nil {
		future.request = b.driverRequest(r.driver)
	} else {
		future.request = b.executorRequest(r.app.App, r.profile)
	}
	var ofQueue []*fsm.Driver
	if b.blocker(future.request) != permitted {
		ofQueue = future.completeQueue(r.user.queue.Name)
	}
	for _, w := range workers {
		s, recent := future.completeExecutorsOn(w), slices.Clip(ofQueue)
		// Connect clients are awaited only if their memory is needed, since their servers may use the worker.
		for _, clients := range []bool{false, true} {
			recent = append(recent, future.completeDriversOn(s, clients)...)
			if future.searchAll(future.request, s) != nil {
				return w, recent
			}
		}
	}
	return nil, nil
}

// nearestWorkers returns some of the suitable workers with free capacity: those that lack least for a request.
func (p *pass) nearestWorkers(r *request) (out []*fsm.Worker) {
	var ranked []rankedWorker
	contested := freeWorkers(p.state)
	if p.withoutCores {
		contested = p.state.Workers()
	}
	for w := range contested {
		if largeEnough(w, &r.Shape) && isFeasible(w, &r.Shape) {
			ranked = append(ranked, rankWorker(unreservedOn(w), &r.Shape))
		}
	}
	slices.SortFunc(ranked, compareRanks)
	for _, next := range ranked {
		if len(out) < maxProbes && p.getsWork(next.w) && !p.skips(next.w) {
			out = append(out, next.w)
		}
	}
	return out
}

// outlook is a planner for the time at which recent work has completed.
type outlook struct {
	*planner
	request     *request
	recentAfter int64
}

// completeQueue removes the recent work of a queue, and returns its drivers.
func (x *outlook) completeQueue(name string) (recent []*fsm.Driver) {
	var apps []*fsm.App
	for a := range x.state.Apps() {
		if a.Admission.Queue == name {
			apps = append(apps, a)
			for e := range x.state.Executors(a) {
				x.completeExecutor(e)
			}
		}
	}
	for d := range x.state.Drivers() {
		if d.Admission.Queue == name && d.Workload() != fsm.WorkloadConnectJob && x.completeDriver(d) {
			recent = append(recent, d)
		}
	}
	for _, a := range apps {
		x.load(a)
	}
	return recent
}

// completeExecutorsOn returns a worker without its recent executors.
func (x *outlook) completeExecutorsOn(w *fsm.Worker) *candidateWorker {
	for e := range x.state.ExecutorsOn(w.ID) {
		x.completeExecutor(e)
	}
	delete(x.workers, w.ID)
	return x.candidateWorker(w.ID)
}

// completeDriversOn removes the recent Connect clients of a worker, or its other recent drivers, and returns them.
func (x *outlook) completeDriversOn(s *candidateWorker, clients bool) (recent []*fsm.Driver) {
	for d := range x.state.DriversOn(s.w.ID) {
		if (d.Workload() == fsm.WorkloadConnectJob) == clients && x.completeDriver(d) {
			s.subtract(-d.CoresHeld(), -d.MemoryMB-d.LoanMB, d.Needs, -1)
			recent = append(recent, d)
		}
	}
	return recent
}

func (x *outlook) completeExecutor(e *fsm.Executor) {
	a, live := x.state.AppWithSeq(e.AppSeq)
	if live && isLive(e) && e.Launched > x.recentAfter && !x.taken[e] && a.ID != x.request.id() {
		put(&x.taken, e, true)
		x.charge(x.lotOf(x.app(a), e).request, e.CoresCounted(), -1)
	}
}

// completeDriver reports whether a driver is recent, or is a server that would be stopped for the request.
func (x *outlook) completeDriver(d *fsm.Driver) bool {
	isOwn := x.request.app != nil && x.request.app.DriverID == d.ID
	leaves := d.Started > x.recentAfter || !holdsCapacity(d)
	if d.Idle() { // see ServersToStop
		isLongIdle := !isProtected(x.state, d) && d.Server.IdleSince <= x.at-LongIdleMS
		leaves = isHistoryServer(d) || isLongIdle
	}
	if d.Waiting() || isOwn || !leaves {
		return false
	}
	if !x.completed[d] {
		put(&x.completed, d, true)
		x.forgetAdmissions()
		x.charge(x.driverRequest(d), 0, -1)
	}
	return true
}
