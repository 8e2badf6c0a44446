package master

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// askWitness implements health.Deps.AskWitness.
func (d *leader) askWitness(
	ctx context.Context, workerID string, addresses []string, timeout time.Duration,
) map[string]bool {
	report, err := d.workers.Examine(ctx, workerID, &clusterpb.ExamineMachine{
		Dial: addresses, DialOnly: true, ResponseTimeoutMs: uint32(timeout.Milliseconds()),
	})
	if err != nil {
		d.log.Debug("worker did not probe for the leader", "worker", workerID, "error", err)
	}
	responds := map[string]bool{}
	for _, dialed := range report.GetDialed() {
		if dialed.GetProblem() == "" || dialed.GetSilent() {
			responds[dialed.GetAddress()] = !dialed.GetSilent()
		}
	}
	return responds
}

// loseExecutor commits that an executor on an unreachable worker is lost. That is not a failure of its
// application.
func (d *leader) loseExecutor(ctx context.Context, e *fsm.Executor, reason string) error {
	return d.m.quorum.ProposeLocal(ctx, &fsm.ExecutorStateChanged{
		AppID: e.AppID, ID: e.ID, WorkerID: e.WorkerID, State: fsm.ExecutorLost, HostLost: true, Message: reason,
		At: now(), MaxRetries: -1, Retained: d.m.cfg.Spark.RetainedApplications,
	}, nil)
}
