package scheduler

import "github.com/firesteel/firesteel/fsm"

// proposal is a way to serve a request on one worker.
type proposal struct {
	*request
	how      tactic
	position position
	target   *candidateWorker
	cores    int
	victims  []candidate
	// replacement is a smaller executor on the same worker for an application among the victims, which
	// could not give anything otherwise; nil if there is none.
	replacement *request
	// further is the number of additional executors of the claimant that are reserved, see planner.balanced.
	further int
}

func (x *proposal) busyVictims() (n int) {
	for _, v := range x.victims {
		if !v.isIdle() {
			n++
		}
	}
	return n
}

// isMilderThan compares two proposals, each of which may be nil.
func (x *proposal) isMilderThan(other *proposal) bool {
	if x == nil || other == nil {
		return x != nil
	}
	return x.busyVictims() < other.busyVictims()
}

// isDisruptive reports whether the executor may have shuffle output that a running stage needs. Task
// executors yield between tasks.
func (c candidate) isDisruptive() bool {
	return c.State == fsm.ExecutorRunning && !c.isIdle() && c.request.app.Workload().RunsSpark()
}

// takesOnlyIdle reports whether a request is not worth a task: one that a pool will serve, a History Server, or an
// idle application, which would lose the executor again.
func (r *request) takesOnlyIdle() bool {
	return r.awaitsPool || isHistoryServer(r.driver) || r.app != nil && r.app.Activity != fsm.AppActive
}

// mayTake applies the exceptions that protect an executor whatever its position.
func (p *planner) mayTake(x *proposal, c candidate) bool {
	switch victim := c.request.app; {
	case victim == x.app || p.taken[c.Executor] || p.strandsBlocks(x, c):
		return false
	case x.how.idle:
		return victim.Activity == fsm.AppIdle
	case c.isIdle():
		return true
	case x.takesOnlyIdle(), c.protected && !x.how.protected:
		return false
	case c.Deferred(): // it counts against the limits until it exits
		return p.liftsLimits(&proposal{request: x.request, cores: x.cores})
	case c.isDisruptive():
		return x.how.disrupt && mayDisrupt(p.config, victim.App, x.request, p.at)
	}
	return true
}

// strandsBlocks reports whether a further victim would leave the blocks of its application without an executor.
func (p *planner) strandsBlocks(x *proposal, c candidate) bool {
	a := c.request.app
	leaving := a.leaving
	for _, v := range x.victims {
		if v.AppSeq == c.AppSeq && v.State == fsm.ExecutorRunning {
			leaving++
		}
	}
	return isLastHost(p.state, a.App, c.Executor, leaving)
}

// mayReplace reports whether an executor of a lot could be replaced by a smaller one.
func (x *proposal) mayReplace(l *lot) bool {
	r := l.request
	return x.how.replace && x.replacement == nil && r.sliced && r.Cores < l.cores && !l.isIdle() && !l.spared &&
		r.missing() >= 0
}

// lossOf returns what the queue, the user and the application of a request lose by the proposal.
func (x *proposal) lossOf(r *request) (lost loss) {
	add := func(of *request, n int, amount fsm.Amount) {
		if of.user.queue == r.user.queue {
			lost.queue = lost.queue.Plus(n, amount)
		}
		if of.user == r.user {
			lost.user = lost.user.Plus(n, amount)
		}
		if of.app == r.app {
			lost.appCores += n * amount.Cores
		}
	}
	for _, v := range x.victims {
		add(v.request, 1, v.amount)
	}
	if smaller := x.replacement; smaller != nil {
		add(smaller, -1, smaller.growth(smaller.Cores).Used)
	}
	return lost
}

// followsOrder reports whether placement, without the victims, would serve the claimant before it gave any of them
// back. An idle application wants nothing back, except for one executor on which new work can show.
func (p *planner) followsOrder(x *proposal) bool {
	var checked *lot
	for _, v := range x.victims {
		victim := v.request.app
		if v.lot == checked || victim.Activity == fsm.AppIdle {
			continue
		}
		checked = v.lot
		lost := x.lossOf(v.request)
		var yields bool
		if victim.Activity == fsm.AppIdleUnobserved {
			hasWork := x.driver != nil || !x.takesOnlyIdle()
			isStarting := hasWork && x.held() == 0
			yields = victim.cores > lost.appCores || isStarting
		} else {
			yields = x.position.precedes(p.positionOf(v.request, v.cores, lost))
		}
		if !yields {
			return false
		}
	}
	return true
}

// reason names the level of the order at which a victim has lost.
func (x *proposal) reason(v candidate) fsm.PreemptReason {
	victim := v.request
	sameQueue := victim.user.queue == x.user.queue
	sharesPriorities := victim.user == x.user || x.user.queue.Order == fsm.OrderFIFO
	switch {
	case v.isIdle():
		return fsm.PreemptIdle
	case !sameQueue && x.position.queue.isBelowGuarantee():
		return fsm.PreemptGuarantee
	case sameQueue && sharesPriorities && victim.priority < x.priority:
		return fsm.PreemptPriority
	}
	return fsm.PreemptFairShare
}

// suffices reports whether the request fits on the worker and within its limits without the victims.
func (p *planner) suffices(x *proposal) bool { return p.freesEnough(x) && p.liftsLimits(x) }

func (p *planner) freesEnough(x *proposal) bool {
	free, allowed := x.target.clone(), max(p.aboveHeadroom(x.request), 0)
	for _, v := range x.victims {
		allowed += v.amount.Cores
		if v.WorkerID == x.target.w.ID {
			free.vacate(v.Executor, 1)
		}
	}
	if r := x.replacement; r != nil {
		free.subtract(r.Cores, r.MemoryMB, r.Resources, 1)
		if !free.hasResources(r.Resources, 0) {
			return false
		}
	}
	return x.cores <= allowed && free.holds(&x.Shape, x.cores)
}

func (p *planner) liftsLimits(x *proposal) bool {
	lost := x.lossOf(x.request)
	return p.limit(x.user, x.growth(x.cores), lost.queue, lost.user) == permitted
}
