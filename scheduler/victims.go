package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// taking is a way to serve a request on one worker.
type taking struct {
	*request
	site    *site
	cores   int
	victims []victim
	// replacement is a smaller executor on the same worker for an application among the victims, which
	// could not give anything otherwise; nil if there is none.
	replacement *request
}

type victim struct {
	*candidate
	reason fsm.PreemptReason
}

// isDisruptive reports whether the executor may have shuffle output that a running stage needs. Native
// executors yield between tasks.
func (v victim) isDisruptive() bool {
	return v.State == fsm.ExecutorRunning && v.app.Activity == fsm.AppActive && v.app.Workload().Stateful()
}

// tactic is how hard a search tries.
type tactic struct {
	disrupt  bool // busy Spark executors may be taken
	smallest bool // a slice has as few cores as possible
	replace  bool // see taking.replacement
	// idle takes only the executors of idle applications, for a slice that is no larger than they allow.
	idle bool
}

// search returns the first taking that the rules allow. Only a request that has nothing takes busy executors
// for a smaller slice, and as the last resort has an executor replaced by a smaller one.
func (p *planner) search(r *request, disrupt bool) *taking {
	for _, how := range [...]tactic{{disrupt: disrupt}, {idle: true}, {idle: true, smallest: true},
		{disrupt: disrupt, smallest: true}, {disrupt: disrupt, replace: true},
		{disrupt: disrupt, smallest: true, replace: true}} {
		if !p.applies(how, r) {
			continue
		}
		p.attempts++
		for c := range p.candidates(r) {
			s := c.site
			if how.idle && c.app.Activity == fsm.AppActive {
				break // the idle ones come first
			}
			if s.tried == p.attempts {
				continue
			}
			t := taking{request: r, site: s, cores: r.Cores}
			if !how.smallest {
				t.cores = r.slice(s.w, s.w.Cores, s.w.MemoryMB)
			}
			if how.idle {
				t.cores = r.roundDown(min(t.cores, s.cores+s.idleCores()))
			}
			if t.cores < r.Cores || !p.take(&t, c, how) {
				continue
			}
			s.tried = p.attempts
			if suits(s.w, &r.Shape) && largeEnough(s.w, &r.Shape) && !r.failedToStartOn(s.w) && p.complete(&t, how) {
				found := t
				return &found
			}
		}
	}
	return nil
}

// applies reports whether a tactic is worth trying for a request.
func (p *planner) applies(how tactic, r *request) bool {
	if how.idle {
		return r.sliced && len(p.givers.idle) > 0
	}
	return (r.sliced || !how.smallest) && (r.held() == 0 || !how.smallest && !how.replace)
}

// idleCores returns the cores of the executors of idle applications that no claim has taken.
func (s *site) idleCores() (cores int) {
	for _, c := range s.executors {
		if !c.taken && c.app.Activity == fsm.AppIdle {
			cores += c.Cores
		}
	}
	return cores
}

// complete adds victims on the same worker until the request fits, and reports whether it does. It then
// spares those that later ones have made unnecessary.
func (p *planner) complete(t *taking, how tactic) bool {
	if !p.suffices(t) {
		slices.SortFunc(t.site.executors, compareCandidates)
		first := t.victims[0].candidate
		if !slices.ContainsFunc(t.site.executors, func(c *candidate) bool {
			return c != first && !c.taken && p.take(t, c, how) && p.suffices(t)
		}) {
			return false
		}
	}
	for i := len(t.victims) - 1; i >= 0; i-- {
		fewer := *t
		fewer.victims = slices.Delete(slices.Clone(t.victims), i, i+1)
		if r := t.replacement; r != nil &&
			!slices.ContainsFunc(fewer.victims, func(v victim) bool { return v.app.appAccount == r.app }) {
			fewer.replacement = nil
		}
		if p.suffices(&fewer) {
			*t = fewer
		}
	}
	return true
}

// suffices reports whether the request fits on the worker and within its limits without the victims.
func (p *planner) suffices(t *taking) bool {
	free := t.site.clone()
	for _, v := range t.victims {
		if v.site == t.site {
			free.vacate(v.Executor, 1)
		}
	}
	if r := t.replacement; r != nil {
		free.subtract(r.Cores, r.MemoryMB, r.Resources, 1)
		if !free.hasResources(r.Resources, 0) {
			return false
		}
	}
	if t.cores > max(p.aboveHeadroom(t.request), 0)+t.loss(func(*appAccount) bool { return true }).Cores {
		return false
	}
	return free.holds(&t.Shape, t.cores) && p.liftsLimits(t)
}

