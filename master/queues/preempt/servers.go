package preempt

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
)

const (
	serverCheckInterval = 250 * time.Millisecond
	// maxReportLag is how long a server can still be reported as idle after a query has begun. Such
	// reports are therefore ignored for that long after it wakes, and must last that long to stop it.
	maxReportLag = 6 * time.Second
)

// ServerWatcher commits which on-demand servers are idle during one leader term, and stops idle servers
// whose memory other work needs. A server knows best whether it is in use, and its worker reports that.
type ServerWatcher struct {
	deps Deps

	// Only Run uses the rest.
	awake    map[string]time.Time // since when this leader has seen each server awake, by driver ID
	nextPlan time.Time
}

// NewServerWatcher returns the ServerWatcher of one term.
func NewServerWatcher(d Deps) *ServerWatcher { return &ServerWatcher{deps: d} }

// Run works until the term ends.
func (w *ServerWatcher) Run(ctx context.Context) {
	for delay.For(ctx, serverCheckInterval) {
		w.check(ctx)
	}
}

func (w *ServerWatcher) check(ctx context.Context) {
	defer goroutines.Recover(w.deps.Log, "idle servers")
	s, before := w.deps.State(), w.awake
	w.awake = map[string]time.Time{}
	for d := range s.Servers() {
		if d.Waiting() || d.Ending() || d.Server.Key.Spare() {
			continue
		}
		since, seen := before[d.ID]
		if !seen {
			since = time.Now()
		}
		if !d.Idle() {
			w.awake[d.ID] = since
		}
		if idle, known := w.deps.Activity.Server(d); known {
			w.set(ctx, s, d, idle && len(d.Sessions) == 0 && (d.Idle() || time.Since(since) >= maxReportLag))
		}
	}
	w.stopServers(ctx)
}

// set commits whether a server is idle, unless its records agree. A later check repeats what fails.
func (w *ServerWatcher) set(ctx context.Context, s *fsm.State, d *fsm.Driver, idle bool) {
	agrees := d.Idle() == idle
	for a := range s.AppsOfDriver(d) {
		agrees = agrees && a.Activity != fsm.AppIdleUnobserved && (a.Activity == fsm.AppIdle) == idle
	}
	if !agrees {
		w.commit(ctx, d, &fsm.SetServerIdle{ID: d.ID, Idle: idle, At: time.Now().UnixMilli()})
	}
}

func (w *ServerWatcher) stopServers(ctx context.Context) {
	began := time.Now()
	if began.Before(w.nextPlan) {
		return
	}
	servers := w.deps.ServersToStop(w.deps.State(), began.UnixMilli())
	w.nextPlan = began.Add(min(pauseFactor*time.Since(began), maxPause))
	if slices.ContainsFunc(servers, w.mayBeInUse) {
		return // the others might not free enough without it
	}
	for _, d := range servers {
		stop := &fsm.StopIdleServer{ID: d.ID, At: time.Now().UnixMilli(), Retained: w.deps.RetainedDrivers}
		if w.commit(ctx, d, stop) {
			w.deps.Log.Info("stopping idle server, since pending work needs its memory", "driver", d.ID,
				"user", d.Server.Key.User, "name", d.Server.Key.Name)
		}
	}
}

// mayBeInUse reports whether stopping a server that is recorded as idle could still end a query. A History
// Server has nothing to lose.
func (w *ServerWatcher) mayBeInUse(d *fsm.Driver) bool {
	idle, known := w.deps.Activity.Server(d)
	return d.Server.Key.Kind != fsm.HistoryServer &&
		(!idle || !known || time.Since(time.UnixMilli(d.Server.IdleSince)) < maxReportLag)
}

// commit reports whether a command was carried out. A refusal means that the server has woken or ended.
func (w *ServerWatcher) commit(ctx context.Context, d *fsm.Driver, c fsm.Command) bool {
	err := w.deps.Propose(ctx, c, nil)
	if err != nil && ctx.Err() == nil && !fsm.IsRefusal(err) {
		w.deps.Log.Warn("change of idle server not committed, retrying", "driver", d.ID, "error", err)
	}
	return err == nil
}

// reportsItself reports whether the activity of an application follows from that of its server.
func (d *IdleDetector) reportsItself(s *fsm.State, a *fsm.App) bool {
	server, ok := s.DriverOf(a)
	if !ok || server.Workload() != fsm.WorkloadServer || server.Server.Key.Spare() {
		return false
	}
	_, known := d.deps.Activity.Server(server)
	return known || server.Idle()
}
