package scheduler

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// LongIdleMS is how long a Spark Connect server must have been idle before it is stopped for a user who has
// other work running. Otherwise a backlog of jobs would end every notebook at its first pause.
const LongIdleMS = 10 * 60 * 1000

// idleServers returns the idle servers that are not being stopped: History Servers, which lose nothing, and
// then the longest idle first.
func idleServers(s *fsm.State) (out []*fsm.Driver) {
	for d := range s.Servers() {
		if d.Idle() && !d.Ending() {
			out = append(out, d)
		}
	}
	slices.SortFunc(out, func(a, b *fsm.Driver) int {
		return cmp.Or(compareBools(isHistoryServer(b), isHistoryServer(a)),
			cmp.Compare(a.Server.IdleSince, b.Server.IdleSince), cmp.Compare(a.Seq, b.Seq))
	})
	return out
}

func isHistoryServer(d *fsm.Driver) bool {
	return d != nil && d.Serves(fsm.HistoryServer)
}

func hasRequests(s *fsm.State) bool { return s.WaitingDriverCount()+s.WantedShapeCount() > 0 }

// idleExecutors returns the executors of idle servers that can yield, in the order of idleServers.
func idleExecutors(s *fsm.State) (out []*fsm.Executor) {
	for _, d := range idleServers(s) {
		for a := range s.AppsOfDriver(d) {
			for e := range s.Executors(a) {
				if isLive(e) && a.Activity == fsm.AppIdle {
					out = append(out, e)
				}
			}
		}
	}
	return yieldingPart(s, out)
}

// yieldingExecutors returns the executors that pending work replaces without a further round against a task: the
// victims that a reservation is waiting for, and the idle executors that the next round claims.
func (f forecast) yieldingExecutors(s *fsm.State) (out []*fsm.Executor) {
	victims, hasIdle := sparing{state: s}, false
	for a := range s.Apps() {
		hasIdle = hasIdle || a.Activity == fsm.AppIdle && a.Cores > 0
		for e := range s.Executors(a) {
			if e.Preempting() && !e.Deferred() && !victims.isSpared(e) {
				out = append(out, e)
			}
		}
	}
	if !hasIdle {
		return out
	}
	for _, claim := range f.claims(s) {
		for _, victim := range claim.Victims {
			a, _ := s.App(victim.AppID)
			if e, ok := s.Executor(a, victim.ID); ok && a.Activity == fsm.AppIdle {
				out = append(out, e)
			}
		}
	}
	return out
}

func withoutExecutors(s *fsm.State, executors []*fsm.Executor) *fsm.State {
	exits := make([]fsm.Command, len(executors))
	for i, e := range executors {
		exits[i] = exitOf(e)
	}
	return s.Assume(exits...)
}

// WithoutIdleExecutors returns the state as it would be if all idle servers had yielded their executors.
func WithoutIdleExecutors(s *fsm.State) *fsm.State { return withoutExecutors(s, idleExecutors(s)) }

// yieldExecutors is Preempt without queues. It claims the executors of idle servers whose capacity placement
// would use. The claims are for nobody, since the order of placement decides who gets the capacity.
func (f forecast) yieldExecutors(s *fsm.State) (claims []fsm.Claim) {
	idle := idleExecutors(s)
	if len(idle) == 0 {
		return nil
	}
	s = exited(s)
	placeable := func(without []*fsm.Executor) int {
		plan := f.plan(withoutExecutors(s, without)).Plan
		cores := 0
		for _, e := range plan.Executors {
			cores += e.Cores
		}
		for _, p := range plan.Drivers {
			d, _ := s.Driver(p.DriverID)
			cores += max(d.Cores, 1)
		}
		return cores
	}
	most := placeable(idle)
	if most <= placeable(nil) {
		return nil
	}
	for _, e := range fewest(idle, func(some []*fsm.Executor) bool { return placeable(some) >= most }) {
		claims = append(claims, fsm.Claim{WorkerID: e.WorkerID,
			Victims: []fsm.Victim{{AppID: e.AppID, ID: e.ID, Reason: fsm.PreemptIdle}}})
	}
	return claims
}

// ServersToStop returns the idle servers whose memory lets one more request be served, for
// fsm.StopIdleServer. PreemptInput.Since is not used.
//
// A History Server is stopped for any request. A Spark Connect server loses its sessions, so it is stopped
// only for a request that neither preemption nor an expected worker can serve, and that is entitled to it, see
// entitledRequests.
func ServersToStop(s *fsm.State, set Settings, in PreemptInput) []*fsm.Driver {
	return isolated(s, forecast{set, in.At, in.Exclude}.serversToStop)
}

