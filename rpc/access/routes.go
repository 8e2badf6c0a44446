package access

import (
	"context"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
)

// Routes has the rules of an HTTP port by the patterns of http.ServeMux.
type Routes struct {
	mux      *http.ServeMux
	patterns *[]string // a pointer, so that Routes stays comparable
	// filtered: a credential that is not ours is checked by the port's own filter, see
	// spark.master.rest.filters.
	filtered bool
	// tokensOnly: sessions are refused.
	tokensOnly bool
	// hasLogin: browsers log in here, and send sessions in forms and passes.
	hasLogin bool
}

type routeRule struct{ rule }

func (routeRule) ServeHTTP(http.ResponseWriter, *http.Request) {}

func newRoutes(rules map[string]rule) *Routes {
	r := &Routes{mux: http.NewServeMux(), patterns: new(slices.Sorted(maps.Keys(rules)))}
	for pattern, rule := range rules {
		r.mux.Handle(pattern, routeRule{rule})
	}
	return r
}

// Patterns returns the patterns that have a rule, in order.
func (r *Routes) Patterns() []string { return slices.Clone(*r.patterns) }

// find returns the rule for a request and the pattern that it stands under. A request that is in no
// pattern is refused to all but administrators. Where a path has encoded slashes, some handlers take
// them for slashes and others do not, so the stricter rule of both readings counts.
func (r *Routes) find(req *http.Request) (rule, string) {
	if slices.ContainsFunc(strings.Split(req.URL.Path, "/"), func(s string) bool { return s == "." || s == ".." }) {
		return administrators, "" // the patterns resolve such segments, and Spark's REST protocol does not
	}
	found, pattern := r.match(req)
	if req.URL.RawPath == "" {
		return found, pattern
	}
	plain := *req.URL
	plain.RawPath = ""
	decoded, other := r.match(&http.Request{Method: req.Method, Host: req.Host, URL: &plain})
	if found.public || !decoded.public && decoded.least > found.least {
		return decoded, other
	}
	return found, pattern
}

func (r *Routes) match(req *http.Request) (rule, string) {
	h, pattern := r.mux.Handler(req)
	found, ok := h.(routeRule)
	if !ok && pattern != "" { // the mux would redirect to the path with a slash at its end
		slashed := *req.URL
		slashed.Path, slashed.RawPath = path.Clean("/"+slashed.Path)+"/", ""
		h, pattern = r.mux.Handler(&http.Request{Method: req.Method, Host: req.Host, URL: &slashed})
		found, ok = h.(routeRule)
	}
	if !ok {
		return administrators, pattern
	}
	return found.rule, pattern
}

// MasterPages returns the rules of a master's web UI port, 8080.
func MasterPages() *Routes {
	r := newRoutes(masterPages)
	r.hasLogin = true
	return r
}