// liftsLimits reports whether the request is within the limits of its queue without the victims.
func (p *planner) liftsLimits(t *taking) bool {
	queueLoss := t.loss(func(a *appAccount) bool { return a.user.queue == t.user.queue })
	userLoss := t.loss(func(a *appAccount) bool { return a.user == t.user })
	return p.limit(t.user, t.growth(t.cores), queueLoss, userLoss) == permitted
}

// loss returns what some applications lose by the taking.
func (t *taking) loss(of func(*appAccount) bool) (sum fsm.Amount) {
	for _, v := range t.victims {
		if of(v.app.appAccount) {
			sum = sum.Plus(1, v.amount)
		}
	}
	if r := t.replacement; r != nil && of(r.app) {
		sum = sum.Plus(-1, r.growth(r.Cores).Used)
	}
	return sum
}

// take adds a victim if the rules allow it, and reports whether they do.
func (p *planner) take(t *taking, c *candidate, how tactic) bool {
	v := victim{candidate: c}
	if c.app.appAccount == t.app || how.idle && c.app.Activity != fsm.AppIdle ||
		v.isDisruptive() && !(how.disrupt && mayDisrupt(p.config, c.app.App, t.request, p.at)) {
		return false
	}
	t.victims = append(t.victims, v)
	v.reason = p.reason(t, c)
	if v.reason == 0 && how.replace && t.replacement == nil && c.app.Profiles[c.profile].Cores <= 0 {
		if r := p.executorRequest(c.app.App, c.profile); p.mayReplace(r, c) {
			t.replacement = r
			if v.reason = p.reason(t, c); v.reason == 0 {
				t.replacement = nil
			}
		}
	}
	if t.victims = t.victims[:len(t.victims)-1]; v.reason != 0 {
		t.victims = append(t.victims, v)
	}
	return v.reason != 0
}

// mayReplace reports whether an application would get the smaller executor r in place of c.
func (p *planner) mayReplace(r *request, c *candidate) bool {
	return r.Cores < c.Cores && c.app.Activity == fsm.AppActive && r.missing() >= 0 && suits(c.site.w, &r.Shape) &&
		p.limit(r.user, r.growth(r.Cores), c.amount, c.amount) == permitted
}

// reason returns why the request is entitled to the last victim of a taking; 0 if it is not.
//
// Between queues, between the users of a queue and between the applications of a user, a taking must
// narrow the gap, so that the giver cannot claim anything back. A claimant that has nothing may also take
// from a richer giver that keeps something.
func (p *planner) reason(t *taking, c *candidate) fsm.PreemptReason {
	giver, gain := c.app, t.growth(t.cores).Used
	keeps := giver.cores - t.loss(func(a *appAccount) bool { return a == giver.appAccount }).Cores
	idleClaimant := t.app != nil && t.app.Activity != fsm.AppActive
	var yields bool
	switch q := giver.user.queue; {
	case giver.Activity == fsm.AppIdle:
		return fsm.PreemptIdle
	case keeps == 0 && (idleClaimant || giver.Activity == fsm.AppIdleUnobserved && t.held() > 0):
		return 0 // new work shows only on an executor, and two idle applications would take turns for ever
	case giver.Activity == fsm.AppIdleUnobserved:
		return fsm.PreemptIdle
	case t.reach == onlyIdle:
		return 0
	case idleClaimant:
		return 0 // it would lose the executor again as an idle one; the leader makes it active in turns
	case t.reach == ownUser && giver.user != t.user, t.reach == ownQueue && q != t.user.queue:
		return 0
	case q != t.user.queue:
		return p.queueYields(t.request, gain, q, t.loss(func(a *appAccount) bool { return a.user.queue == q }))
	case q.Order == fsm.OrderFair && giver.user != t.user:
		loss := t.loss(func(a *appAccount) bool { return a.user == giver.user })
		yields = p.userYields(t.request, gain, giver.user, loss) && !p.takesBackOnlyExecutor(t.request, giver, loss)
	case giver.Admission.Priority < t.priority:
		return fsm.PreemptPriority
	case q.Order == fsm.OrderFair && giver.Admission.Priority == t.priority:
		yields = narrows(change{float64(giver.cores), float64(keeps)},
			change{float64(t.held()), float64(t.held() + t.cores)}, false)
	}
	if yields {
		return fsm.PreemptFairShare
	}
	return 0
}

// reach says from whom a request may take busy executors.
type reach uint8

