package master

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/queues/preempt"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
)

// preemption returns the part of a term that preempts executors.
func (d *leader) preemption() component {
	c := preempt.NewController(d.preemptionDeps())
	return component{handle: c.Handle, run: c.Run}
}

// idleDetection returns the part of a term that finds idle applications.
func (d *leader) idleDetection() component {
	return component{run: preempt.NewIdleDetector(d.preemptionDeps()).Run}
}

// idleServers returns the part of a term that makes idle servers yield.
func (d *leader) idleServers() component {
	return component{run: preempt.NewServerWatcher(d.preemptionDeps()).Run}
}

// memoryWaivers returns the part of a term that lets requests run whose non-heap memory fits no worker.
func (d *leader) memoryWaivers() component {
	return component{run: func(ctx context.Context) { preempt.RunWaivers(ctx, d.preemptionDeps()) }}
}

// lossRecording returns the part of a term that records which executors are protected.
func (d *leader) lossRecording() component {
	return component{run: func(ctx context.Context) { preempt.RunLossRecorder(ctx, d.preemptionDeps()) }}
}

// unblocking returns the part of a term that keeps applications from waiting for their own stranded executors.
func (d *leader) unblocking() component {
	return component{run: func(ctx context.Context) { preempt.RunUnblocker(ctx, d.preemptionDeps()) }}
}

// newLoanRecorder returns the part of a term that records borrowed memory.
func (d *leader) newLoanRecorder() *preempt.LoanRecorder {
	return preempt.NewLoanRecorder(preempt.Deps{Log: d.log, State: d.m.fsm.State, Propose: d.m.quorum.ProposeLocal,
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
		Log: d.log, State: d.m.fsm.State, Propose: d.m.quorum.ProposeLocal, Activity: d.activity,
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
