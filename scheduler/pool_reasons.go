package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/units"
)

// withPools adds to the reason why a request gets no worker what the pools do about it.
func (e *explainer) withPools(u Wait, r *request) Wait {
	var full, failing *fsm.Pool
	for _, p := range e.blockedLast(poolsFor(e.state, &r.Shape)) {
		supply, future := e.supplyOf(p), e.futureWorkersOf(p)
		i := slices.IndexFunc(future, func(w *fsm.Worker) bool { return isFeasible(w, &r.Shape) })
		isFull := p.Running >= p.Spec.Max || e.heldInstance(p) != ""
		isAboutToStart := p.Failures == 0 && !isFull
		switch {
		case len(future) > 0 && (i < 0 || !e.admits(r, future[i])):
		case len(supply.starting) > 0 || isAboutToStart:
			return describeStart(u, p, supply)
		case isFull:
			full = cmp.Or(full, p)
		default:
			failing = cmp.Or(failing, p)
		}
	}
	foreign := e.foreignPoolWorker(r)
	switch {
	case failing != nil && e.at >= failing.RetryAt:
		u.Cause, u.Advice = WaitsForPool, ""
		u.Reason = fmt.Sprintf("waiting for pool %s to retry after: %s", failing.Spec.Name, failing.Error)
	case failing != nil:
		u.Cause, u.Advice = PoolFailing, ""
		u.Reason = fmt.Sprintf("pool %s cannot start workers: %s", failing.Spec.Name, failing.Error)
	case full != nil:
		u.Reason += fmt.Sprintf("; pool %s is at its maximum of %s", full.Spec.Name,
			units.Plural(full.Spec.Max, "worker"))
		if held := e.heldInstance(full); held != "" {
			u.Reason += "; its worker " + held + " gets no new work, and is replaced when it is empty"
			u.Advice = "raise the pool's max, or end that worker's work: clusterctl worker drain " + held +
				" --wait --then-kill"
		}
	case len(e.closed) > 0 && u.Cause == WaitsForRoom:
		u.Reason += "; the workers of a changed or removed pool get no new work"
	case foreign != nil && u.Cause.NeedsOtherWorkers():
		u = withForeignAccount(u, "pool "+foreign.Pool, foreign)
	case len(e.state.Pools()) > 0 && u.Cause.NeedsOtherWorkers():
		u.Reason += "; no pool has workers with the Spark version, size and labels that it needs (" + u.Needs + ")"
	}
	return u
}

// describeStart returns the reason of a request for which a pool is starting a worker, or is about to.
func describeStart(u Wait, p *fsm.Pool, supply *poolSupply) Wait {
	workers := units.Plural(max(len(supply.starting), 1), "worker")
	u.Cause, u.Reason, u.Advice = WaitsForPool, "waiting for "+workers+" of pool "+p.Spec.Name, ""
	if supply.detail != "" {
		u.Reason += "; the provider reports: " + supply.detail
	}
	if supply.late {
		u.Advice = "the pool is late: add a static worker, or ask an administrator to check its provider with " +
			"clusterctl pools list"
	}
	return u
}

// heldInstance returns a worker that keeps a pool at its maximum although it gets no new work; "" if there is none.
func (e *explainer) heldInstance(p *fsm.Pool) string {
	if e.canAdd(p) {
		return ""
	}
	for _, in := range e.state.Instances() {
		w, ok := e.state.Worker(in.Name)
		if ok && w.Pool == p.Spec.Name && w.MemoryUsedMB > 0 && (e.closed[w.ID] || w.Leaving()) {
			return w.ID
		}
	}
	return ""
}

// idleWithPools reports whether an application gets no workers of pools because it has no job.
func (e *explainer) idleWithPools(a *fsm.App) bool {
	return a.Demand.IdleSince != 0 && len(e.state.Pools()) > 0
}
