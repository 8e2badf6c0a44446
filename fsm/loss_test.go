package fsm

import (
	"testing"

	"pgregory.net/rapid"
)

func (h *harness) setLoss(a *App, id int, loss Loss) {
	h.do(&SetLosses{Executors: []ExecutorLoss{{AppID: a.ID, ID: id, Loss: loss}}}, nil)
}

func TestProtectedExecutorIsNotKilled(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	a := h.app(1)
	id := h.place(a, "w")[0]
	h.report(a, id, ExecutorRunning)
	claim := func(kill bool) (done ExecutorsPreempted) {
		victim := Victim{AppID: a.ID, ID: id, Reason: PreemptLoan, Kill: kill}
		h.do(&PreemptExecutors{Claims: []Claim{{WorkerID: "w", Victims: []Victim{victim}}}}, &done)
		return done
	}
	h.setLoss(a, id, LossBarrier)
	if done := claim(false); done.Skipped != 1 {
		t.Fatalf("a claim against a barrier stage has the result %+v, want it skipped", done)
	}
	h.setLoss(a, id, LossBlocks)
	if done := claim(true); done.Skipped != 1 {
		t.Fatalf("an immediate kill of cached data has the result %+v, want it skipped", done)
	}
	claim(false)
	stop := &StopPreempted{Executors: []ExecutorKey{{AppID: a.ID, ID: id}}}
	h.do(stop, nil)
	h = h.restored()
	e := h.executor(a, id)
	current, _ := h.m.State().App(a.ID)
	if held := current.Holdings().Used; !e.Deferred() || held != (Amount{Cores: e.Cores, MemoryMB: e.MemoryMB}) {
		t.Fatalf("deferred: %t, and its application holds %+v; want it deferred and counted", e.Deferred(), held)
	}
	h.setLoss(a, id, LossNone)
	h.do(stop, nil)
	if !h.executor(a, id).Stopping() {
		t.Error("the executor is not killed after its protection has ended")
	}
}

func TestLentCoresReturnAsTheyBecomeFree(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	lender, borrower := h.app(1), h.app(2)
	id := h.place(lender, "w")[0]
	want := func(when string, held, counted int) {
		t.Helper()
		a, _ := h.m.State().App(lender.ID)
		gotHeld, gotCounted := h.getWorker("w").CoresHeldBy(h.executor(lender, id)), a.Holdings().Used.Cores
		if gotHeld != held || gotCounted != counted {
			t.Fatalf("%s: it holds %d cores, and %d count; want %d and %d", when, gotHeld, gotCounted, held, counted)
		}
	}
	h.setLoss(lender, id, LossBlocks)
	want("while busy", 1, 1)
	h.do(&SetActivity{AppID: lender.ID, Activity: AppIdle}, nil)
	want("while idle", 0, 0)
	var last int
	for range h.getWorker("w").Cores {
		last = h.place(borrower, "w")[0]
	}
	h.do(&SetActivity{AppID: lender.ID}, nil)
	h = h.restored()
	want("resumed on a full worker", 0, 1)
	h.report(borrower, last, ExecutorKilled)
	want("after an exit", 1, 1)
}

func TestLoansFollowTheQueues(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	a := h.app(1)
	id := h.place(a, "w")[0]
	h.setLoss(a, id, LossBlocks)
	h.do(&SetActivity{AppID: a.ID, Activity: AppIdle}, nil)
	for _, mode := range []PreemptionMode{PreemptionObserve, PreemptionEnforce} {
		config := DefaultQueueConfig()
		config.Preemption.Mode = mode
		h.do(&ConfigureQueues{Config: config}, nil)
		if lends := h.executor(a, id).LendsCores; lends != (mode == PreemptionEnforce) {
			t.Errorf("in mode %v, the executor lends its cores: %t", mode, lends)
		}
	}
}

func TestExecutorThatOutlivesADrainEndsWithItsProtection(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	a := h.app(1)
	id := h.place(a, "w")[0]
	h.report(a, id, ExecutorRunning)
	h.setLoss(a, id, LossBarrier)
	h.do(&DecommissionWorker{ID: "w"}, nil)
	h.do(&RecommissionWorker{ID: "w"}, nil)
	if used := h.getWorker("w").CoresUsed; used != 1 {
		t.Fatalf("during its barrier stage, the worker has %d used cores, want 1", used)
	}
	h.setLoss(a, id, LossNone)
	if used := h.getWorker("w").CoresUsed; used != 0 {
		t.Errorf("after its barrier stage, the worker has %d used cores, want 0", used)
	}
}

func drawLosses(t *rapid.T, s *State) Command {
	c := &SetLosses{}
	for a := range s.Apps() {
		for e := range s.Executors(a) {
			loss := rapid.Uint8Range(0, uint8(LossStrandedBlocks)+1).Draw(t, "loss")
			c.Executors = append(c.Executors, ExecutorLoss{AppID: a.ID, ID: e.ID, Loss: Loss(loss)})
		}
	}
	return c
}
