package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addWorkers() {
	register(a, route{pattern: "GET /v1/workers", id: "listWorkers", rpc: "Admin/ListWorkers",
		summary: "List workers"}, a.listWorkers)
	register(a, route{pattern: "GET /v1/workers/{id}", id: "getWorker", rpc: "Admin/ListWorkers",
		summary: "Get a worker"}, a.getWorker)
	register(a, route{pattern: "POST /v1/workers/{id}/drain", id: "drainWorker", rpc: "Admin/DrainWorkers",
		summary: "Drain a worker, given by ID or hostname"}, a.drainWorker)
	register(a, route{pattern: "POST /v1/workers/{id}/evict", id: "evictWorker", rpc: "Admin/EvictWorkers",
		summary: "Kill what still runs on a drained worker"}, a.evictWorker)
	register(a, route{pattern: "POST /v1/workers/{id}/undrain", id: "undrainWorker", rpc: "Admin/UndrainWorker",
		summary: "Return a drained worker to service"}, a.undrainWorker)
}

type workerPage struct {
	view.WorkerList
	Page
}

func (a *api) listWorkers(ctx context.Context, in *Listing) (*workerPage, error) {
	filter, err := (&workListing{Listing: *in}).filter(view.WorkerStates)
	if err != nil {
		return nil, err
	}
	r, err := a.Views(ctx, in.stale())
	if err != nil {
		return nil, err
	}
	out := &workerPage{WorkerList: view.WorkerList{Index: r.Index()}}
	workers := workList[*fsm.Worker, view.Worker]{name: "workers", records: r.Workers(),
		at:    func(w *fsm.Worker) position { return position{id: w.ID} },
		ended: func(*fsm.Worker) bool { return false }, // DEAD workers are always listed
		entry: func(w *fsm.Worker) (view.Worker, bool) { return r.SelectWorker(w, filter) },
	}
	out.Workers, _, out.Page, err = workers.page(*in, filter)
	return out, err
}

type workerDetail struct {
	Index uint64 `json:"index"`
	view.Worker
}

func (a *api) getWorker(ctx context.Context, in *getInput) (*workerDetail, error) {
	r, err := a.Views(ctx, in.stale())
	if err != nil {
		return nil, err
	}
	w, ok := r.FindWorker(in.ID)
	if !ok {
		return nil, newError(http.StatusNotFound, fmt.Sprintf("worker %s not found", in.ID))
	}
	return &workerDetail{r.Index(), view.WorkerOf(r.Worker(w))}, nil
}

func (a *api) drainWorker(ctx context.Context, in *ByID) (*view.Results, error) {
	reply, err := replay.Do(ctx, a.Admin.DrainWorkers, &clusterpb.DrainWorkersRequest{Ids: []string{in.ID}})
	return view.WorkersDrained(reply.GetWorkers()), err
}

func (a *api) evictWorker(ctx context.Context, in *ByID) (*view.Results, error) {
	worker, err := a.FindWorker(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	if worker.State == fsm.WorkerAlive {
		return nil, newError(http.StatusConflict, fmt.Sprintf("worker %s is not drained: drain it first", in.ID))
	}
	reply, err := replay.Do(ctx, a.Admin.EvictWorkers, &clusterpb.EvictWorkersRequest{Ids: []string{worker.ID}})
	return view.ResultsOf(view.WorkerEvicted(worker.ID, reply)), err
}

func (a *api) undrainWorker(ctx context.Context, in *ByID) (*view.Results, error) {
	_, err := replay.Do(ctx, a.Admin.UndrainWorker, &clusterpb.UndrainWorkerRequest{Id: in.ID})
	return view.ResultsOf(view.WorkerUndrained(in.ID)), err
}