func (f forecast) serversToStop(s *fsm.State) []*fsm.Driver {
	if !hasRequests(s) {
		return nil
	}
	servers := slices.DeleteFunc(idleServers(s), func(d *fsm.Driver) bool { return isProtected(s, d) })
	if len(servers) == 0 {
		return nil
	}
	idleSince := func(at int64) []*fsm.Driver {
		return slices.DeleteFunc(slices.Clone(servers), func(d *fsm.Driver) bool {
			return !isHistoryServer(d) && d.Server.IdleSince > at
		})
	}
	s = f.placed(exited(withoutSpares(s)))
	if stop := relief(s, f.placed, idleSince(0), f.requests(s)); stop != nil {
		return stop // rather than preempt an executor
	}
	f, s = f.withExpectedWorkers(s)
	s = f.settled(s)
	all := f.requests(s)
	if stop := relief(s, f.settled, idleSince(0), all); stop != nil {
		return stop
	}
	first, later := entitledRequests(s, all)
	if stop := relief(s, f.settled, servers, first); stop != nil {
		return stop
	}
	return relief(s, f.settled, idleSince(f.at-LongIdleMS), later)
}

// isProtected reports whether the queue configuration forbids stopping an idle server.
func isProtected(s *fsm.State, d *fsm.Driver) bool {
	c := s.QueueConfig()
	return c != nil && !isHistoryServer(d) &&
		(c.Preemption.Mode != fsm.PreemptionEnforce || !s.Queue(d.Admission.Queue).Preemptible)
}

// withoutSpares returns the state without the spare servers, which yield before any other.
func withoutSpares(s *fsm.State) *fsm.State {
	var spares []*fsm.Driver
	for d := range s.Servers() {
		if d.Server.Key.Spare() {
			spares = append(spares, d)
		}
	}
	if len(spares) == 0 {
		return s
	}
	return s.WithoutDrivers(spares)
}

// relief returns the fewest servers without which a step serves one of the requests further; nil if
// stopping all of them would not help.
func relief(s *fsm.State, step func(*fsm.State) *fsm.State, servers []*fsm.Driver, requests []*request) []*fsm.Driver {
	if len(servers) == 0 || len(requests) == 0 {
		return nil
	}
	anyway := step(s)
	helps := func(stopped []*fsm.Driver) bool {
		after := step(s.WithoutDrivers(stopped))
		return slices.ContainsFunc(requests, func(r *request) bool { return r.hasMore(after, anyway) })
	}
	if !helps(servers) {
		return nil
	}
	return fewest(servers, helps)
}

// requests returns the pending drivers, and the profiles of the applications that want executors.
func (f forecast) requests(s *fsm.State) (out []*request) {
	b := newAccounts(s, f.settings, f.input())
	for d := range s.WaitingDrivers() {
		out = append(out, b.driverRequest(d))
	}
	for a := range s.AppsWantingExecutors() {
		if UnreachableDriver(s, a, f.at) != "" {
			continue // its executors would exit at once
		}
		for i := range a.Profiles {
			out = append(out, b.executorRequest(a, i))
		}
	}
	for _, r := range out {
		r.awaitsPool = b.awaitsPool(r, s)
	}
	return out
}

// entitledRequests returns the requests for which a Spark Connect server may be stopped. The first are those
// of a queue below its guarantee, and those that would be all that their user has running. The later ones
// are the other drivers and first executors, which must wait for LongIdleMS.
func entitledRequests(s *fsm.State, all []*request) (first, later []*request) {
	drivers, apps := map[string]int{}, map[string]int{} // that are running and not idle, by user
	for d := range s.Drivers() {
		if !d.Waiting() && !d.Idle() && !isHistoryServer(d) {
			drivers[d.QueueUser()]++
		}
	}
	for a := range s.Apps() {
		if a.Cores > 0 && a.Activity == fsm.AppActive {
			apps[a.QueueUser()]++
		}
	}
	for _, r := range all {
		switch {
		case r.takesOnlyIdle():
		case r.user != nil && r.user.queue.belowGuarantee(r.user.queue.held.Used, r.growth(r.Cores).Used.GPUs > 0):
			first = append(first, r)
		case r.app != nil && !r.lacksFirst():
		case r.app != nil && apps[r.app.QueueUser()] == min(r.app.Cores, 1),
			r.driver != nil && apps[r.driver.QueueUser()]+drivers[r.driver.QueueUser()] == 0:
			first = append(first, r)
		default:
			later = append(later, r)
		}
	}
	return first, later
}

// countedDrivers returns the number of drivers that count against Settings.MaxDrivers: those that are
// running, except for idle servers.
func countedDrivers(s *fsm.State, set Settings) int {
	n := s.DriverCount() - s.WaitingDriverCount()
	if set.MaxDrivers <= 0 || set.MaxDrivers > s.DriverCount() {
		return n // the limit cannot be reached
	}
	for d := range s.Servers() {
		if d.Idle() {
			n--
		}
	}
	return n
}
