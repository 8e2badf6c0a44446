package admin

import (
	"context"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// forms does what the forms of the web UI ask for.
type forms struct{ *Server }

var _ web.Operator = forms{}

// Forms returns the forms of the web UI as this master's settings have them.
func (a *Server) Forms() web.Actions {
	return web.Actions{
		Operator: forms{a}, KillEnabled: a.deps.Settings.UI.KillEnabled,
		Decommission: a.deps.Settings.DecommissionEnabled,
		Allow:        a.deps.Settings.DecommissionAllowMode,
	}
}

func (f forms) DecommissionHosts(ctx context.Context, hosts []string) (int, error) {
	ctx, cancel := f.deps.Submission.Bound(ctx)
	defer cancel()
	return replay.Action(ctx, "decommission", strings.Join(hosts, "\n"), func(ctx context.Context) (int, error) {
		var done fsm.WorkersDecommissioned
		if err := f.deps.Propose(ctx, &fsm.DecommissionWorkers{Hosts: hosts, At: now()}, &done); err != nil {
			return 0, err
		}
		f.deps.Log.Info("workers decommissioned through the web UI", "hosts", hosts, "workers", done.Workers)
		return done.Workers, nil
	})
}

func (f forms) KillApp(ctx context.Context, id string) error {
	ctx, cancel := f.deps.Submission.Bound(ctx)
	defer cancel()
	s, err := f.cluster.Read(ctx, false)
	if err != nil {
		return err
	}
	app, ok := s.App(id)
	if !ok && !isKnown(s, id) {
		return status.Errorf(codes.NotFound, "application %s not found", id)
	}
	if !ok {
		return nil // it has ended
	}
	if err := access.CheckEnd(ctx, access.OwnersOfApp(s, app)...); err != nil {
		return err
	}
	err = f.deps.Propose(ctx, &fsm.FinishApplication{
		AppID: id, State: fsm.AppKilled, Message: "killed through the web UI", At: now(),
		Retained: f.deps.Settings.RetainedApplications,
	}, nil)
	return f.done("application", id, err)
}

func (f forms) KillDriver(ctx context.Context, id string) error {
	found, err := f.deps.Submission.Kill(ctx, id)
	if err == nil && !found && !isKnown(f.deps.State(), id) {
		return status.Errorf(codes.NotFound, "driver %s not found", id)
	}
	return f.done("driver", id, err)
}

func (f forms) DrainWorker(ctx context.Context, id string) error {
	ctx, cancel := f.deps.Submission.Bound(ctx)
	defer cancel()
	_, err := replay.Do(ctx, f.DrainWorkers, &clusterpb.DrainWorkersRequest{Ids: []string{id}})
	return err
}

func (f forms) UndrainWorker(ctx context.Context, id string) error {
	ctx, cancel := f.deps.Submission.Bound(ctx)
	defer cancel()
	_, err := replay.Do(ctx, f.Server.UndrainWorker, &clusterpb.UndrainWorkerRequest{Id: id})
	return err
}

func (f forms) TransferLeadership(ctx context.Context, id string) error {
	ctx, cancel := f.deps.Submission.Bound(ctx)
	defer cancel()
	return f.deps.TransferLeadership(ctx, id)
}

// done ignores refusals, as the forms of Spark's pages do: what should be killed has ended.
func (f forms) done(what, id string, err error) error {
	if fsm.IsRefusal(err) {
		f.deps.Log.Info("kill through the web UI refused", what, id, "reason", err)
		return nil
	}
	if err == nil {
		f.deps.Log.Info("killed through the web UI", what, id)
	}
	return err
}
