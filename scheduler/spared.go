package scheduler

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// Spared returns a function that reports whether a preempted executor may finish its tasks after the grace period,
// because its claimant has left or has been served otherwise, or still has to wait for a protected executor. A new
// claim for its capacity ends that. The function is not safe for concurrent use.
func Spared(s *fsm.State) func(*fsm.Executor) bool {
	records, x := isolator{state: s}, &sparing{state: s}
	return func(e *fsm.Executor) bool {
		spared, _ := isolate(&records, func(s *fsm.State) bool {
			if x.state != s {
				x = &sparing{state: s}
			}
			return x.isSpared(e) || x.isOptional(e) && isKilledInVain(s, e)
		})
		return spared
	}
}

// isKilledInVain reports whether the reservations of others on an executor's worker all have to wait for a protected
// executor as well.
func isKilledInVain(s *fsm.State, e *fsm.Executor) bool {
	w, _ := s.Worker(e.WorkerID)
	_, stalled := capacityBefore(s, w, (*fsm.Executor).Protected)
	for i, r := range w.Reservations {
		if r.For.ID() != e.AppID && !slices.Contains(stalled, i) {
			return false
		}
	}
	return len(stalled) > 0
}

type sparing struct {
	state    *fsm.State
	accounts *accounts
	wanted   map[string][]promise       // by worker ID
	needed   map[string][]*fsm.Executor // by worker ID
}

func (x *sparing) isSpared(e *fsm.Executor) bool {
	if !x.isOptional(e) {
		return false
	}
	if x.accounts == nil {
		x.loadWanted()
	}
	needed, known := x.needed[e.WorkerID]
	if !known {
		needed = x.neededOn(e.WorkerID)
		put(&x.needed, e.WorkerID, needed)
	}
	return !slices.Contains(needed, e) && (e.Deferred() || !x.exceedsMaximum(e))
}

// isOptional reports whether an executor may have tasks, and is to exit only for the sake of a claimant.
func (x *sparing) isOptional(e *fsm.Executor) bool {
	if e.Deferred() {
		return true // it exits in its own time, whatever it was preempted for
	}
	if !e.Preempting() || e.Stopping() || e.Preemption.For.ID() == "" || e.Preemption.Reason == fsm.PreemptIdle {
		return false
	}
	if w, ok := x.state.Worker(e.WorkerID); ok && w.LoanOf(e.Borrower()) > 0 {
		return false // reclaimLoans could not preempt it again
	}
	a, live := x.state.App(e.AppID)
	return live && a.Admission.Hold == fsm.NotHeld
}

// loadWanted finds the reservations that their claimants would use.
func (x *sparing) loadWanted() {
	b := newAccounts(x.state, Settings{}, Input{})
	x.accounts = &b
	for w := range x.state.ReservedWorkers() {
		stalled := StalledReservations(x.state, w)
		for i := range w.Reservations {
			r, cores := b.claimantOf(&w.Reservations[i]), w.Reservations[i].Cores
			if r == nil || r.user == nil || b.isServed(r) || !b.couldUse(r, w) {
				continue
			}
			if slices.Contains(stalled, i) {
				p := promise{request: r, worker: w, cores: cores, stalled: true}
				put(&x.wanted, w.ID, append(x.wanted[w.ID], p))
				continue
			}
			// Whether the other causes last depends on the time.
			if cause := b.blocker(r); cause == permitted || cause == Headroom || cause == CrashLoop {
				cores = b.redeemable(r, cores)
				b.serve(r, w, cores)
				put(&x.wanted, w.ID, append(x.wanted[w.ID], promise{request: r, worker: w, cores: cores}))
			}
		}
	}
}

// couldUse reports whether placement would still give a request its reservation on a worker.
func (b *accounts) couldUse(r *request, w *fsm.Worker) bool {
	hasEnough := w.Pool != "" && r.app != nil && r.app.cores+r.Cores > usableCores(b.state)(r.app.App)
	return isFeasible(w, &r.Shape) && !w.DiskFull() && !b.closed[w.ID] && !hasEnough
}

// neededOn returns the preempted executors without whose exit the reservations of a worker cannot be used.
func (x *sparing) neededOn(workerID string) (needed []*fsm.Executor) {
	wanted := x.wanted[workerID]
	if len(wanted) == 0 {
		return nil
	}
	free := freeOn(wanted[0].worker)
	prompt := free.clone() // leaves out the deferred executors and the stalled reservations
	for _, p := range wanted {
		free.subtract(p.cores, p.MemoryMB, p.Resources, 1)
		if !p.stalled {
			prompt.subtract(p.cores, p.MemoryMB, p.Resources, 1)
		}
	}
	var optional []*fsm.Executor
	for e := range x.state.ExecutorsOn(workerID) {
		if e.Preempting() {
			free.vacate(e, 1)
		}
		if e.Preempting() && !e.Deferred() {
			prompt.vacate(e, 1)
		}
		if x.isOptional(e) {
			optional = append(optional, e)
		}
	}
	isAwaited := func(e *fsm.Executor) bool {
		return slices.ContainsFunc(wanted, func(p promise) bool { return p.id() == e.Preemption.For.ID() })
	}
	ofClaimant := func(e *fsm.Executor) bool {
		return slices.ContainsFunc(wanted, func(p promise) bool { return p.id() == e.AppID })
	}
	slices.SortStableFunc(optional, func(a, b *fsm.Executor) int { // the first have the best chance
		return cmp.Or(compareBools(b.Deferred(), a.Deferred()), compareBools(isAwaited(a), isAwaited(b)),
			compareBools(ofClaimant(b), ofClaimant(a)))
	})
	for _, e := range optional {
		rest := free.clone()
		rest.vacate(e, -1)
		promptRest := prompt.clone()
		if !e.Deferred() {
			promptRest.vacate(e, -1)
		}
		isShort := func(p promise) bool {
			return rest.isOverdrawn(p.Resources) || !e.Deferred() && promptRest.isOverdrawn(p.Resources)
		}
		ofOthers := func(p promise) bool { return p.id() != e.AppID }
		switch {
		case !slices.ContainsFunc(wanted, isShort):
			free = rest
			prompt = promptRest
		case slices.ContainsFunc(wanted, ofOthers):
			needed = append(needed, e)
		default:
			return nil // an executor is not killed for its own replacement
		}
	}
	return needed
}

// exceedsMaximum reports whether the claimant of an executor has taken its place below the maximum of their queue or
// user.
func (x *sparing) exceedsMaximum(e *fsm.Executor) bool {
	a, live := x.state.App(e.AppID)
	claimant := e.Preemption.For
	if !live || a.Admission.Queue != claimant.Queue || !x.state.Live(claimant.ID()) {
		return false
	}
	u := x.accounts.app(a).user
	if u == nil {
		return false
	}
	var exiting fsm.Holdings
	for other := range x.state.Executors(a) {
		isUncounted := other.Preempting() && !other.Preemption.Deferred
		if profile, ok := a.Profile(other.Profile); ok && isUncounted && other.ID <= e.ID {
			exiting.Used = exiting.Used.Plus(1, fsm.AmountOf(other.Cores, other.MemoryMB, profile.Resources))
		}
	}
	var ignored fsm.Amount
	if claimant.User != u.name {
		ignored = exiting.Used // the maximum per user is not what the claimant needs
	}
	return x.accounts.limit(u, exiting, fsm.Amount{}, ignored) != permitted
}
