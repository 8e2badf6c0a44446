package gateway

import (
	"context"
	"errors"
	"maps"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/grpc/codes"
)

// A run is one launch of a driver that is a Connect client (fsm.ConnectClient). It has a token of its own.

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

// confine returns a request of a run as one for the run's server, with the run's settings. It rejects a request for
// any other server.
func (g *Gateway) confine(r request, run *fsm.Driver) (request, error) {
	if run == nil {
		return r, nil
	}
	if r.url.server != "" && r.url.server != run.Client.Server {
		return r, failure(codes.PermissionDenied, "permission denied: driver %s may use only the server %s", run.ID,
			run.Client.Server)
	}
	if r.url.restarts > run.RestartsInRun() { // it would be taken for the failed script, and get that one's server
		return r, failure(codes.Unavailable, "restart of driver %s not recorded yet", run.ID)
	}
	r.run, r.url.server = run, run.Client.Server
	r.submitted = g.deps.Runs.SettingsOf(run)
	return r, nil
}

// job returns the session of a run's request, and nil for any other request.
func (r request) job() *servers.ConnectJob {
	if r.run == nil {
		return nil
	}
	return &servers.ConnectJob{Run: r.run, User: r.user, Session: r.session, WorkerPort: r.url.workerPort}
}

// hold binds a session to its run.
func (g *Gateway) hold(ctx context.Context, r request, server servers.Server) error {
	held, err := g.deps.Runs.Hold(ctx, server, *r.job())
	if err != nil {
		return err
	}
	if !held {
		g.releaseAfter(server, *r.job())
	}
	return g.awaitEarlierRuns(ctx, r.run)
}

// awaitCatalog holds back the first call of a job while another server has its catalog.
func (g *Gateway) awaitCatalog(ctx context.Context, server servers.Server, job servers.ConnectJob) error {
	ctx, cancel := context.WithTimeoutCause(ctx, jobCallLimit, errStillWaiting)
	defer cancel()
	err := g.deps.Runs.AwaitCatalog(ctx, server, job)
	if err != nil && errors.Is(context.Cause(ctx), errStillWaiting) {
		return errStillWaiting
	}
	return err
}

// releaseAfter releases a session at the end of its run. The leader does that for those that the state records.
func (g *Gateway) releaseAfter(server servers.Server, job servers.ConnectJob) {
	g.mu.Lock() // see Wait
	defer g.mu.Unlock()
	if g.ctx.Err() != nil {
		return
	}
	released := make(chan struct{})
	g.releases[released] = job.Run
	g.watchers.Go(func() {
		err := g.deps.Runs.AwaitRunEnd(g.ctx, job.Run)
		if err == nil {
			err = g.deps.Runs.ReleaseSession(g.ctx, server, job.User, job.Session)
		}
		if err != nil && g.ctx.Err() == nil {
			g.deps.Log.Warn("session of driver not released", "driver", job.Run.ID, "server", server.ID, "error", err)
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.releases, released)
		close(released)
	})
}

// awaitEarlierRuns returns when this gateway has released the sessions of the earlier runs of a driver's schedule,
// so that their queries do not overlap its own.
func (g *Gateway) awaitEarlierRuns(ctx context.Context, run *fsm.Driver) error {
	g.mu.Lock()
	all := maps.Clone(g.releases)
	g.mu.Unlock()
	for released, other := range all {
		if !run.Leased() || !other.Leased() || other.Scheduled.Key != run.Scheduled.Key || other.Seq >= run.Seq {
			continue
		}
		select {
		case <-released:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
