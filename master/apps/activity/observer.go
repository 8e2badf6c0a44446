// Package activity observes whether applications have work, during one leader term. Preemption and worker
// pools both decide by it, each with its own time limits.
//
// It has two sources. Workers report whether their executors run tasks, which needs nothing from the application
// (reports.go). Drivers are asked for their active stages, which is the only sign of a job that has no executor,
// but needs their web UI (drivers.go). Workers also report what the loss of each executor would cost (losses.go).
package activity

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/scheduler"
)

// Deps is what an Observer needs of the leader.
type Deps struct {
	Log   *slog.Logger
	State func() *fsm.State
	// Load asks the driver of an application for its active stages.
	Load func(ctx context.Context, a *fsm.App) (scheduler.Load, error)
}

// Observer has the last observations of all applications. It is safe for concurrent use.
type Observer struct {
	deps     Deps
	requests chan request // has room for maxRequests

	mu      sync.Mutex
	workers map[string]workerReport
	drivers map[uint64]*driver // by App.Seq
	asking  int
	// newLosses are for TakeLosses.
	newLosses map[fsm.ExecutorKey]fsm.Loss
}

// New returns an Observer without observations.
func New(d Deps) *Observer {
	return &Observer{deps: d, requests: make(chan request, maxRequests), workers: map[string]workerReport{},
		drivers: map[uint64]*driver{}, newLosses: map[fsm.ExecutorKey]fsm.Loss{}}
}

// Run sends the requests to drivers, and drops outdated observations, until the term ends.
func (o *Observer) Run(ctx context.Context) {
	var requests sync.WaitGroup
	defer requests.Wait()
	tick := time.NewTicker(maxReportAge)
	defer tick.Stop()
	for !delay.Closed(ctx.Done()) {
		select {
		case r := <-o.requests:
			requests.Go(func() { o.ask(ctx, r) })
		case <-tick.C:
			o.prune()
		case <-ctx.Done():
		}
	}
}

func (o *Observer) prune() {
	s := o.deps.State()
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.workers, func(id string, _ workerReport) bool {
		w, ok := s.Worker(id)
		return !ok || w.State == fsm.WorkerDead
	})
	maps.DeleteFunc(o.drivers, func(_ uint64, d *driver) bool { return !d.asking && d.isOutdated() })
}
