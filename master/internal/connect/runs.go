package connect

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/internal/services"
	"google.golang.org/grpc/codes"
)

// A run is one launch of a driver that is a Connect client (fsm.ConnectClient). It has a token of its own.

// maxSessionsOfRun bounds the sessions that are released at the end of a run. Further ones expire on the server.
const maxSessionsOfRun = 1024

// runSession is a session that a run has used.
type runSession struct {
	server   services.Server
	user, id string // Spark's key of a session
}

// runs has the sessions of the runs that have called this gateway, by run ID.
type runs struct {
	mu       sync.Mutex
	sessions map[string]map[runSession]bool
	// leased has the runs of schedules without overlap, until their sessions have been released.
	leased map[string]leasedRun
}

type leasedRun struct {
	schedule fsm.ScheduleKey
	seq      uint64 // of its driver
	released chan struct{}
}

// awaitEarlierRuns returns when the sessions of the earlier runs of a driver's schedule have been released, so
// that their queries do not overlap its own.
func (g *Gateway) awaitEarlierRuns(ctx context.Context, run *fsm.Driver) error {
	if run == nil || !run.Leased() {
		return nil
	}
	g.runs.mu.Lock()
	all := slices.Collect(maps.Values(g.runs.leased))
	g.runs.mu.Unlock()
	for _, other := range all {
		if other.schedule != run.Scheduled.Key || other.seq >= run.Seq {
			continue
		}
		select {
		case <-other.released:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// runOf returns the driver with a run's token. It reads the newest state before it rejects one.
func (g *Gateway) runOf(ctx context.Context, token string) (*fsm.Driver, error) {
	if d, err := g.deps.Secrets.ConnectClient(g.deps.State(), token); err == nil {
		return d, nil
	}
	if err := g.withLeader(ctx, g.barrier); err != nil {
		return nil, err
	}
	d, err := g.deps.Secrets.ConnectClient(g.deps.State(), token)
	if err != nil {
		return nil, failure(codes.Unauthenticated, "authentication failed: %v", err)
	}
	return d, nil
}

// confine returns a request of a run as one for the run's server. It rejects a request for any other.
func confine(r request, run *fsm.Driver) (request, error) {
	if run == nil {
		return r, nil
	}
	if r.url.server != "" && r.url.server != run.Client.Server {
		return r, failure(codes.PermissionDenied, "permission denied: driver %s may use only the server %s", run.ID,
			run.Client.Server)
	}
	r.user, r.url.server = run.Client.User, run.Client.Server
	return r, nil
}

// track has a session released when its run ends, which cancels its queries. A client that is killed cannot do
// that itself, and Spark would wait minutes for it to reattach.
func (g *Gateway) track(run *fsm.Driver, session runSession) {
	if len(session.id) > maxSessionID || len(session.user) > fsm.MaxServiceText {
		return
	}
	session.server.New = false
	g.runs.mu.Lock()
	defer g.runs.mu.Unlock()
	sessions, watched := g.runs.sessions[run.RunID]
	if !watched {
		g.mu.Lock() // see Wait
		defer g.mu.Unlock()
		if g.ctx.Err() != nil {
			return
		}
		sessions = map[runSession]bool{}
		g.runs.sessions[run.RunID] = sessions
		released := make(chan struct{})
		if run.Leased() {
			g.runs.leased[run.RunID] = leasedRun{run.Scheduled.Key, run.Seq, released}
		}
		g.watchers.Go(func() {
			defer close(released)
			g.releaseAfter(run)
			g.runs.mu.Lock()
			defer g.runs.mu.Unlock()
			delete(g.runs.leased, run.RunID)
		})
	}
	if len(sessions) < maxSessionsOfRun {
		sessions[session] = true
	}
}

// releaseAfter waits for the end of a run, and releases its sessions.
func (g *Gateway) releaseAfter(run *fsm.Driver) {
	if g.deps.Runs.AwaitRunEnd(g.ctx, run) != nil {
		return
	}
	g.runs.mu.Lock()
	sessions := g.runs.sessions[run.RunID]
	delete(g.runs.sessions, run.RunID)
	g.runs.mu.Unlock()
	for s := range sessions {
		if err := g.deps.Runs.ReleaseSession(g.ctx, s.server, s.user, s.id); err != nil && g.ctx.Err() == nil {
			g.deps.Log.Warn("session of driver not released", "driver", run.ID, "server", s.server.ID, "error", err)
		}
	}
}
