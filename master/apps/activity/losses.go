package activity

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// losses lacks EXECUTOR_LOSS_UNSPECIFIED, which an executor that cannot report has for ever.
var losses = map[clusterpb.ExecutorLoss]fsm.Loss{
	clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE:            fsm.LossNone,
	clusterpb.ExecutorLoss_EXECUTOR_LOSS_COMMAND:         fsm.LossCommand,
	clusterpb.ExecutorLoss_EXECUTOR_LOSS_BARRIER:         fsm.LossBarrier,
	clusterpb.ExecutorLoss_EXECUTOR_LOSS_BLOCKS:          fsm.LossBlocks,
	clusterpb.ExecutorLoss_EXECUTOR_LOSS_FIXED_BLOCKS:    fsm.LossFixedBlocks,
	clusterpb.ExecutorLoss_EXECUTOR_LOSS_STRANDED_BLOCKS: fsm.LossStrandedBlocks,
}

// Loss returns the last report of what the loss of an executor would cost, and whether the executor has made one.
func (o *Observer) Loss(e *fsm.Executor) (loss fsm.Loss, reported bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	loss, reported = o.workers[e.WorkerID].losses[e.Key()]
	return loss, reported
}

// TakeLosses returns the reports since the last call that differ from the state, and those of stranded executors.
func (o *Observer) TakeLosses() map[fsm.ExecutorKey]fsm.Loss {
	o.mu.Lock()
	defer o.mu.Unlock()
	news := o.newLosses
	o.newLosses = map[fsm.ExecutorKey]fsm.Loss{}
	return news
}

// LastReport returns when the last measurement of a worker has arrived, and whether one has in this term.
func (o *Observer) LastReport(workerID string) (received time.Time, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	w, ok := o.workers[workerID]
	return w.received, ok
}

// IsRecent reports whether a report that has arrived at a time still counts.
func IsRecent(received time.Time) bool { return time.Since(received) < maxReportAge }