var masterPages = map[string]rule{
	"GET /healthz": public,
	"GET /readyz":  public,
	"GET /static/": public,
	// The job of clusterctl doctor, which workers fetch without a token. It is the same in all clusters.
	"GET /v1/canary.jar": public,
	// The login, with its forms and the way back from a provider of identities.
	"GET /login/":   public,
	"POST /login/":  public,
	"GET /logout/":  public,
	"POST /logout/": public,
	// A Spark UI loads its scripts and styles without a credential. Package master/web/proxy applies the rule of
	// /proxy/ to everything else.
	"GET /t/":     public,
	"OPTIONS /t/": public,

	"GET /": viewers, // all pages and documents that are not named here

	// One application or driver: see CheckSee.
	"GET /app/{$}":         readers,
	"GET /driver/{$}":      readers,
	"GET /live/app/{$}":    readers,
	"GET /live/driver/{$}": readers,

	"GET /schedule/{$}":      readers,
	"GET /live/schedule/{$}": readers,

	// The caller's own work, and the confirmation of an action on it.
	"GET /me/{$}":           readers,
	"GET /live/me/{$}":      readers,
	"GET /confirm/{$}":      readers,
	"GET /live/confirm/{$}": readers,

	// Logs and the Spark UI: see CheckRead.
	"GET /log/":     readers,
	"GET /logPage/": readers,
	"GET /proxy/":   readers,

	// The operations of the HTTP API also check the rule of their gRPC method, see CheckCall.
	"GET /v1/apps":         readers,
	"GET /v1/apps/":        readers,
	"GET /v1/drivers":      readers,
	"GET /v1/drivers/":     readers,
	"GET /v1/schedules":    readers,
	"GET /v1/schedules/":   readers,
	"GET /v1/openapi.json": readers,
	"POST /v1/":            submitters,
	"PUT /v1/":             submitters,
	"PATCH /v1/":           submitters,
	"DELETE /v1/":          submitters,
	"GET /v1/users":        operators,
	"GET /v1/users/":       operators,
	"GET /v1/secrets":      submitters,

	"GET /audit/":       operators,
	"GET /v1/audit":     operators,
	"GET /environment/": operators,
	"GET /users/":       operators,
	// /live/ has the changes of a page.
	"GET /live/audit/":       operators,
	"GET /live/environment/": operators,
	"GET /live/users/":       operators,

	// Submitters may end what is theirs: see CheckEnd.
	"POST /app/kill":                     submitters,
	"POST /app/kill/":                    submitters,
	"POST /driver/kill":                  submitters,
	"POST /driver/kill/":                 submitters,
	"POST /schedule/run":                 submitters,
	"POST /schedule/run/":                submitters,
	"POST /schedule/pause":               submitters,
	"POST /schedule/pause/":              submitters,
	"POST /schedule/resume":              submitters,
	"POST /schedule/resume/":             submitters,
	"POST /app/hold":                     submitters,
	"POST /app/hold/":                    submitters,
	"POST /app/resume":                   submitters,
	"POST /app/resume/":                  submitters,
	"POST /app/move":                     submitters,
	"POST /app/move/":                    submitters,
	"POST /workers/kill":                 operators,
	"POST /workers/kill/":                operators,
	"POST /worker/drain":                 operators,
	"POST /worker/drain/":                operators,
	"POST /worker/undrain":               operators,
	"POST /worker/undrain/":              operators,
	"POST /masters/transfer-leadership":  operators,
	"POST /masters/transfer-leadership/": operators,
}

// Submissions returns the rules of the REST submission port, 6066, and of HTTP on 7077. filtered is
// set if spark.master.rest.filters names a filter: a client that passes it may do what Spark's
// clients may.
func Submissions(filtered bool) *Routes {
	r := newRoutes(submissions)
	r.filtered, r.tokensOnly = filtered, true
	return r
}

var submissions = map[string]rule{
	// Workers find the masters here before they have a certificate.
	"GET /v1/cluster":                   public,
	"GET /v1/submissions/readyz":        public,
	"GET /v1/submissions/readyz/":       public,
	"GET /":                             viewers,
	"GET /v1/submissions/status/":       readers,
	"POST /v1/submissions/create":       submitters,
	"POST /v1/submissions/create/":      submitters,
	"POST /v1/submissions/kill/":        submitters, // see CheckEnd
	"POST /v1/submissions/killall":      operators,
	"POST /v1/submissions/killall/":     operators,
	"POST /v1/submissions/clear":        operators,
	"POST /v1/submissions/clear/":       operators,
	"OPTIONS /v1/submissions/{rest...}": viewers,
}

// WorkerPages returns the rules of a worker's port, 8081.
func WorkerPages() *Routes { return newRoutes(workerPages) }

var workerPages = map[string]rule{
	"GET /healthz": public,
	"GET /readyz":  public,
	"GET /static/": public,
	"GET /":        viewers,
	// See Remote.CheckRead.
	"GET /log/":     readers,
	"GET /logPage/": readers,
}

// MayOpen reports whether the caller of a context may open a page of a master's web UI, such as
// "/audit/".
func MayOpen(ctx context.Context, page string) bool {
	need, ok := masterPages["GET "+page]
	if !ok {
		need, ok = masterPages["GET "+page+"{$}"]
	}
	if !ok {
		need = masterPages["GET /"]
	}
	c := CallerOf(ctx)
	return c == nil || need.allows(c)
}
