package admin

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// noProgress returns why the leader fails its progress check, or "".
func (a *Server) noProgress() string {
	if a.deps.Cluster == nil {
		return ""
	}
	return a.deps.Cluster().NoProgress
}

// ListWorkers implements clusterpb.AdminServer.
func (a *Server) ListWorkers(ctx context.Context, r *clusterpb.ListWorkersRequest) (*clusterpb.ListWorkersReply,
	error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return a.cluster.ViewsOf(ctx, s).ListWorkers(), nil
}

// ListApps implements clusterpb.AdminServer.
func (a *Server) ListApps(ctx context.Context, r *clusterpb.ListAppsRequest) (*clusterpb.ListAppsReply, error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return a.cluster.ViewsOf(ctx, s).ListApps(), nil
}

// ShowApp implements clusterpb.AdminServer.
func (a *Server) ShowApp(ctx context.Context, r *clusterpb.ShowAppRequest) (*clusterpb.ShowAppReply, error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	if reply, ok := a.cluster.ViewsOf(ctx, s).ShowApp(r.GetId()); ok {
		if _, active := s.App(r.GetId()); active {
			reply.DiskBytes = a.diskBytes(ctx, r.GetId())
		}
		return reply, nil
	}
	return nil, appNotFound(r.GetId())
}

// diskBytes returns the measured disk usage of an application or a run of a driver.
func (a *Server) diskBytes(ctx context.Context, id string) int64 {
	if a.deps.Usage == nil {
		return 0
	}
	return a.deps.Usage(ctx).DiskBytes(id)
}

// ListDrivers implements clusterpb.AdminServer.
func (a *Server) ListDrivers(ctx context.Context, r *clusterpb.ListDriversRequest) (*clusterpb.ListDriversReply,
	error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return a.cluster.ViewsOf(ctx, s).ListDrivers(), nil
}

// ShowDriver implements clusterpb.AdminServer.
func (a *Server) ShowDriver(ctx context.Context, r *clusterpb.ShowDriverRequest) (*clusterpb.ShowDriverReply, error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	if reply, ok := a.cluster.ViewsOf(ctx, s).ShowDriver(r.GetId()); ok {
		if d, active := s.Driver(r.GetId()); active && d.State == fsm.DriverRunning {
			reply.DiskBytes = a.diskBytes(ctx, d.RunID)
		}
		return reply, nil
	}
	return nil, driverNotFound(r.GetId())
}

// Explain implements clusterpb.AdminServer.
func (a *Server) Explain(ctx context.Context, r *clusterpb.ExplainRequest) (*clusterpb.ExplainReply, error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	if x, ok := a.cluster.ViewsOf(ctx, s).Explain(ctx, r.GetId(), a.deps.Drivers.Reach); ok {
		return view.ExplainView(x), nil
	}
	return nil, status.Errorf(codes.NotFound, "active application or driver %s not found", r.GetId())
}

// findApp returns an active or retained application with its known executors, whoever the caller is.
func findApp(s *fsm.State, id string) (*fsm.App, []*fsm.Executor, error) {
	r := view.Lookup(s)
	if app, ok := r.FindApp(id); ok {
		return app, r.Executors(app), nil
	}
	return nil, nil, appNotFound(id)
}

// findDriver returns an active or retained driver, whoever the caller is.
func findDriver(s *fsm.State, id string) (*fsm.Driver, error) {
	if d, ok := view.Lookup(s).FindDriver(id); ok {
		return d, nil
	}
	return nil, driverNotFound(id)
}

func appNotFound(id string) error {
	return status.Errorf(codes.NotFound, "application %s not found (see spark.deploy.retainedApplications)", id)
}

func driverNotFound(id string) error {
	return status.Errorf(codes.NotFound, "driver %s not found (see spark.deploy.retainedDrivers)", id)
}
