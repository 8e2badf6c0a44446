package admin

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/master/workers/workername"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// ConfirmWorkerDown implements clusterpb.AdminServer.
func (a *Server) ConfirmWorkerDown(ctx context.Context, r *clusterpb.ConfirmWorkerDownRequest) (
	*clusterpb.ConfirmWorkerDownReply, error,
) {
	s, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	id := r.GetId()
	if !s.FencesDrivers(id) { // a worker whose address was taken is no longer listed
		w, err := workername.Find(ctx, s, id)
		if err != nil {
			return nil, workername.Status(err)
		}
		id = w.ID
	}
	if w, ok := s.Worker(id); ok && health.Responds(w) {
		return nil, status.Errorf(codes.FailedPrecondition, "worker %s is not down: it is %s", id,
			w.Health().SuspectReason)
	}
	err = a.deps.Propose(ctx, &fsm.ConfirmDown{ID: id, Reason: "an operator has confirmed that the worker is down",
		At: now(), Retained: a.deps.Settings.RetainedDrivers}, nil)
	switch {
	case fsm.RefusalCode(err) == fsm.CodeInvalid:
		return nil, status.Errorf(codes.FailedPrecondition,
			"worker %s is not down: it is neither suspect nor DEAD; to empty it, use clusterctl worker drain", id)
	case err != nil:
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("worker confirmed as down by operator", "worker", id)
	return &clusterpb.ConfirmWorkerDownReply{}, nil
}
