package master

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/queues"
	"github.com/firesteel/firesteel/master/queues/preempt"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
)

func (m *Master) queuesServer() queues.Server { return queues.Server{Cluster: m.admin.Cluster()} }

// queueParts returns the parts of a term that take resources from work.
func (d *leader) queueParts() components {
	deps := d.preemptionDeps()
	controller := preempt.NewController(deps)
	return components{
		{handle: controller.Handle, run: controller.Run},
		{run: preempt.NewIdleDetector(deps).Run},
		{run: preempt.NewServerWatcher(deps).Run},
		{run: d.loans.Run},
		{run: func(ctx context.Context) { preempt.RunLossRecorder(ctx, deps) }},
		{run: func(ctx context.Context) { preempt.RunUnblocker(ctx, deps) }},
		{run: func(ctx context.Context) { preempt.RunWaivers(ctx, deps) }},
	}
}

// newLoanRecorder returns the part of a term that records borrowed memory.
func (d *leader) newLoanRecorder() *preempt.LoanRecorder {
	return preempt.NewLoanRecorder(preempt.Deps{Log: d.log, Replica: d.m.quorum.AsLeader(),
		Reschedule: func() { d.scheduling.trigger() }})
}

// measured passes the measurement of a worker to the parts that act on it.
func (d *leader) measured(workerID string, u *clusterpb.WorkerUsage) {
	d.activity.Put(workerID, u)
	d.loans.Put(workerID, u)
	d.peaks.Put(workerID, u)
}

// reclaimCores returns their cores to the servers that have woken without them, if these are free now. It
// precedes each placement pass, which would give the cores to others.
func (d *leader) reclaimCores(ctx context.Context) error {
	for _, server := range d.m.fsm.State().ReclaimingServers() {
		err := d.m.quorum.ProposeLocal(ctx, &fsm.SetServerIdle{ID: server.ID, At: now()}, nil)
		if err != nil && !fsm.IsRefusal(err) {
			return fmt.Errorf("return the cores of server %s: %w", server.ID, err)
		}
	}
	return nil
}

// preemptionDeps returns what the parts of package preempt need of this term. Nothing is taken away
// while free workers may still be reconnecting.
func (d *leader) preemptionDeps() preempt.Deps {
	return preempt.Deps{
		Log: d.log, Replica: d.m.quorum.AsLeader(), Activity: d.activity,
		Plan: func(s *fsm.State, at int64, since func(string) int64) []fsm.Claim {
			if d.health.Reconnecting() {
				return nil
			}
			in := scheduler.PreemptInput{At: at, Exclude: d.excluded, Since: since}
			return scheduler.Preempt(s, d.m.scheduling, in)
		},
		ServersToStop: func(s *fsm.State, at int64) []*fsm.Driver {
			if d.health.Reconnecting() {
				return nil
			}
			return scheduler.ServersToStop(s, d.m.scheduling, scheduler.PreemptInput{At: at, Exclude: d.excluded})
		},
		BlockedByStranded: func(s *fsm.State, at int64) []*fsm.App {
			if d.health.Reconnecting() {
				return nil
			}
			// A worker that is excluded now may be usable later.
			return scheduler.BlockedByStranded(s, d.m.scheduling, scheduler.PreemptInput{At: at})
		},
		Responds: func(w *fsm.Worker) bool {
			return d.health.HasSession(w.ID) && w.Health().SuspectedSince == 0
		},
		RetainedDrivers:      d.m.cfg.Spark.RetainedDrivers,
		RetainedApplications: d.m.cfg.Spark.RetainedApplications,
		Reschedule:           d.scheduling.trigger,
		Count: func(a preempt.Action, r fsm.PreemptReason) {
			d.m.metrics.Preempted(string(a), r.String())
		},
	}
}
