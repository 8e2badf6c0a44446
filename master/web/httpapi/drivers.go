package httpapi

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addDrivers() {
	register(a, route{pattern: "GET /v1/drivers", id: "listDrivers", rpc: "Admin/ListDrivers",
		summary: "List cluster-mode drivers"}, a.listDrivers)
	register(a, route{pattern: "POST /v1/drivers", id: "submitDriver", rpc: "Admin/SubmitDriver",
		status: http.StatusCreated, summary: "Submit an application in cluster mode"}, a.submitDriver)
	register(a, route{pattern: "GET /v1/drivers/{id}", id: "getDriver", rpc: "Admin/ShowDriver",
		summary: "Get a driver"}, a.getDriver)
	register(a, route{pattern: "POST /v1/drivers/{id}/kill", id: "killDriver", rpc: "Admin/KillDriver", kills: true,
		summary: "Kill a driver"}, a.killDriver)
}

type driverPage struct {
	view.DriverList
	Page
}

func (a *api) listDrivers(ctx context.Context, in *workListing) (*driverPage, error) {
	filter, err := in.filter(view.DriverStates)
	if err != nil {
		return nil, err
	}
	r, err := a.Views(ctx, in.stale())
	if err != nil {
		return nil, err
	}
	out := &driverPage{DriverList: view.DriverList{Index: r.Index()}}
	work := workList[*fsm.Driver, view.Driver]{name: "drivers", records: r.Drivers(),
		at:    func(e *fsm.Driver) position { return position{view.Time(e.Submitted), e.ID} },
		ended: func(e *fsm.Driver) bool { return e.Ended != 0 },
		entry: func(e *fsm.Driver) (view.Driver, bool) { return r.SelectDriver(e, filter) },
	}
	out.Drivers, out.NotListed, out.Page, err = work.page(in.Listing, filter)
	return out, err
}

func (a *api) getDriver(ctx context.Context, in *getInput) (*view.DriverDetail, error) {
	reply, err := a.Admin.ShowDriver(ctx, &clusterpb.ShowDriverRequest{Id: in.ID, Stale: in.stale()})
	return view.DriverDetailOf(reply), err
}

func (a *api) killDriver(ctx context.Context, in *ByID) (*view.Results, error) {
	reply, err := replay.Do(ctx, a.Admin.KillDriver, &clusterpb.KillDriverRequest{Id: in.ID})
	return view.ResultsOf(view.DriverKilled(in.ID, reply)), err
}

type submission struct {
	AppResource    string            `json:"appResource" minLength:"1" doc:"URL of the jar, Python or R file."`
	MainClass      string            `json:"mainClass,omitempty" doc:"Required for a jar."`
	Args           []string          `json:"args,omitempty" doc:"Arguments of the application."`
	Properties     map[string]string `json:"properties,omitempty" doc:"Spark properties."`
	Environment    map[string]string `json:"environment,omitempty" doc:"Environment variables of the driver."`
	SparkVersion   string            `json:"sparkVersion,omitempty" pattern:"^\\d+\\.\\d+" doc:"Such as 3.5 or 3.5.9."`
	IdempotencyKey string            `json:"idempotencyKey,omitempty" doc:"Requests with one key create one driver."`
}

// request returns the submission without its idempotency key.
func (s submission) request() *clusterpb.SubmitDriverRequest {
	return &clusterpb.SubmitDriverRequest{AppResource: s.AppResource, MainClass: s.MainClass, Args: s.Args,
		Properties: s.Properties, Environment: s.Environment, SparkVersion: s.SparkVersion}
}

type submitInput struct {
	Key  string `header:"Idempotency-Key" doc:"The default of idempotencyKey."`
	Body submission
}

func (a *api) submitDriver(ctx context.Context, in *submitInput) (*view.Submitted, error) {
	request := in.Body.request()
	request.IdempotencyKey = cmp.Or(in.Body.IdempotencyKey, in.Key, "http-"+rand.Text())
	if err := driverspec.Complete(request); err != nil {
		return nil, newError(http.StatusBadRequest, "mainClass: "+err.Error())
	}
	reply, err := a.Admin.SubmitDriver(ctx, request)
	if err != nil {
		failure := errorOf(err)
		if failure.Status == http.StatusServiceUnavailable {
			failure.Message += fmt.Sprintf("; the driver may have been submitted: retry with idempotencyKey %q",
				request.GetIdempotencyKey())
		}
		return nil, failure
	}
	return &view.Submitted{Driver: reply.GetDriverId(), Key: request.GetIdempotencyKey()}, nil
}
