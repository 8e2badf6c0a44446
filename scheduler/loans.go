package scheduler

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// withoutExecutorLoans returns the state as it would be if the executors had returned all reclaimable loans, or s
// itself if there are none.
func withoutExecutorLoans(s *fsm.State) *fsm.State {
	var returned fsm.SetLoans
	reclaimable := reclaimableLoans(s)
	if len(reclaimable) == 0 {
		return s
	}
	isReclaimable := func(l fsm.Loan) bool { return reclaimable[l.Borrower] }
	for w := range s.Workers() {
		if slices.ContainsFunc(w.Loans, isReclaimable) {
			returned.Workers = append(returned.Workers,
				fsm.WorkerLoans{WorkerID: w.ID, Loans: slices.DeleteFunc(slices.Clone(w.Loans), isReclaimable)})
		}
	}
	return s.Assume(&returned)
}

// reclaimableLoans returns the borrowers that are about to exit, or can be made to. The loans of drivers are never
// reclaimed.
func reclaimableLoans(s *fsm.State) (reclaimable map[fsm.Borrower]bool) {
	var live []*fsm.Executor
	for w := range s.Workers() {
		if len(w.Loans) == 0 {
			continue
		}
		for e := range s.ExecutorsOn(w.ID) {
			switch {
			case w.LoanOf(e.Borrower()) == 0:
			case isLive(e):
				live = append(live, e)
			case !e.Deferred():
				put(&reclaimable, e.Borrower(), true)
			}
		}
	}
	for _, e := range yieldingPart(s, live) {
		put(&reclaimable, e.Borrower(), true)
	}
	return reclaimable
}

// reclaimLoans claims the executors whose loans are all that keeps a request from being placed, with or
// without queues. The claims are for nobody, since the order of placement decides who gets the capacity. There
// are none if it would all go back to the victims' applications.
func (f forecast) reclaimLoans(s *fsm.State, since func(string) int64) []fsm.Claim {
	s = f.placed(exited(s))
	requests, blocked := f.requests(s), f.plan(withoutExecutorLoans(s)).Plan
	awaitsPool := map[string]bool{}
	config := cmp.Or(s.QueueConfig(), &fsm.QueueConfig{Preemption: fsm.DefaultPreemption()})
	for _, x := range requests {
		awaitsPool[x.id()] = x.awaitsPool
	}
	r := reclaimer{state: s, reclaimable: reclaimableLoans(s), hasWaited: func(id string) bool {
		return !awaitsPool[id] && (since == nil || f.at-since(id) >= config.Preemption.AfterMS)
	}}
	for _, p := range blocked.Drivers {
		// Neither a spare server nor a history page is worth a running task.
		if d, _ := s.Driver(p.DriverID); !isHistoryServer(d) && !d.IsSpare() {
			r.reclaim(p.WorkerID, d.ID, d.MemoryMB)
		}
	}
	for _, p := range blocked.Executors {
		if a, _ := s.AppWithSeq(p.AppSeq); UnreachableDriver(s, a, f.at) == "" {
			profile, _ := a.Profile(p.Profile)
			r.reclaim(p.WorkerID, a.ID, profile.MemoryMB)
		}
	}
	if r.claims == nil {
		return nil
	}
	after := f.placed(exited(s.Assume(&fsm.PreemptExecutors{Claims: r.claims, At: f.at})))
	if !slices.ContainsFunc(requests, func(x *request) bool { return r.served[x.id()] && x.hasMore(after, s) }) {
		return nil
	}
	return r.claims
}

// reclaimer is one run of reclaimLoans.
type reclaimer struct {
	state       *fsm.State
	reclaimable map[fsm.Borrower]bool
	// hasWaited reports whether a claimant has waited for preemption.after, and no pool is about to serve it.
	hasWaited func(claimantID string) bool
	lenders   map[string]*lender // by worker ID
	claims    []fsm.Claim
	served    map[string]bool // the IDs of the claimants
}

// lender is a worker after the claims and placements so far.
type lender struct {
	availableMB int
	loans       []fsm.Loan // of executors that are not yet claimed, largest first
}

func (r *reclaimer) lender(w *fsm.Worker) *lender {
	if l, ok := r.lenders[w.ID]; ok {
		return l
	}
	l := &lender{availableMB: w.MemoryAvailableMB()}
	for e := range r.state.ExecutorsOn(w.ID) {
		if r.reclaimable[e.Borrower()] && isLive(e) {
			l.loans = append(l.loans, fsm.Loan{Borrower: e.Borrower(), MemoryMB: w.LoanOf(e.Borrower())})
		}
	}
	slices.SortStableFunc(l.loans, func(a, b fsm.Loan) int { return cmp.Compare(b.MemoryMB, a.MemoryMB) })
	put(&r.lenders, w.ID, l)
	return l
}

// reclaim claims the largest borrowers on a worker until a request fits, or none if it would not fit then.
// An application never loses an executor for another one of its own.
func (r *reclaimer) reclaim(workerID, claimantID string, memoryMB int) {
	w, _ := r.state.Worker(workerID)
	l := r.lender(w)
	_, reservedMB, _ := w.ReservedForOthers(claimantID)
	reserved := slices.ContainsFunc(w.Reservations, func(x fsm.Reservation) bool { return x.For.ID() == claimantID })
	if reserved {
		reservedMB = 0 // claimants use their reservations in any order
	}
	availableMB := l.availableMB - memoryMB
	var taken, kept []fsm.Loan
	for _, loan := range l.loans {
		if availableMB >= reservedMB || loan.Borrower.AppID == claimantID {
			kept = append(kept, loan)
			continue
		}
		taken, availableMB = append(taken, loan), availableMB+loan.MemoryMB
	}
	if availableMB < reservedMB || len(taken) > 0 && !reserved && !r.hasWaited(claimantID) {
		return
	}
	l.availableMB, l.loans = availableMB, kept
	put(&r.served, claimantID, true)
	for _, loan := range taken {
		r.claims = append(r.claims, fsm.Claim{WorkerID: w.ID, Victims: []fsm.Victim{
			{AppID: loan.Borrower.AppID, ID: loan.Borrower.ExecutorID, Reason: fsm.PreemptLoan}}})
	}
}
