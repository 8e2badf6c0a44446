package preempt

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestWorkThatAppearsAfterThePreemptionIsNotKilled(t *testing.T) {
	for _, loss := range []clusterpb.ExecutorLoss{clusterpb.ExecutorLoss_EXECUTOR_LOSS_COMMAND,
		clusterpb.ExecutorLoss_EXECUTOR_LOSS_BARRIER, clusterpb.ExecutorLoss_EXECUTOR_LOSS_BLOCKS} {
		t.Run(loss.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.configure(func(c *fsm.QueueConfig) { c.Preemption.GraceMS = 0 })
				w.loss = clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE
				w.contest()
				w.loss = loss
				w.pass(time.Minute)
				w.failOver()
				w.pass(time.Minute)
				w.locked(func() {
					if killed := w.counted[Killed]; killed != 0 {
						t.Errorf("%d executors were killed, want none", killed)
					}
				})
				w.loss = clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE
				w.shows = idle
				w.pass(time.Second)
				e, _ := w.State().Executor(w.giver, 7)
				if !e.Stopping() {
					t.Errorf("executor 7 is %s with %+v, want it killed without protection", e.State, e.Preemption)
				}
			})
		})
	}
}

func TestNothingIsTakenWhileTheLossIsUnknown(t *testing.T) {
	inWorld(t, func(w *world) {
		w.silent = true
		w.submit("ben")
		w.pass(time.Minute)
		w.expect("without measurements", w.giver, 8, 0, 0)
		w.silent = false
		w.pass(time.Second)
		w.expect("after a measurement", w.giver, 4, 4, 0)
		w.silent = true
		w.pass(time.Minute)
		w.expect("without further measurements", w.giver, 4, 4, 0)
		w.silent = false
		w.pass(time.Second)
		w.expect("after the next measurement", w.giver, 4, 0, 4)
	})
}

func TestDrainEndsAnExecutorWhoseBlocksCannotMigrate(t *testing.T) {
	inWorld(t, func(w *world) {
		w.loss = clusterpb.ExecutorLoss_EXECUTOR_LOSS_BLOCKS
		w.Do(&fsm.DecommissionWorker{ID: "w"}, nil)
		w.pass(time.Minute)
		w.expect("while they migrate", w.giver, 8, 0, 0)
		w.loss = clusterpb.ExecutorLoss_EXECUTOR_LOSS_STRANDED_BLOCKS
		w.pass(time.Second)
		w.expect("once they are stranded", w.giver, 0, 0, 0)
	})
}
