package httpapi

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addApps() {
	register(a, route{pattern: "GET /v1/apps", id: "listApps", rpc: "Admin/ListApps",
		summary: "List applications"}, a.listApps)
	register(a, route{pattern: "GET /v1/apps/{id}", id: "getApp", rpc: "Admin/ShowApp",
		summary: "Get an application with its executors and pending reasons"}, a.getApp)
	register(a, route{pattern: "GET /v1/apps/{id}/executors", id: "listAppExecutors", rpc: "Admin/ShowApp",
		summary: "List the executors of an application"}, a.listExecutors)
	register(a, route{pattern: "POST /v1/apps/{id}/kill", id: "killApp", rpc: "Admin/KillApp", kills: true,
		summary: "Kill an application"}, a.killApp)
}

type appPage struct {
	view.AppList
	Page
}

func (a *api) listApps(ctx context.Context, in *workListing) (*appPage, error) {
	filter, err := in.filter(view.AppStates)
	if err != nil {
		return nil, err
	}
	r, err := a.Views(ctx, in.stale())
	if err != nil {
		return nil, err
	}
	out := &appPage{AppList: view.AppList{Index: r.Index()}}
	work := workList[*fsm.App, view.App]{name: "apps", records: r.Apps(),
		at:    func(e *fsm.App) position { return position{view.Time(e.Submitted), e.ID} },
		ended: func(e *fsm.App) bool { return e.Ended != 0 },
		entry: func(e *fsm.App) (view.App, bool) { return r.SelectApp(e, filter) },
	}
	out.Apps, out.NotListed, out.Page, err = work.page(in.Listing, filter)
	return out, err
}

func (a *api) getApp(ctx context.Context, in *getInput) (*view.AppDetail, error) {
	reply, err := a.Admin.ShowApp(ctx, &clusterpb.ShowAppRequest{Id: in.ID, Stale: in.stale()})
	return view.AppDetailOf(reply), err
}

type executorsInput struct {
	ByID
	Read
	All bool `query:"all" doc:"Include removed executors."`
}

func (a *api) listExecutors(ctx context.Context, in *executorsInput) (*view.ExecutorList, error) {
	app, err := a.getApp(ctx, &getInput{in.ByID, in.Read})
	return app.ExecutorList(in.All), err
}

func (a *api) killApp(ctx context.Context, in *ByID) (*view.Results, error) {
	_, err := replay.Do(ctx, a.Admin.KillApp, &clusterpb.KillAppRequest{Id: in.ID})
	return view.ResultsOf(view.AppKilled(in.ID)), err
}
