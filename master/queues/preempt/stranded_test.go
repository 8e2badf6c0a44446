package preempt

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// largeApp replaces the giver with an application whose only executor has blocks, and all the memory of the worker.
func (w *world) largeApp() *fsm.App {
	w.Do(&fsm.FinishApplication{AppID: w.giver.ID, State: fsm.AppFinished}, nil)
	worker, _ := w.State().Worker("w")
	r := w.AppRequest(2000)
	r.App.Profiles[0].MemoryMB = worker.MemoryMB
	var done fsm.AppRegistered
	w.Do(r, &done)
	w.loss = clusterpb.ExecutorLoss_EXECUTOR_LOSS_BLOCKS
	w.pass(time.Second)
	a, _ := w.State().App(done.AppID)
	w.expect("at the start", a, 1, 0, 0)
	return a
}

func TestUndrainedExecutorMakesRoomForItsSuccessor(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.largeApp()
		w.Do(&fsm.DecommissionWorker{ID: "w"}, nil)
		w.Do(&fsm.RecommissionWorker{ID: "w"}, nil)
		w.loss = clusterpb.ExecutorLoss_EXECUTOR_LOSS_STRANDED_BLOCKS
		w.locked(func() { w.jobs = runningJob })
		w.pass(blockedTimeout + 2*blockedInterval)
		if successor, ok := w.State().Executor(a, 1); !ok {
			t.Errorf("executor 1 = %v, want a successor", successor)
		}
	})
}

func TestPreemptedApplicationFailsRatherThanLoseItsCacheOrWaitForEver(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.largeApp()
		victim := fsm.Victim{AppID: a.ID, Reason: fsm.PreemptFairShare}
		w.Do(&fsm.PreemptExecutors{Claims: []fsm.Claim{{WorkerID: "w", Victims: []fsm.Victim{victim}}},
			At: time.Now().UnixMilli()}, nil)
		w.loss = clusterpb.ExecutorLoss_EXECUTOR_LOSS_STRANDED_BLOCKS
		w.pass(10 * time.Minute)
		w.expect("without a Spark job", a, 0, 1, 0)
		w.locked(func() { w.jobs = runningJob })
		w.pass(blockedTimeout + 2*blockedInterval)
		if _, live := w.State().App(a.ID); live {
			t.Error("the application is still live, want it failed")
		}
	})
}
