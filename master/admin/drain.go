package admin

import (
	"context"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/requests"
	"github.com/firesteel/firesteel/master/workers/workername"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// DrainWorkers implements clusterpb.AdminServer.
func (a *Server) DrainWorkers(ctx context.Context, r *clusterpb.DrainWorkersRequest) (*clusterpb.DrainWorkersReply,
	error) {
	s, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, name := range r.GetIds() {
		w, err := workername.Find(ctx, s, name)
		if err != nil {
			return nil, workername.Status(err)
		}
		if w.State == fsm.WorkerDead {
			return nil, status.Errorf(codes.FailedPrecondition, "worker %s is DEAD: %s", w.ID, w.Reason)
		}
		ids = append(ids, w.ID)
	}
	if err := a.deps.Propose(ctx, &fsm.DecommissionWorkers{IDs: ids, At: now()}, nil); err != nil {
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("workers drained by operator", "workers", ids)
	out := &clusterpb.DrainWorkersReply{}
	s = a.deps.State()
	for _, id := range ids {
		d := &clusterpb.DrainedWorker{Id: id}
		for e := range s.ExecutorsOn(id) {
			d.Executors++
			work := e.Loss.String() + " of " + e.AppID
			if e.Protected() && !slices.Contains(d.ProtectedWork, work) {
				d.ProtectedWork = append(d.ProtectedWork, work)
			}
		}
		for range s.DriversOn(id) {
			d.Drivers++
		}
		for range s.DriversFencedFor(id) {
			d.Drivers++
		}
		if w, ok := s.Worker(id); ok {
			d.ShuffleApps = int32(len(s.ShuffleUsers(w)))
		}
		out.Workers = append(out.Workers, d)
	}
	return out, nil
}

// EvictWorkers implements clusterpb.AdminServer.
func (a *Server) EvictWorkers(ctx context.Context, r *clusterpb.EvictWorkersRequest) (*clusterpb.EvictWorkersReply,
	error) {
	s, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	for _, id := range r.GetIds() {
		// A worker may have stopped, and been dropped, during a long drain.
		events := s.History().Events(history.EventFilter{Objects: []string{id}, Limit: 1})
		if _, ok := s.Worker(id); !ok && len(events) == 0 {
			return nil, status.Errorf(codes.NotFound, "worker %s not found", id)
		}
	}
	var done fsm.WorkersEvicted
	if err := a.deps.Propose(ctx, &fsm.EvictWorkers{IDs: r.GetIds(), At: now()}, &done); err != nil {
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("workers evicted by operator", "workers", r.GetIds(), "executors", done.Executors,
		"drivers", done.Drivers)
	return &clusterpb.EvictWorkersReply{Executors: int32(done.Executors), Drivers: int32(done.Drivers)}, nil
}

// FindWorker returns the worker with an ID or a hostname. The error is a gRPC status.
func (a *Server) FindWorker(ctx context.Context, name string) (*fsm.Worker, error) {
	s, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	w, err := workername.Find(ctx, s, name)
	if err != nil {
		return nil, workername.Status(err)
	}
	return w, nil
}

// UndrainWorker implements clusterpb.AdminServer. A drained worker that is dead comes back
// undrained.
func (a *Server) UndrainWorker(ctx context.Context, r *clusterpb.UndrainWorkerRequest) (*clusterpb.UndrainWorkerReply,
	error) {
	w, err := a.FindWorker(ctx, r.GetId())
	if err != nil {
		return nil, err
	}
	err = a.deps.Propose(ctx, &fsm.RecommissionWorker{ID: w.ID, At: now()}, nil)
	switch {
	case fsm.RefusalCode(err) == fsm.CodeInvalid:
		return nil, status.Error(codes.FailedPrecondition, requests.RefusalText(err))
	case err != nil:
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("worker undrained by operator", "worker", w.ID)
	return &clusterpb.UndrainWorkerReply{}, nil
}