const (
	anyone reach = iota
	ownQueue
	ownUser
	onlyIdle // from nobody: a web page is not worth a task
)

// reachOf keeps an application that has recently yielded within its queue or user from making up for it
// outside. Such a taking changes the sizes of executors and can lower the share of both, and the three
// would then take from each other in a circle.
func (p *planner) reachOf(r *request) (out reach) {
	if isHistoryServer(r.driver) {
		return onlyIdle
	}
	if r.app == nil {
		return anyone
	}
	for e := range p.state.Executors(r.app.App) {
		x := e.Preemption
		if x == nil || x.Reason == fsm.PreemptIdle || x.For.Queue != r.user.queue.Name ||
			p.config.WindowMS > 0 && p.at-x.At >= p.config.WindowMS || !p.state.Live(x.For.ID()) {
			continue
		}
		if out = ownQueue; x.For.User == r.user.name && r.user.queue.Order == fsm.OrderFair {
			return ownUser
		}
	}
	return out
}

// change is a share before and after a taking.
type change struct{ before, after float64 }

func changeOf(used fsm.Amount, n int, by, total fsm.Amount) change {
	return change{used.Share(total), used.Plus(n, by).Share(total)}
}

// narrows reports whether the claimant ends below the giver's old share, and the giver above the
// claimant's. first waives the latter.
func narrows(giver, claimant change, first bool) bool {
	return compareShares(giver.before, claimant.after) > 0 && (first || compareShares(giver.after, claimant.before) > 0)
}

// isFirstOf reports whether the request would be all that its queue or user runs, or its only executor.
func (r *request) isFirstOf(h fsm.Holdings) bool {
	return h.Used.Cores == 0 || r.app != nil && h.Used.Cores == h.Drivers.Cores
}

// keepsExecutor reports whether a queue or user has an executor after a loss.
func keepsExecutor(h fsm.Holdings, loss fsm.Amount) bool {
	return h.Used.Cores-loss.Cores > h.Drivers.Cores
}

func (p *planner) userYields(r *request, gain fsm.Amount, u *userAccount, loss fsm.Amount) bool {
	return narrows(changeOf(u.held.Used, -1, loss, p.capacity), changeOf(r.user.held.Used, 1, gain, p.capacity),
		r.isFirstOf(r.user.held) && keepsExecutor(u.held, loss))
}

// takesBackOnlyExecutor reports whether a loss leaves the giver's user without an executor, although the request's
// user has yielded to the giver. The giver would claim its first executor again, and the two would take turns.
func (p *planner) takesBackOnlyExecutor(r *request, giver *givingApp, loss fsm.Amount) bool {
	if r.isFirstOf(r.user.held) || keepsExecutor(giver.user.held, loss) {
		return false
	}
	for a := range p.state.Apps() {
		if a.Admission.Queue != r.user.queue.Name || a.QueueUser() != r.user.name {
			continue
		}
		for e := range p.state.Executors(a) {
			if x := e.Preemption; x != nil && x.Reason == fsm.PreemptFairShare && x.For.AppID == giver.ID {
				return true
			}
		}
	}
	return false
}

// queueYields returns the reason for which a queue must give up an amount; 0 if there is none. It goes
// below its guarantee only for a queue that is further below its own.
func (p *planner) queueYields(r *request, gain fsm.Amount, q *queueAccount, loss fsm.Amount) fsm.PreemptReason {
	own := r.user.queue
	needy, protected := own.belowGuarantee(own.held.Used, gain.GPUs > 0),
		q.belowGuarantee(q.held.Used.Plus(-1, loss), loss.GPUs > 0)
	if needy && (!protected || narrows(changeOf(q.held.Used, -1, loss, q.guarantee),
		changeOf(own.held.Used, 1, gain, own.guarantee), false)) {
		return fsm.PreemptGuarantee
	}
	if needy || protected {
		return 0
	}
	giver, claimant := changeOf(q.held.Used, -1, loss, p.capacity), changeOf(own.held.Used, 1, gain, p.capacity)
	first, keeps := r.isFirstOf(own.held), keepsExecutor(q.held, loss)
	// These are the ranks at which placement would serve each of them next, see rankOf.
	step := claimant.after - claimant.before
	ahead := compareShares((giver.after+min(step, giver.before-giver.after)/2)/q.Weight,
		(claimant.before+step/2)/own.Weight) > 0
	if ahead && (keeps || first) || first && keeps && narrows(giver, claimant, true) {
		return fsm.PreemptFairShare
	}
	return 0
}
