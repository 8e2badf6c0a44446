package pools

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/poolfile"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/requests"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server serves clusterpb.Pools.
type Server struct {
	clusterpb.UnimplementedPoolsServer
	*requests.Cluster
	CheckProvider poolfile.CheckProvider
	// Revoke is Deps.Revoke; may be nil.
	Revoke func(ctx context.Context, instance string) error
}

var _ clusterpb.PoolsServer = Server{}

// ListPools implements clusterpb.PoolsServer.
func (p Server) ListPools(ctx context.Context, r *clusterpb.ListPoolsRequest) (*clusterpb.ListPoolsReply, error) {
	s, err := p.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return p.ViewsOf(ctx, s).ListPools(), nil
}

// ExportPools implements clusterpb.PoolsServer.
func (p Server) ExportPools(ctx context.Context, _ *clusterpb.ExportPoolsRequest) (*clusterpb.ExportPoolsReply, error) {
	s, err := p.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	return &clusterpb.ExportPoolsReply{File: poolfile.Format(s.PoolSpecs())}, nil
}

// ApplyPools implements clusterpb.PoolsServer.
func (p Server) ApplyPools(ctx context.Context, r *clusterpb.ApplyPoolsRequest) (*clusterpb.ApplyPoolsReply, error) {
	specs, err := poolfile.Parse(r.GetFile(), p.CheckProvider)
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "invalid pool file: %v", err)
	}
	s, err := p.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	command := &fsm.ConfigurePools{Pools: specs, At: time.Now().UnixMilli()}
	if err := s.CheckCommand(command); err != nil {
		return nil, p.Status(err)
	}
	reply := p.ViewsOf(ctx, s).PreviewPools(specs)
	if r.GetDryRun() {
		return reply, nil
	}
	replay.Expect(ctx, reply)
	if err := p.Propose(ctx, command, nil); err != nil {
		return nil, p.Status(err)
	}
	p.Log.Info("pools configured", "pools", len(specs))
	return reply, nil
}

// maxKeep limits for how long the worker of an interrupted check is paid for.
const maxKeep = 24 * time.Hour

// StartPoolWorker implements clusterpb.PoolsServer.
func (p Server) StartPoolWorker(ctx context.Context, r *clusterpb.StartPoolWorkerRequest) (
	*clusterpb.StartPoolWorkerReply, error) {
	s, err := p.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(s.Pools(), func(x fsm.Pool) bool { return x.Spec.Name == r.GetPool() && !x.Retired })
	if i < 0 {
		return nil, status.Errorf(codes.NotFound, "pool %.100q not found: see clusterctl pools list", r.GetPool())
	}
	pool := &s.Pools()[i]
	if wait := time.Until(time.UnixMilli(pool.RetryAt)); wait > 0 {
		return nil, status.Errorf(codes.FailedPrecondition, "pool %s is failing: %s; try again in %s, or apply the "+
			"pool file again to end the backoff", pool.Spec.Name, pool.Error, wait.Truncate(time.Second)+time.Second)
	}
	command := &fsm.AddInstance{Name: NewName(s, pool), PoolID: pool.ID, At: time.Now().UnixMilli()}
	if keep := r.GetKeepMs(); keep > 0 {
		command.KeptUntil = command.At + min(keep, maxKeep.Milliseconds())
	}
	reply := &clusterpb.StartPoolWorkerReply{Worker: command.Name}
	replay.Expect(ctx, reply)
	switch err := p.Propose(ctx, command, nil); {
	case requests.RefusedWith(err, fsm.RefusalPoolFull):
		return nil, status.Errorf(codes.FailedPrecondition, "pool %s is at its maximum of %d: raise max, or try "+
			"again when a worker has stopped", pool.Spec.Name, pool.Spec.Max)
	case err != nil:
		return nil, p.Status(err)
	}
	return reply, nil
}

// StopPoolWorker implements clusterpb.PoolsServer. A worker that has stopped already is no error.
func (p Server) StopPoolWorker(ctx context.Context, r *clusterpb.StopPoolWorkerRequest) (
	*clusterpb.StopPoolWorkerReply, error) {
	for {
		s, err := p.Read(ctx, false)
		if err != nil {
			return nil, err
		}
		in := s.Instance(r.GetWorker())
		if in == nil || in.State > fsm.InstanceRunning {
			return &clusterpb.StopPoolWorkerReply{}, nil
		}
		command := fsm.Command(&fsm.DecommissionWorkers{IDs: []string{in.Name}, At: time.Now().UnixMilli()})
		if in.State.Starting() {
			command = &fsm.MoveInstance{Name: in.Name, From: in.State, To: fsm.InstanceStopping,
				At: time.Now().UnixMilli()}
		}
		if err := p.Propose(ctx, command, nil); err == nil {
			return &clusterpb.StopPoolWorkerReply{}, nil
		} else if !requests.RefusedWith(err, fsm.RefusalInstanceChanged) {
			return nil, p.Status(err)
		}
	}
}

// ForgetPoolWorker implements clusterpb.PoolsServer.
func (p Server) ForgetPoolWorker(ctx context.Context, r *clusterpb.ForgetPoolWorkerRequest) (
	*clusterpb.ForgetPoolWorkerReply, error) {
	s, err := p.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	in := s.Instance(r.GetWorker())
	if in == nil {
		return nil, status.Errorf(codes.NotFound, "pool worker %.100q not found: see clusterctl pools list",
			r.GetWorker())
	}
	if in.State != fsm.InstanceStopping {
		return nil, status.Errorf(codes.FailedPrecondition, "worker %s is %s: only a STOPPING worker can be forgotten",
			in.Name, in.State)
	}
	if p.Revoke != nil && !StartedHere(s, in.Name) { // otherwise its certificate ends with its record
		if err := p.Revoke(ctx, in.Name); err != nil {
			return nil, err
		}
	}
	forget := &fsm.MoveInstance{Name: in.Name, From: in.State, To: fsm.InstanceGone, At: time.Now().UnixMilli(),
		Detail: "an administrator has removed its record"}
	replay.Expect(ctx, &clusterpb.ForgetPoolWorkerReply{})
	if err := p.Propose(ctx, forget, nil); err != nil && !requests.RefusedWith(err, fsm.RefusalInstanceChanged) {
		return nil, p.Status(err)
	}
	if err := p.Propose(ctx, &fsm.RecordAction{Action: "pools forget", Subject: in.Name}, nil); err != nil {
		p.Log.Warn("action not recorded in the audit trail", "action", "pools forget", "error", err)
	}
	return &clusterpb.ForgetPoolWorkerReply{}, nil
}
