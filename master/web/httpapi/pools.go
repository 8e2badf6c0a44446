package httpapi

import (
	"context"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addPools() {
	register(a, route{pattern: "GET /v1/pools", id: "listPools", rpc: "Pools/ListPools",
		summary: "List worker pools with their workers and worker hours"}, a.listPools)
	register(a, route{pattern: "GET /v1/pool-file", id: "exportPools", rpc: "Pools/ExportPools",
		summary: "Export the pool configuration"}, a.exportPools)
	register(a, route{pattern: "PUT /v1/pool-file", id: "applyPools", rpc: "Pools/ApplyPools",
		summary: "Replace the pool configuration"}, a.applyPools)
}

func (a *api) listPools(ctx context.Context, in *Read) (*view.PoolList, error) {
	reply, err := a.Pools.ListPools(ctx, &clusterpb.ListPoolsRequest{Stale: in.stale()})
	return view.PoolListOf(reply), err
}

func (a *api) exportPools(ctx context.Context, _ *struct{}) (*view.PoolFile, error) {
	reply, err := a.Pools.ExportPools(ctx, &clusterpb.ExportPoolsRequest{})
	return &view.PoolFile{File: reply.GetFile()}, err
}

type fileInput struct {
	DryRun  bool   `query:"dryRun" doc:"Check the file and report the differences, and change nothing."`
	RawBody []byte `contentType:"application/yaml"`
}

func (a *api) applyPools(ctx context.Context, in *fileInput) (*view.Results, error) {
	reply, err := replay.Do(ctx, a.Pools.ApplyPools, &clusterpb.ApplyPoolsRequest{File: in.RawBody, DryRun: in.DryRun})
	return view.PoolsApplied(reply, in.DryRun), err
}
