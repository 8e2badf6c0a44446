package worker

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// supervisorTimeout bounds the delay of clusterctl doctor by a hung supervisor.
const supervisorTimeout = time.Second

// olderProcesses returns the live processes that a release before 0.9.0 has started, or nil if the supervisor does
// not respond.
func (w *Worker) olderProcesses(ctx context.Context) *clusterpb.OlderProcesses {
	ctx, cancel := context.WithTimeout(ctx, supervisorTimeout)
	defer cancel()
	isOlder, err := w.cfg.Supervisor.IsOlder(ctx)
	if err != nil {
		w.log.Warn("version of the supervisor not checked", "error", err)
		return nil
	}
	older := &clusterpb.OlderProcesses{Supervisor: isOlder}
	for _, info := range w.drivers.Running() {
		if !info.IsOlderDriver {
			continue
		}
		driver := &clusterpb.OlderDriver{Id: info.Spec.ID}
		if info.Spec.Workload() == fsm.WorkloadServer {
			driver.ServiceKind = info.Spec.Server.Kind
		}
		older.Drivers = append(older.Drivers, driver)
	}
	return older
}
