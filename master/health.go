package master

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/scheduler"
)

// newMonitor returns the failure detector of the term.
func (d *leader) newMonitor() *health.Monitor {
	m := d.m
	propose := func(ctx context.Context, c fsm.Command) error {
		return m.quorum.ProposeLocal(ctx, c, nil)
	}
	const longestFailover = 5 * time.Second
	return health.New(health.Deps{
		Log: d.log, State: m.fsm.State,
		AfterOutage:    time.Since(m.node.LeaderChange(0).LastContact) > longestFailover, // also if there was none
		HasSession:     func(id string) bool { _, ok := d.dispatcher.Conn(id); return ok },
		Probe:          m.prober.Probe,
		Ping:           func(ctx context.Context, w *fsm.Worker) error { return d.workers.Ping(ctx, w) },
		AskWitness:     d.askWitness,
		MarkLost:       d.markLost,
		LoseExecutor:   d.loseExecutor,
		SaveSuspect:    func(ctx context.Context, c *fsm.SuspectWorker) error { return propose(ctx, c) },
		SaveRestarting: func(ctx context.Context, c *fsm.SetRestarting) error { return propose(ctx, c) },
		SaveRemovalPause: func(ctx context.Context, p fsm.RemovalPause) error {
			return propose(ctx, &fsm.SetRemovalPause{Pause: p, At: now()})
		},
		Plan: func(s *fsm.State) fsm.ApplyPlan {
			return scheduler.Plan(s, m.scheduling, scheduler.Input{At: now(), Exclude: d.excluded}).Plan
		},
		Reschedule:  func() { d.scheduling.trigger() },
		GossipScore: m.gossip.HealthScore,
	}, m.health)
}

// excluded reports whether a worker gets nothing new: it has sent no inventory in this term, or
// it is suspected, in quarantine or low on disk space. It is called for every worker in every pass
// of the scheduler.
func (d *leader) excluded(workerID string) bool {
	if d.health.Avoided(workerID) || !d.health.HasSession(workerID) {
		return true
	}
	w, ok := d.m.fsm.State().Worker(workerID)
	return ok && w.DiskFull()
}

// avoidFailing quarantines a worker on which executors or drivers could not be started, if the
// state says so, before the next one is placed.
func (d *leader) avoidFailing(ev fsm.Event) {
	workerID := ""
	switch {
	case ev.Kind == fsm.ExecutorChanged && ev.Executor.State == fsm.ExecutorFailed:
		workerID = ev.Executor.WorkerID
	case ev.Kind == fsm.DriverChanged && len(ev.Driver.FailedOn) > 0:
		workerID = ev.Driver.FailedOn[len(ev.Driver.FailedOn)-1].WorkerID
	default:
		return
	}
	w, ok := d.m.fsm.State().Worker(workerID)
	if ok && w.Health().FailedStarts > 0 && w.Health().QuarantinedUntil > now() && !d.health.Avoided(workerID) {
		d.health.UpdateQuarantines()
	}
}

// markLost commits that a worker is lost.
func (d *leader) markLost(ctx context.Context, w *fsm.Worker, f health.Failure, flap *fsm.FlapPenalty) error {
	return d.m.quorum.ProposeLocal(ctx, &fsm.WorkerLost{
		ID: w.ID, Incarnation: w.Incarnation, At: now(), Reason: f.Reason, MayStillRun: f.MayStillRun,
		Retained: d.m.cfg.Spark.RetainedDrivers, FlapPenalty: flap,
	}, nil)
}

// gossiped takes a change of a member in gossip. A worker that another member misses is probed at
// once.
func (d *leader) gossiped(ev membership.Event) {
	if ev.Member.Role != membership.RoleWorker {
		return
	}
	switch ev.Kind {
	case membership.Failed, membership.Left:
		d.health.CheckID(d.ctx, ev.Member.ID)
	case membership.Suspected:
		d.health.Hint(d.ctx, ev.Member.ID)
	}
}

// pruneWorkers removes dead workers from the state after (spark.dead.worker.persistence + 1) times
// spark.worker.timeout.
func (d *leader) pruneWorkers(ctx context.Context) {
	for delay.For(ctx, d.m.cfg.Spark.WorkerTimeout) {
		kept := time.Duration(d.m.cfg.Spark.DeadWorkerPersistence+1) * d.m.cfg.Spark.WorkerTimeout
		before := time.Now().Add(-kept).UnixMilli()
		for w := range d.m.fsm.State().Workers() {
			if w.State == fsm.WorkerDead && w.Since < before && !d.m.fsm.State().FencesDrivers(w.ID) {
				if err := d.m.quorum.ProposeLocal(ctx, &fsm.PruneWorkers{Before: before}, nil); err != nil &&
					ctx.Err() == nil {
					d.log.Warn("dead workers not removed from the list", "error", err)
				}
				break
			}
		}
	}
}
