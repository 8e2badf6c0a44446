package scheduler

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// PreemptInput has the arguments of Preempt besides the state and the settings.
type PreemptInput struct {
	// At is the present time in milliseconds since the Unix epoch.
	At int64
	// Exclude is Input.Exclude. Nothing is preempted for a claimant on an excluded worker.
	Exclude func(workerID string) bool
	// Since returns since when a claimant has been entitled to busy executors of others. It is called
	// only for claimants that are. nil means that all have waited long enough.
	Since func(claimantID string) int64
}

// maxClaims limits the size of one round, which is one log entry.
const maxClaims = 10_000

// Preempt returns one round of preemption for fsm.PreemptExecutors. While queues are disabled, only
// the executors of idle servers and borrowers are claimed.
//
// It continues where Plan would end: it takes the requests that remain in the order of placement, and
// claims for each the executors on one worker that make it fit. Capacity that earlier rounds are freeing
// counts as free, and reservations as held. The executors of held applications are claimed in every mode.
// The claims of observe mode are those of enforce mode: the caller must only record them.
//
// Loans are reclaimed in every mode, and no executor is preempted to make up for the loan of another.
// The capacity of spare servers counts as free, since they yield once that is enough.
func Preempt(s *fsm.State, set Settings, in PreemptInput) []fsm.Claim {
	returned := s
	if hasRequests(s) {
		s = withoutSpares(s)
		returned = withoutExecutorLoans(s)
	}
	claims := preempt(returned, set, in)
	if returned != s {
		claims = append(claims, reclaimLoans(s, set, in)...)
	}
	return claims
}

// preempt is Preempt for a state in which no executor's loan is in the way.
func preempt(s *fsm.State, set Settings, in PreemptInput) []fsm.Claim {
	config := s.QueueConfig()
	if config == nil {
		return forecast{set, in.At, in.Exclude}.yieldExecutors(s)
	}
	p := &planner{in: in, config: &config.Preemption}
	p.releaseHeld(s)
	if config.Preemption.Mode == fsm.PreemptionNone {
		return p.claims
	}
	if len(s.Instances()) > 0 { // a claimant must be able to use its reservation
		s = s.WithCoreLimits(usableCores(s))
		p.in.Exclude = excluding(closedWorkers(s), in.Exclude)
	}
	placement := plan(s, set, Input{At: in.At, Exclude: p.in.Exclude})
	p.accounts = &placement.accounts
	p.keepPromises()
	o := newOrder(p.accounts, true)
	for e := o.first(); e != nil && len(p.claims) < maxClaims; e = o.first() {
		if p.isServed(e.request) || placement.skip.records[e.id()] {
			o.skip(e)
			continue
		}
		// Some limits do not end the search, since victims make room below them.
		if cause := p.blocker(e.request); cause != permitted && cause != QueueMax && cause != UserMax &&
			cause != Headroom {
			o.drop(e, cause)
			continue
		}
		if p.rooms == nil {
			p.load(placement)
		}
		t := p.find(e.request)
		if t == nil {
			o.drop(e, WaitsForRoom)
			continue
		}
		p.commit(t)
		o.served(e)
		for _, v := range t.victims {
			o.reorder(v.app.user)
		}
	}
	return p.claims
}

// planner is one run of Preempt.
type planner struct {
	*accounts
	in     PreemptInput
	config *fsm.PreemptionConfig
	claims []fsm.Claim

	rooms    []*site // usable workers, by ID
	vacating []*site // those on which executors are being preempted
	givers   givers
	hopeless map[claimKind]bool
	attempts int // numbers the searches, see site.tried
	scratch  view
}

// site is a worker with the capacity that is free once its preempted executors have exited.
type site struct {
	room
	executors []*candidate
	vacating  bool
	tried     int // the last search that has looked at it
}

// releaseHeld claims the executors of held applications, for nobody.
func (p *planner) releaseHeld(s *fsm.State) {
	for a := range s.Apps() {
		if a.Admission.Hold == fsm.NotHeld || a.Cores == 0 || !s.Queue(a.Admission.Queue).Preemptible {
			continue
		}
		for e := range s.Executors(a) {
			if isLive(e) && len(p.claims) < maxClaims {
				p.claims = append(p.claims, fsm.Claim{WorkerID: e.WorkerID,
					Victims: []fsm.Victim{{AppID: a.ID, ID: e.ID, Reason: fsm.PreemptHold}}})
			}
		}
	}
}

// isLive reports whether an executor counts for its application.
func isLive(e *fsm.Executor) bool {
	return e.State == fsm.ExecutorLaunching || e.State == fsm.ExecutorRunning
}

// keepPromises makes the reservations count like placements, so that nothing is claimed twice.
func (p *planner) keepPromises() {
	for _, x := range p.promises {
		if x.driver != nil {
			put(&p.started, x.driver.ID, true)
		} else {
			x.app.promised, x.app.profiles[x.profile].promised = 0, 0
		}
	}
}

