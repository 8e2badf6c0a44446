package measure

import (
	"path/filepath"
	"strconv"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/lib/taskthread"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// sparkLosses has the words of serverjar.LossFile.
var sparkLosses = map[string]clusterpb.ExecutorLoss{
	"none":     clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE,
	"barrier":  clusterpb.ExecutorLoss_EXECUTOR_LOSS_BARRIER,
	"blocks":   clusterpb.ExecutorLoss_EXECUTOR_LOSS_BLOCKS,
	"fixed":    clusterpb.ExecutorLoss_EXECUTOR_LOSS_FIXED_BLOCKS,
	"stranded": clusterpb.ExecutorLoss_EXECUTOR_LOSS_STRANDED_BLOCKS,
}

// lossOf returns what the loss of an executor would cost. A task executor shows that in the name of a thread.
func (m *Meter) lossOf(p Process, threads taskthread.Reading) clusterpb.ExecutorLoss {
	switch {
	case threads.Once:
		return clusterpb.ExecutorLoss_EXECUTOR_LOSS_COMMAND
	case threads.Native:
		return clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE
	}
	dir := filepath.Join(m.cfg.WorkDir, p.AppID, strconv.Itoa(p.ExecutorID))
	return sparkLosses[serverjar.ReadLoss(dir)]
}
