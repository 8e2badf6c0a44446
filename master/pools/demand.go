package pools

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// Activity is what the leader observes of applications. Package master/apps/activity documents the methods.
type Activity interface {
	Load(a *fsm.App, interval time.Duration) (load scheduler.Load, requested time.Time)
	RanTasks(s *fsm.State, a *fsm.App, within time.Duration) bool
	ExecutorsIdle(s *fsm.State, a *fsm.App, idleAfter time.Duration) bool
}

// askInterval is the time between two requests to one driver. It is shorter than maxPassInterval, so that every
// pass has a new response.
const askInterval = 400 * time.Millisecond

// KeepWorkersVariable, in the environment of an application's executors, exempts it from idleness.
const KeepWorkersVariable = "FIRESTEEL_KEEP_WORKERS"

// trackedApp is what this leader remembers of a Spark application.
type trackedApp struct {
	neverIdle bool
	// quietSince is the time since which its driver has reported no stage; zero if it has one or is unobservable.
	quietSince time.Time
}

// watchApps commits the demand of the applications that matter to pools, and returns their loads.
func (c *Controller) watchApps(ctx context.Context, s *fsm.State) map[uint64]scheduler.Load {
	tracked, loads := map[uint64]*trackedApp{}, map[uint64]scheduler.Load{}
	for _, a := range appsOfPools(s) {
		t := c.apps[a.Seq]
		if t == nil {
			t = &trackedApp{neverIdle: keepsWorkers(a)}
		}
		tracked[a.Seq] = t
		load, requested := c.deps.Activity.Load(a, askInterval)
		if requested.IsZero() {
			continue
		}
		loads[a.Seq] = load
		if next := c.demandOf(s, a, t, load); next != a.Demand {
			c.commit(ctx, &fsm.SetDemand{AppID: a.ID, AppSeq: a.Seq, Demand: next})
		}
	}
	c.apps = tracked
	return loads
}

// keepsWorkers reports whether an application has opted out of idleness. A barrier job needs that, since Spark
// reports no stage until it has enough executors.
func keepsWorkers(a *fsm.App) bool {
	d, err := messages.DecodeApplicationDescription(a.Description, javaser.DefaultLimits())
	return err == nil && strings.EqualFold(strings.TrimSpace(d.Command.Environment[KeepWorkersVariable]), "true")
}

// appsOfPools returns the Spark applications that want executors, or have executors or files on the workers of
// pools, by App.Seq.
func appsOfPools(s *fsm.State) map[uint64]*fsm.App {
	apps := map[uint64]*fsm.App{}
	add := func(a *fsm.App) {
		if a.Workload().RunsSpark() {
			apps[a.Seq] = a
		}
	}
	for a := range s.AppsWantingExecutors() {
		add(a)
	}
	for _, in := range s.Instances() {
		for e := range s.ExecutorsOn(in.Name) {
			a, _ := s.App(e.AppID)
			add(a)
		}
		if w, ok := s.Worker(in.Name); ok {
			for _, a := range s.ShuffleUsers(w) {
				add(a)
			}
		}
	}
	return apps
}

// demandOf returns the demand to record for an application. Its number of tasks changes only if it has risen, or
// has fallen by half.
func (c *Controller) demandOf(s *fsm.State, a *fsm.App, t *trackedApp, load scheduler.Load) (next fsm.AppDemand) {
	idleAfter := shortestIdleAfter(s)
	switch {
	case load != scheduler.Load{}:
		t.quietSince = time.Time{}
	case t.quietSince.IsZero(),
		c.deps.Activity.RanTasks(s, a, min(time.Since(t.quietSince), idleAfter)): // between two requests
		t.quietSince = time.Now()
	}
	idleSince := int64(0)
	switch {
	case t.neverIdle:
	case load.Unobservable && c.deps.Activity.ExecutorsIdle(s, a, idleAfter):
		// Its next job shows on the executor that it keeps. If it loses that one, it is no longer idle.
		idleSince = cmp.Or(a.Demand.IdleSince, now()-idleAfter.Milliseconds())
	case t.quietSince.IsZero():
	case a.Demand.IdleSince != 0 && !c.deps.Activity.RanTasks(s, a, idleAfter):
		idleSince = a.Demand.IdleSince
	case time.Since(t.quietSince) >= idleAfter:
		idleSince = t.quietSince.UnixMilli()
	}
	if next.IdleSince = idleSince; idleSince == 0 && scheduler.TakesAllCores(a) {
		if next.Tasks = load.Tasks; next.Tasks <= a.Demand.Tasks && 2*next.Tasks > a.Demand.Tasks {
			next.Tasks = a.Demand.Tasks
		}
	}
	return next
}

func shortestIdleAfter(s *fsm.State) time.Duration {
	shortest := int64(0)
	for _, p := range s.Pools() {
		if shortest == 0 || p.Spec.IdleAfterMS < shortest {
			shortest = p.Spec.IdleAfterMS
		}
	}
	return time.Duration(shortest) * time.Millisecond
}
