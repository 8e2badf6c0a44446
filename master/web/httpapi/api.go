// Package httpapi serves the HTTP API below /v1/ and its OpenAPI document.
//
// An operation calls the same service method as clusterctl, under that method's role, and renders the
// reply with package view. The OpenAPI document is generated from the operations' Go types.
package httpapi

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Deps is what the API needs from a master.
type Deps struct {
	Admin  clusterpb.AdminServer
	Users  clusterpb.UsersServer
	Queues clusterpb.QueuesServer
	Pools  clusterpb.PoolsServer
	// Secrets stores the secrets of users and groups.
	Secrets   clusterpb.SecretsServer
	Schedules clusterpb.SchedulesServer
	// Views returns a reader of what the caller may see, or a gRPC status. With stale, it needs no leader.
	Views func(ctx context.Context, stale bool) (*view.Reader, error)
	// FindWorker returns the worker with an ID or a hostname, or a gRPC status.
	FindWorker func(ctx context.Context, name string) (*fsm.Worker, error)
	// PutUpload stores a file for the caller's drivers, or returns a gRPC status.
	PutUpload func(ctx context.Context, f *clusterpb.StoredFile, content io.Reader) (*clusterpb.StoredFile, error)
	// Actions restricts changes on a cluster without authentication, as it does in the web UI.
	Actions web.Actions
	// Status serves the status documents, see addStatus.
	Status http.Handler
}

// New returns the handler of all paths below /v1/. Wrap it, and whatever rejects requests before it,
// in JSONErrors.
func New(deps Deps) http.Handler {
	build := sync.OnceValue(func() http.Handler { return web.WithOrigin(history.ViaHTTP, newAPI(deps).mux) })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		build().ServeHTTP(w, r)
	})
}

type api struct {
	Deps
	mux    *http.ServeMux
	huma   huma.API
	bodies map[reflect.Type]bool // of requests; unlike responses, they reject unknown keys
}

func newAPI(deps Deps) *api {
	a := &api{Deps: deps, mux: http.NewServeMux(), bodies: map[reflect.Type]bool{}}
	a.huma = humago.New(a.mux, huma.Config{
		OpenAPI: newDocument(), Formats: formats(), DefaultFormat: "application/json",
		RejectUnknownQueryParameters: true,
	})
	a.addApps()
	a.addDrivers()
	a.addSchedules()
	a.addWebhooks()
	a.addUploads()
	a.addWorkers()
	a.addUsers(deps.Users)
	a.addSecrets()
	a.addQueues()
	a.addPools()
	a.addLogs()
	a.addExplanations()
	a.addStatus()
	a.addDocument()
	return a
}

// route describes an operation.
type route struct {
	pattern string // method and path, as for http.ServeMux
	id      string // operationId; generated clients use it, so it never changes
	summary string
	// rpc is the gRPC method, such as "Admin/KillApp", whose role the caller needs.
	rpc    string
	status int  // of a success; 0 means 200
	kills  bool // without authentication, spark.ui.killEnabled allows it
	// streams is set if the body is a file, which the operation reads itself and without a time limit.
	streams bool
}

// response is a JSON response.
type response[T any] struct{ Body T }

// requestTimeout bounds an operation, including the wait for a leader.
const requestTimeout = 10 * time.Second

// maxBody is the size of the largest request body, in bytes, as for Spark's REST API.
const maxBody = 8 << 20

// register adds an operation. In declares its parameters and body with huma's field tags. The error
// of call is a gRPC status or an *Error.
func register[In, Out any](a *api, r route, call func(context.Context, *In) (Out, error)) {
	op := r.operation()
	op.MaxBodyBytes = maxBody
	op.Middlewares = huma.Middlewares{func(ctx huma.Context, next func(huma.Context)) {
		request, w := humago.Unwrap(ctx)
		if err := a.authorize(request, r); err != nil {
			errorOf(err).write(w)
			return
		}
		if _, err := url.ParseQuery(request.URL.RawQuery); err != nil { // huma would ignore the parameter
			newError(http.StatusBadRequest, "invalid query: "+err.Error()).write(w)
			return
		}
		next(ctx)
	}}
	huma.Register(a.huma, op, func(ctx context.Context, in *In) (*response[Out], error) {
		if !r.streams {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, requestTimeout)
			defer cancel()
		}
		out, err := call(ctx, in)
		if err != nil {
			return nil, errorOf(err)
		}
		return &response[Out]{out}, nil
	})
	if op.Method != http.MethodGet && !r.streams { // a stream names a file by its content
		documentKey(a.huma.OpenAPI().Paths[op.Path], op.OperationID)
	}
	if r.streams { // afterwards, since huma would read a body that it knows of
		a.huma.OpenAPI().Paths[op.Path].Put.RequestBody = fileBody()
	}
	if body, ok := reflect.TypeFor[In]().FieldByName("Body"); ok {
		if a.bodies[body.Type] = true; body.Type.Kind() == reflect.Pointer { // an optional body
			a.bodies[body.Type.Elem()] = true
		}
	}
}

// authorize returns why the caller of a request may not use a route. Without authentication, the web UI
// port allows no more through the API than through its forms: it may be open to users who cannot reach
// the other ports.
func (a *api) authorize(request *http.Request, r route) error {
	if err := access.CheckCall(request.Context(), r.rpc); err != nil {
		return err
	}
	caller := access.CallerOf(request.Context())
	switch {
	case caller == nil || !caller.Unrestricted || request.Method == http.MethodGet || request.Method == http.MethodHead:
	case r.kills && !a.Actions.KillEnabled:
		return newError(http.StatusForbidden, "permission denied: spark.ui.killEnabled is false")
	case !r.kills && !a.Actions.MayOperate(request):
		return newError(http.StatusForbidden, "permission denied: without authentication, only clients on the "+
			"master's host can do this over HTTP; use clusterctl, or set spark.master.ui.decommission.allow.mode=ALLOW")
	}
	return nil
}
