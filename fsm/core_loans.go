package fsm

import (
	"fmt"
	"slices"
)

// An executor that only keeps cached data lends its cores to other work, as the driver of an idle server does. It keeps
// its process and its memory.
//
// When its application resumes, it runs tasks and counts for its queue at once. Its worker is never overcommitted
// for that: the executor shares the worker's CPUs, and gets its cores back as they become free.

// CoreLoan is the cores of an executor that are not part of Worker.CoresUsed. It ends with the process.
type CoreLoan struct {
	Lender Borrower `cbor:"1,keyasint"`
	Cores  int      `cbor:"2,keyasint"`
	// Recalled is set if the executor wants them back.
	Recalled bool `cbor:"3,keyasint,omitempty"`
}

// CoresCounted returns the cores of an executor that count for the share and the usage of its user.
func (e *Executor) CoresCounted() int {
	if e.LendsCores {
		return 0
	}
	return e.Cores
}

// CoresHeldBy returns the cores that the exit of one of the worker's executors would free.
func (w *Worker) CoresHeldBy(e *Executor) int { return e.Cores - w.coresLentBy(e.Borrower()) }

func (w *Worker) coresLentBy(lender Borrower) int {
	for _, l := range w.CoreLoans {
		if l.Lender == lender {
			return l.Cores
		}
	}
	return 0
}

// updateCoreLoans lends or recalls the cores of an application's executors, after a change of its activity, its
// queue or their Loss.
func (t *txn) updateCoreLoans(a *App, at int64) {
	yields := a.Activity != AppActive && t.isPreemptible(a)
	var changed []*Executor
	for _, e := range list(&t.executors, seqKey(a.Seq)) {
		onlyKeepsData := e.Loss.IsData() && yields
		lends := e.Loss == LossStrandedBlocks || onlyKeepsData
		if lends != e.LendsCores && !e.State.Finished() {
			changed = append(changed, e)
		}
	}
	if len(changed) == 0 {
		return
	}
	a = t.settleApp(a, at)
	for _, old := range changed {
		e := copyExecutor(old)
		e.LendsCores = !old.LendsCores
		t.replaceExecutor(a, old, e)
		t.updateCoreLoan(e)
	}
	t.putApp(a)
	t.emit(Event{Kind: AppChanged, App: a})
}

// isPreemptible reports whether the queue configuration lets an idle application yield.
func (t *txn) isPreemptible(a *App) bool {
	q := t.queue(a.Admission.Queue)
	if q == nil {
		return true
	}
	return q.Preemptible && t.counters.Queues.Config.Preemption.Mode == PreemptionEnforce
}

// updateCoreLoan makes the worker of an executor agree with Executor.LendsCores.
func (t *txn) updateCoreLoan(e *Executor) {
	w, _ := t.worker(e.WorkerID)
	w = copyWorker(w)
	lent := e.Cores
	if !e.LendsCores {
		lent = w.coresLentBy(e.Borrower())
	}
	w.endCoreLoan(e.Borrower())
	w.addCoreLoan(e, lent)
	w.returnRecalledCores()
	t.putWorker(w)
}

// addCoreLoan makes a copy of a worker leave out some cores of an executor.
func (w *Worker) addCoreLoan(e *Executor, cores int) {
	w.CoresUsed -= cores
	loan := CoreLoan{Lender: e.Borrower(), Cores: cores, Recalled: !e.LendsCores}
	w.CoreLoans = append(slices.Clip(w.CoreLoans), loan)
}

// endCoreLoan makes a copy of a worker count all cores of a process.
func (w *Worker) endCoreLoan(lender Borrower) {
	var others []CoreLoan
	for _, l := range w.CoreLoans {
		if l.Lender == lender {
			w.CoresUsed += l.Cores
		} else {
			others = append(others, l)
		}
	}
	w.CoreLoans = others
}

// returnRecalledCores gives the free and unreserved cores of a copy of a worker to the executors that want them back.
func (w *Worker) returnRecalledCores() {
	var remaining []CoreLoan
	for _, l := range w.CoreLoans {
		if l.Recalled {
			reserved, _, _ := w.ReservedForOthers("")
			returned := min(l.Cores, max(w.CoresFree()-reserved, 0))
			w.CoresUsed += returned
			l.Cores -= returned
		}
		if l.Cores > 0 {
			remaining = append(remaining, l)
		}
	}
	w.CoreLoans = remaining
}

func (s *State) checkCoreLoans(w *Worker) (errs []error) {
	lenders := 0
	for e := range s.ExecutorsOn(w.ID) {
		held := w.CoresHeldBy(e)
		keepsLentCores := e.LendsCores && held > 0
		if held < 0 || keepsLentCores {
			errs = append(errs, fmt.Errorf("executor %s holds %d of its %d cores", e.Key(), held, e.Cores))
		}
		if held != e.Cores {
			lenders++
		}
	}
	if lenders != len(w.CoreLoans) {
		errs = append(errs, fmt.Errorf("worker %s has %d lenders, and the loans %+v", w.ID, lenders, w.CoreLoans))
	}
	return errs
}
