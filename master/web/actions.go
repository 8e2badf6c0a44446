package web

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Operator executes the requests of the web UI's forms, on any master.
type Operator interface {
	// DecommissionHosts drains all workers on the hosts and returns how many there are.
	DecommissionHosts(ctx context.Context, hosts []string) (int, error)
	// KillApp and KillDriver end an application or a driver. An id that has ended is no error; for
	// an unknown one the error is a status with the code NotFound.
	KillApp(ctx context.Context, id string) error
	KillDriver(ctx context.Context, id string) error
	// DrainWorker and UndrainWorker are clusterctl worker drain and undrain.
	DrainWorker(ctx context.Context, id string) error
	UndrainWorker(ctx context.Context, id string) error
	// TransferLeadership makes another master the leader, any one if id is empty.
	TransferLeadership(ctx context.Context, id string) error
}

// Who may POST /workers/kill/ (spark.master.ui.decommission.allow.mode). Any other value allows no
// client.
const (
	AllowLocal = "LOCAL" // requests from this machine
	AllowAll   = "ALLOW"
)

// Actions are the settings of the web UI's forms.
type Actions struct {
	Operator     Operator
	Queues       QueueOperator    // nil: work cannot be held, resumed or moved
	Schedules    ScheduleOperator // nil: schedules cannot be run or paused
	KillEnabled  bool             // spark.ui.killEnabled: of /app/kill/ and /driver/kill/
	Decommission bool             // spark.decommission.enabled: of /workers/kill/
	Allow        string           // AllowLocal, AllowAll

	// WithKey returns a context in which a request takes effect once for an idempotency key. It may be nil.
	WithKey func(ctx context.Context, key string) context.Context

	// applied returns when this master's pages have what was done by any master.
	applied func(context.Context) error
}

// maxApplied bounds how long the answer to a form waits for that. Its client would only see the
// change a moment later.
const maxApplied = 2 * time.Second

func (a Actions) awaitApplied(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxApplied)
	defer cancel()
	_ = a.applied(ctx)
}

// add serves POST /app/kill/, /driver/kill/ and /workers/kill/ as MasterWebUI does, with the codes
// of Spark 3.5.9 and 4.1.4 as they were captured. Since 4.1.4 Spark requires a token from its own
// pages. Here requests that a browser sends from pages of other sites are refused (package
// httpserver), and prefetches too, so that scripts need no token.
func (a Actions) add(mux *http.ServeMux) {
	a.handle(mux, "/app/kill", a.KillEnabled, a.kill(a.Operator.KillApp, "appId"))
	a.handle(mux, "/driver/kill", a.KillEnabled, a.kill(a.Operator.KillDriver, "driverId"))
	a.handle(mux, "/app/hold", a.Queues != nil, a.changeWork(a.hold))
	a.handle(mux, "/app/resume", a.Queues != nil, a.changeWork(a.resume))
	a.handle(mux, "/app/move", a.Queues != nil, a.changeWork(a.move))
	a.handle(mux, "/schedule/run", a.Schedules != nil, a.changeWork(a.runSchedule))
	a.handle(mux, "/schedule/pause", a.Schedules != nil, a.changeWork(a.pauseSchedule(false)))
	a.handle(mux, "/schedule/resume", a.Schedules != nil, a.changeWork(a.pauseSchedule(true)))
	a.handle(mux, "/workers/kill", a.Decommission, http.HandlerFunc(a.decommission))
	a.handle(mux, "/worker/drain", true, a.operate(a.Operator.DrainWorker, "id", "../?id="))
	a.handle(mux, "/worker/undrain", true, a.operate(a.Operator.UndrainWorker, "id", "../?id="))
	a.handle(mux, "/masters/transfer-leadership", true, a.operate(a.Operator.TransferLeadership, "to", "../"))
}

// MayOperate reports whether a client may drain workers and transfer the leadership by the forms of
// the web UI: the same clients that may decommission hosts. One that comes through a proxy is not
// local, wherever the proxy runs. Users who have logged in may do what their role permits, from
// anywhere.
func (a Actions) MayOperate(r *http.Request) bool {
	if c := access.CallerOf(r.Context()); c != nil && !c.Unrestricted {
		return a.Operator != nil && c.Operates()
	}
	proxied := r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != ""
	return a.Operator != nil && (a.Allow == AllowAll || a.Allow == AllowLocal && !proxied && isLocal(r.RemoteAddr))
}

const onlyLocal = "Permission denied: this action is allowed only from this master's host " +
	"(spark.master.ui.decommission.allow.mode). Use clusterctl from other hosts."

// operate serves a form of Firesteel's own. Its field names what to do it with; the answer leads to
// a page, whose address ends with the field if it ends with "=".
func (a Actions) operate(do func(ctx context.Context, id string) error, field, page string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !a.MayOperate(r) {
			http.Error(w, onlyLocal, http.StatusForbidden)
			return
		}
		id := r.Form.Get(field)
		if err := do(r.Context(), id); err != nil {
			failed(w, err)
			return
		}
		a.awaitApplied(r.Context())
		if strings.HasSuffix(page, "=") {
			goTo(w, http.StatusSeeOther, page+url.QueryEscape(id))
			return
		}
		goTo(w, http.StatusSeeOther, page)
	})
}

