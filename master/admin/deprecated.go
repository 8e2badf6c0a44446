//lint:file-ignore SA1019 This file serves the deprecated RPCs and fields.

package admin

import (
	"context"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// DrainWorker implements clusterpb.AdminServer.
//
// Deprecated: Use [Server.DrainWorkers].
func (a *Server) DrainWorker(ctx context.Context, r *clusterpb.DrainWorkerRequest) (*clusterpb.DrainWorkerReply,
	error) {
	reply, err := a.DrainWorkers(ctx, &clusterpb.DrainWorkersRequest{Ids: []string{r.GetId()}})
	if err != nil {
		return nil, err
	}
	w := reply.GetWorkers()[0]
	return &clusterpb.DrainWorkerReply{Executors: w.GetExecutors(), Drivers: w.GetDrivers()}, nil
}
