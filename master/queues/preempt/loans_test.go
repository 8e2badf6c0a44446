package preempt

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// withBorrower runs a test in a world whose giver has one executor, which borrows as much as borrow is told.
func withBorrower(t *testing.T, f func(w *world, borrow func(memoryMB int64))) {
	inWorld(t, func(w *world) {
		w.Finish(w.giver, fsm.AppFinished)
		r := w.AppRequest(1)
		r.App.Profiles[0].Target = 1
		var done fsm.AppRegistered
		w.Do(r, &done)
		w.giver, _ = w.State().App(done.AppID)
		w.pass(time.Second)
		f(w, func(memoryMB int64) {
			w.borrowed = map[fsm.ExecutorKey]int64{}
			for e := range w.State().ExecutorsOn("w") {
				w.borrowed[e.Key()] = memoryMB << 20
			}
			w.pass(2 * time.Second)
		})
	})
}

func TestLoansAreCommittedWhenTheyChangeMuch(t *testing.T) {
	t.Parallel()
	withBorrower(t, func(w *world, borrow func(int64)) {
		for _, step := range []struct {
			reported          int64
			recorded, commits int
		}{{0, 0, 0}, {1000, 1024, 1}, {1024, 1024, 1}, {1025, 1152, 2}, {900, 1152, 2}, {800, 896, 3},
			{1 << 42, 8192, 4}, {-1, 0, 5}} {
			borrow(step.reported)
			worker, _ := w.State().Worker("w")
			if got := worker.MemoryBorrowedMB(); got != step.recorded || w.commits != step.commits {
				t.Fatalf("%+v: %d MiB after %d commits", step, got, w.commits)
			}
		}
	})
}

func TestLoanIsReclaimedAcrossFailovers(t *testing.T) {
	t.Parallel()
	for _, queues := range []bool{false, true} {
		withBorrower(t, func(w *world, borrow func(int64)) {
			if !queues {
				w.Do(&fsm.ConfigureQueues{Disable: true}, nil)
			}
			borrow(8000)
			w.failOver()
			claimant := w.submit("ben")
			w.pass(2 * time.Second)
			w.expect("waiting", claimant, 0, 0, 0)
			w.expect("before preemption.after", w.giver, 1, 0, 0)
			w.pass(2 * time.Second)
			w.expect("reclaimed", w.giver, 0, 1, 0)
			w.failOver()
			w.pass(defaults.grace)
			w.expect("after the grace period", w.giver, 0, 0, 1)
			w.exit()
			w.pass(time.Second)
			w.expect("replaced", w.giver, 1, 0, 0)
			w.expect("served", claimant, 7, 0, 0)
		})
	}
}