// goTo redirects to an address relative to that of the request, so that the prefix of a proxy in
// front stays.
func goTo(w http.ResponseWriter, code int, address string) {
	w.Header().Set("Cache-Control", "no-cache, no-store, must-revalidate")
	w.Header().Set("Location", address)
	w.WriteHeader(code)
}

func (a Actions) handle(mux *http.ServeMux, path string, enabled bool, h http.Handler) {
	if !enabled {
		h = http.HandlerFunc(notAllowed)
	}
	h = refusePrefetch(WithOrigin(history.ViaWeb, a.parseForm(h)))
	mux.Handle("POST "+path+"/", h)
	mux.HandleFunc(path+"/", notAllowed)
	mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) { // as Jetty does
		if !enabled {
			notAllowed(w, r)
			return
		}
		address := path[strings.LastIndexByte(path, '/')+1:] + "/"
		if r.URL.RawQuery != "" {
			address += "?" + r.URL.RawQuery
		}
		goTo(w, http.StatusFound, address)
	})
}

// KeyField is the field of a form that has its idempotency key. Each load of a page has another key, so a double
// click or a repeated request takes effect once.
const KeyField = "once"

func (a Actions) parseForm(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseForm(); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if key := r.Form.Get(KeyField); key != "" && a.WithKey != nil {
			r = r.WithContext(a.WithKey(r.Context(), key))
		}
		next.ServeHTTP(w, r)
	})
}

func notAllowed(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, http.StatusText(http.StatusMethodNotAllowed), http.StatusMethodNotAllowed)
}

// refusePrefetch refuses requests that a browser sends before the user asks for them, and bounds
// the body.
func refusePrefetch(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, header := range []string{"Purpose", "Sec-Purpose", "X-Moz"} {
			if r.Header.Get(header) != "" {
				http.Error(w, "prefetch requests are not allowed for this action", http.StatusForbidden)
				return
			}
		}
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		next.ServeHTTP(w, r)
	})
}

var httpCodes = map[codes.Code]int{
	codes.InvalidArgument: http.StatusBadRequest, codes.PermissionDenied: http.StatusForbidden,
	codes.NotFound: http.StatusNotFound, codes.FailedPrecondition: http.StatusConflict,
}

// failed answers a form that could not be carried out.
func failed(w http.ResponseWriter, err error) {
	code, known := httpCodes[status.Code(err)]
	switch {
	case errors.Is(err, access.ErrNotYours):
		code = http.StatusForbidden
	case !known:
		code = http.StatusServiceUnavailable
	}
	http.Error(w, status.Convert(err).Message(), code)
}

// maxForm is the largest body of a form, in bytes.
const maxForm = 1 << 20

// kill is MasterPage.handleKillRequest: without terminate=true and an id nothing is done, and the
// answer is the same: the overview, or what the form was on if it has back=page.
func (a Actions) kill(end func(ctx context.Context, id string) error, parameter string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id := r.Form.Get("id"); id != "" && r.Form.Get("terminate") == "true" {
			// Scripts written for Spark get its redirect for an unknown id, too.
			err := end(r.Context(), id)
			if err != nil && (status.Code(err) != codes.NotFound || r.Form.Get("back") != "") {
				failed(w, err)
				return
			}
			a.awaitApplied(r.Context())
		}
		switch r.Form.Get("back") {
		case "":
			goTo(w, http.StatusFound, "../../")
		case "page":
			goTo(w, http.StatusSeeOther, "../?"+parameter+"="+url.QueryEscape(r.Form.Get("id")))
		default:
			goTo(w, http.StatusSeeOther, returnPage(r.Form))
		}
	})
}

func (a Actions) decommission(w http.ResponseWriter, r *http.Request) {
	c := access.CallerOf(r.Context())
	operates := c != nil && !c.Unrestricted && c.Operates()
	if a.Allow != AllowAll && !(a.Allow == AllowLocal && (operates || isLocal(r.RemoteAddr))) {
		notAllowed(w, r)
		return
	}
	n, err := 0, error(nil)
	if hosts := r.Form["host"]; len(hosts) > 0 {
		n, err = a.Operator.DecommissionHosts(r.Context(), hosts)
	}
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case n == 0:
		http.Error(w, http.StatusText(http.StatusNotFound), http.StatusNotFound)
	}
}

// isLocal is MasterWebUI.isLocal: a loopback address, or one of this machine's own.
func isLocal(remote string) bool {
	peer, err := netip.ParseAddrPort(remote)
	if err != nil {
		return false
	}
	ip := peer.Addr().Unmap().WithZone("")
	if ip.IsLoopback() || ip.IsUnspecified() {
		return true
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, a := range own {
		if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip.AsSlice()) {
			return true
		}
	}
	return false
}