// load reads the workers and the executors that may be preempted, as they are after a placement.
func (p *planner) load(placement *pass) {
	p.rooms = make([]*site, 0, p.state.WorkerCount())
	byID := make(map[string]*site, p.state.WorkerCount())
	for w := range p.state.Workers() {
		if w.State == fsm.WorkerAlive && (p.in.Exclude == nil || !p.in.Exclude(w.ID)) {
			s := &site{room: unreservedRoom(w)}
			p.rooms, byID[w.ID] = append(p.rooms, s), s
		}
	}
	planned := &placement.out.Plan
	for _, x := range planned.Drivers[placement.redeemed.drivers:] {
		if d, _ := p.state.Driver(x.DriverID); byID[x.WorkerID] != nil {
			byID[x.WorkerID].subtract(d.Cores, d.MemoryMB, d.Needs, 1)
		}
	}
	for _, x := range planned.Executors[placement.redeemed.executors:] {
		a, _ := p.state.AppWithSeq(x.AppSeq)
		if profile, _ := a.Profile(x.Profile); byID[x.WorkerID] != nil {
			byID[x.WorkerID].subtract(x.Cores, profile.MemoryMB, profile.Resources, 1)
		}
	}
	for a := range p.state.Apps() {
		preemptible := p.state.Queue(a.Admission.Queue).Preemptible && !placement.skip.records[a.ID]
		for e := range p.state.Executors(a) {
			switch s := byID[e.WorkerID]; {
			case s == nil || e.State.Finished():
			case e.Preempting() || isLive(e) && preemptible && a.Admission.Hold != fsm.NotHeld:
				p.vacate(s, e)
			case isLive(e) && preemptible:
				p.addCandidate(s, a, e)
			}
		}
	}
	p.givers.sort()
}

func (p *planner) vacate(s *site, e *fsm.Executor) {
	s.vacate(e, 1)
	if !s.vacating {
		s.vacating, p.vacating = true, append(p.vacating, s)
	}
}

// claimKind is what decides whether a request can claim anything.
type claimKind struct {
	reach          reach
	user           *userAccount
	shape          string
	priority, held int
	driver, sliced bool
}

// find returns how a request can be served; nil if it cannot.
func (p *planner) find(r *request) *taking {
	if p.blocker(r) == permitted {
		for _, s := range p.vacating {
			if s.holds(&r.Shape, r.Cores) && suits(s.w, &r.Shape) {
				return &taking{request: r, site: s, cores: p.coresIn(r, &s.room)}
			}
		}
	}
	if r.app != nil && UnreachableDriver(p.state, r.app.App, p.at) != "" {
		return nil // its executors would exit at once
	}
	r.reach = p.reachOf(r)
	kind := claimKind{r.reach, r.user, string(p.scratch.signature(&r.Shape)), r.priority, r.held(),
		r.driver != nil, r.sliced}
	if p.hopeless[kind] {
		return nil
	}
	t := p.search(r, true)
	if t == nil || slices.ContainsFunc(t.victims, func(v victim) bool { return v.reason != fsm.PreemptIdle }) {
		t = cmp.Or(p.searchAcrossWorkers(r), t)
	}
	if t == nil && r.isTypical() {
		put(&p.hopeless, kind, true)
	}
	if t != nil && slices.ContainsFunc(t.victims, victim.isDisruptive) && p.in.Since != nil &&
		p.at-p.in.Since(r.id()) < p.config.AfterMS {
		return p.search(r, false)
	}
	return t
}

// isTypical reports whether others of the same claimKind fail if this request does.
func (r *request) isTypical() bool {
	if r.driver != nil {
		return len(r.driver.FailedOn) == 0
	}
	return len(r.app.FailedOn)+len(r.app.Preempted) == 0 && r.app.Activity == fsm.AppActive
}

// commit adds a taking to the round. One without victims needs no claim: placement will serve it.
func (p *planner) commit(t *taking) {
	claim := t.claim(t.site.w, t.cores)
	for _, v := range t.victims {
		if taken := (fsm.Victim{AppID: v.AppID, ID: v.ID, Reason: v.reason}); v.site == t.site {
			claim.Victims = append(claim.Victims, taken)
		} else {
			p.claims = append(p.claims, fsm.Claim{WorkerID: v.WorkerID, Victims: []fsm.Victim{taken}})
		}
		v.taken = true
		p.vacate(v.site, v.Executor)
		p.chargeExecutor(v.app.appAccount, v.profile, v.Cores, -1)
	}
	t.site.subtract(t.cores, t.MemoryMB, t.Resources, 1)
	p.serve(t.request, t.cores)
	if len(t.victims) > 0 {
		p.claims = append(p.claims, claim)
	}
	if r := t.replacement; r != nil {
		t.site.subtract(0, r.MemoryMB, r.Resources, 1)
		cores := max(p.withinMax(r, r.slice(t.site.w, t.site.cores, t.site.memory+r.MemoryMB)), r.Cores)
		t.site.cores -= cores
		p.serve(r, cores)
		p.claims = append(p.claims, r.claim(t.site.w, cores))
	}
}

// claim returns the claim of a request, without victims.
func (r *request) claim(w *fsm.Worker, cores int) fsm.Claim {
	c := fsm.Claim{For: fsm.Claimant{Queue: r.user.queue.Name, User: r.user.name}, WorkerID: w.ID, Cores: cores,
		MemoryMB: r.MemoryMB, Resources: r.Resources}
	if r.driver != nil {
		c.For.DriverID = r.driver.ID
	} else {
		c.For.AppID = r.app.ID
	}
	return c
}
