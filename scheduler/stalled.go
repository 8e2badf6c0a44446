package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// A reservation is stalled if it cannot be used before a deferred executor has exited. It stays, so that the victim's
// application cannot take back the capacity piece by piece. Nobody knows how long that takes, so the capacity counts
// for the executor's owner, and the claimant keeps looking, but only for victims that are not protected. A claimant
// that has nothing also gets any executor of the same array that completes its commands earlier.

// StalledReservations returns the indexes of a worker's stalled reservations.
func StalledReservations(s *fsm.State, w *fsm.Worker) []int {
	if len(w.Reservations) == 0 {
		return nil
	}
	_, stalled := capacityBefore(s, w, (*fsm.Executor).Deferred)
	return stalled
}

// capacityBefore returns what will be free on a worker before any of its late preempted executors has exited, and the
// reservations that cannot be used by then. As in placement, the oldest that fits goes first.
func capacityBefore(s *fsm.State, w *fsm.Worker, isLate func(*fsm.Executor) bool) (free freeCapacity, stalled []int) {
	free = freeOn(w)
	hasLate := false
	for e := range s.ExecutorsOn(w.ID) {
		if e.Preempting() && isLate(e) {
			hasLate = true
		} else if e.Preempting() {
			free.vacate(e, 1)
		}
	}
	for i, r := range w.Reservations {
		if !hasLate || free.holds(&fsm.Shape{MemoryMB: r.MemoryMB, Resources: r.Resources}, r.Cores) {
			free.subtract(r.Cores, r.MemoryMB, r.Resources, 1)
		} else {
			stalled = append(stalled, i)
		}
	}
	return free, stalled
}

// LapsedReservations returns the stalled reservations that wait for no command, and so might wait for ever.
func LapsedReservations(s *fsm.State) (lapsed []fsm.ReservationKey) {
	for w := range s.ReservedWorkers() {
		stalled := StalledReservations(s, w)
		if len(stalled) == 0 || len(awaitedArrays(s, w)) > 0 {
			continue
		}
		for _, i := range stalled {
			lapsed = append(lapsed, fsm.ReservationKey{WorkerID: w.ID, ClaimantID: w.Reservations[i].For.ID()})
		}
	}
	return lapsed
}

// awaitedArrays returns the applications whose commands keep deferred executors running on a worker.
func awaitedArrays(s *fsm.State, w *fsm.Worker) (apps []*fsm.App) {
	for e := range s.ExecutorsOn(w.ID) {
		a, _ := s.AppWithSeq(e.AppSeq)
		if e.Deferred() && !isStuck(e) && !slices.Contains(apps, a) {
			apps = append(apps, a)
		}
	}
	return apps
}

// looksFurther reports whether a request has a stalled reservation.
func (p *planner) looksFurther(r *request) bool { return p.lookingFurther[r.id()] }

// isPrompt reports whether a proposal needs no deferred executor.
func (p *planner) isPrompt(x *proposal) bool {
	free, _ := capacityBefore(p.state, x.target.w, (*fsm.Executor).Deferred)
	for _, v := range x.victims {
		if v.WorkerID == x.target.w.ID && !v.spared {
			free.vacate(v.Executor, 1)
		}
	}
	return free.holds(&x.Shape, x.cores)
}

// yieldBetweenCommands decommissions the other executors of the arrays that a request is waiting for, if the exit of
// one would let placement serve it. The claims are for nobody: these executors keep counting for their array, which
// gets back what the order does not give to others.
func (p *planner) yieldBetweenCommands(r *request) {
	if r.held() > 0 || p.blocker(r) != permitted {
		return
	}
	for _, x := range p.promises {
		if !x.stalled || x.id() != r.id() {
			continue
		}
		for _, array := range awaitedArrays(p.state, x.worker) {
			for e := range p.state.Executors(array) {
				if isLive(e) && e.Loss == fsm.LossCommand && len(p.claims) < maxClaims && p.wouldServe(r, e) {
					put(&p.taken, e, true)
					victim := fsm.Victim{AppID: e.AppID, ID: e.ID, Reason: fsm.PreemptFairShare}
					p.claims = append(p.claims, fsm.Claim{WorkerID: e.WorkerID, Victims: []fsm.Victim{victim}})
				}
			}
		}
	}
}

// wouldServe reports whether a request could take the capacity of one executor, and needs no more.
func (p *planner) wouldServe(r *request, e *fsm.Executor) bool {
	s := p.candidateWorker(e.WorkerID)
	if s == nil || !isFeasible(s.w, &r.Shape) || r.wouldFailOn(s.w, p.at) {
		return false
	}
	i := slices.IndexFunc(s.candidates, func(c candidate) bool { return c.Executor == e })
	x := &proposal{request: r, target: s, how: tactic{disrupt: true, protected: true}}
	p.resize(x, r.Cores)
	return i >= 0 && p.mayTake(x, s.candidates[i]) && p.take(x, s.candidates[i]) && p.suffices(x) && p.admits(r, s.w)
}
