package preempt

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// loanStepMB is the unit to which loans are rounded up. A recorded loan stays until it is two steps too
	// large, so that a heap that varies a little causes no log entries.
	loanStepMB = 128
	// loanInterval is the minimum time between two log entries with loans.
	loanInterval = 250 * time.Millisecond
)

// LoanRecorder commits the loans that workers report during one leader term, so that the scheduler of this and
// any later leader places nothing into borrowed memory.
type LoanRecorder struct {
	deps Deps
	wake chan struct{}

	mu      sync.Mutex
	changed map[string]fsm.WorkerLoans // that differ from the state, by worker ID
}

// NewLoanRecorder returns the LoanRecorder of one term.
func NewLoanRecorder(d Deps) *LoanRecorder {
	return &LoanRecorder{deps: d, wake: make(chan struct{}, 1), changed: map[string]fsm.WorkerLoans{}}
}

// Put takes the measurement of a worker.
func (r *LoanRecorder) Put(workerID string, u *clusterpb.WorkerUsage) {
	s := r.deps.State()
	w, ok := s.Worker(workerID)
	if !ok {
		return
	}
	loans := reportedLoans(s, w, u)
	differs := func(l fsm.Loan) bool { return w.LoanOf(l.Borrower) != l.MemoryMB }
	if len(loans) == len(w.Loans) && !slices.ContainsFunc(loans, differs) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changed[workerID] = fsm.WorkerLoans{WorkerID: workerID, Loans: loans}
	mailbox.Signal(r.wake)
}

// reportedLoans returns the loans to record for the processes that the state has on a worker.
func reportedLoans(s *fsm.State, w *fsm.Worker, u *clusterpb.WorkerUsage) (loans []fsm.Loan) {
	add := func(b fsm.Borrower, bytes int64) {
		const stepBytes = loanStepMB << 20
		mb := int(min(((bytes-1)/stepBytes+1)*loanStepMB, int64(w.MemoryMB)))
		if recorded := w.LoanOf(b); recorded == mb+loanStepMB {
			mb = recorded
		}
		if !slices.ContainsFunc(loans, func(l fsm.Loan) bool { return l.Borrower == b }) {
			loans = append(loans, fsm.Loan{Borrower: b, MemoryMB: mb})
		}
	}
	for _, m := range u.GetExecutors() {
		if bytes := m.GetUsage().GetBorrowedBytes(); bytes > 0 {
			if e, ok := executor(s, m.GetAppId(), int(m.GetExecutorId())); ok && e.WorkerID == w.ID &&
				!e.State.Finished() {
				add(e.Borrower(), bytes)
			}
		}
	}
	for _, m := range u.GetDrivers() {
		if bytes := m.GetUsage().GetBorrowedBytes(); bytes > 0 {
			if d, ok := s.Driver(m.GetRunId()); ok && d.WorkerID == w.ID && d.State == fsm.DriverRunning {
				add(fsm.Borrower{DriverID: d.ID}, bytes)
			}
		}
	}
	return loans
}

// Run works until the term ends. What it cannot commit, the next measurement reports again.
func (r *LoanRecorder) Run(ctx context.Context) {
	for delay.For(ctx, loanInterval) {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		r.mu.Lock()
		c := &fsm.SetLoans{Workers: slices.Collect(maps.Values(r.changed))}
		clear(r.changed)
		r.mu.Unlock()
		if len(c.Workers) == 0 {
			continue
		}
		if err := r.deps.Propose(ctx, c, nil); err != nil && ctx.Err() == nil {
			r.deps.Log.Warn("loans not committed, retrying", "error", err)
		}
		r.deps.Reschedule()
	}
}
