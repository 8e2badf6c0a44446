package access

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/token"
)

// request returns the status of a request, and who its handler has seen.
func request(h func(http.Handler) http.Handler, method, path string, change func(*http.Request)) (int, *Caller) {
	var seen *Caller
	r := httptest.NewRequest(method, path, strings.NewReader(`{"sparkProperties": {}}`))
	if change != nil {
		change(r)
	}
	w := httptest.NewRecorder()
	h(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { seen = CallerOf(r.Context()) })).ServeHTTP(w, r)
	return w.Code, seen
}

func show(text string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+text) }
}

// Every row of the routes is open to the roles that it names, and to no other.
func TestRoutes(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	refused := 0
	g := c.guard(func(string) { refused++ })
	for _, port := range []struct {
		routes *Routes
		rules  map[string]rule
	}{{MasterPages(), masterPages}, {Submissions(false), submissions}, {WorkerPages(), workerPages}} {
		protect := func(h http.Handler) http.Handler { return g.HTTP(Port{Name: "web", Routes: port.routes}, h) }
		for pattern, rule := range port.rules {
			method, path, ok := strings.Cut(pattern, " ")
			if !ok {
				method, path = http.MethodPost, pattern
			}
			path = strings.NewReplacer("{rest...}", "x", "{$}", "").Replace(path)
			before := refused
			code, _ := request(protect, method, path, nil)
			if rule.public != (code == http.StatusOK) || !rule.public && (code != 401 || refused != before+1) {
				t.Errorf("%s by an unauthenticated client: %d, counted %d", pattern, code, refused-before)
			}
			for _, role := range people {
				code, seen := request(protect, method, path, show(c.tokens[role]))
				if may := rule.public || role >= rule.least; may != (code == 200) || !may && code != 403 {
					t.Errorf("%s by %s: %d", pattern, role, code)
				}
				if code == 200 && (seen == nil || seen.Role != role || seen.User != "a-"+role.String()) {
					t.Errorf("%s by %s: its handler sees %+v", pattern, role, seen)
				}
			}
		}
		if code, _ := request(protect, http.MethodPut, "/new/", show(c.tokens[fsm.RoleOperator])); code != 403 {
			t.Errorf("an operator on a route without a rule: %d", code)
		}
	}
}

// Rules hold for a path without its last slash, and for others that lead to the same page.
func TestRoutesHaveNoBackWay(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	protect := func(h http.Handler) http.Handler { return c.guard(nil).HTTP(Port{Routes: MasterPages()}, h) }
	for _, path := range []string{"/audit", "/audit/", "//audit/", "/x/../audit/", "/audit/x", "/live/audit/"} {
		if code, _ := request(protect, http.MethodGet, path, show(c.tokens[fsm.RoleViewer])); code != 403 {
			t.Errorf("a viewer reads %s: %d", path, code)
		}
	}
}

func TestOpenClusterIsUnrestricted(t *testing.T) {
	t.Parallel()
	protect := func(h http.Handler) http.Handler { return New(Deps{}).HTTP(Port{Routes: MasterPages()}, h) }
	code, seen := request(protect, http.MethodPost, "/workers/kill/", nil)
	if code != 200 || !seen.Unrestricted || seen.Role != fsm.RoleAdministrator ||
		CheckEnd(WithCaller(t.Context(), seen), "x") != nil {
		t.Errorf("%d, %+v", code, seen)
	}
}

// A token may come in all the ways that clients have.
func TestWaysToShowAToken(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	text := c.tokens[fsm.RoleSubmitter]
	session, err := c.Sign(Session{TokenID: c.ids[fsm.RoleSubmitter]}.Begin(time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	ownPage := func(r *http.Request) { r.Header.Set(SessionHeader, session) }
	body := `{"action": "CreateSubmissionRequest", "sparkProperties": {"` + TokenProperty + `": "` + text + `"}}`
	protect := func(h http.Handler) http.Handler { return c.guard(nil).HTTP(Port{Routes: Submissions(false)}, h) }
	for name, way := range map[string]struct {
		change func(*http.Request)
		want   int
	}{
		"header":                    {show(text), 200},
		"password":                  {func(r *http.Request) { r.SetBasicAuth("any", text) }, 200},
		"name of the client":        {func(r *http.Request) { r.Header.Set("User-Agent", text+" Java/17.0.1") }, 200},
		"another name":              {func(r *http.Request) { r.Header.Set("User-Agent", "Java/17.0.1") }, 401},
		"property":                  {func(r *http.Request) { r.Body = io.NopCloser(strings.NewReader(body)) }, 200},
		"session":                   {ownPage, 401},
		"wrong token":               {show(text[:len(text)-1] + "a"), 401},
		"nothing behind the scheme": {func(r *http.Request) { r.Header.Set("Authorization", "Bearer") }, 401},
	} {
		if strings.HasSuffix(text, "a") && name == "wrong token" {
			way.change = show(text[:len(text)-1] + "b")
		}
		if code, _ := request(protect, http.MethodPost, "/v1/submissions/create", way.change); code != way.want {
			t.Errorf("%s: %d, want %d", name, code, way.want)
		}
	}
	// The body of a submission can still be read.
	r := httptest.NewRequest(http.MethodPost, "/v1/submissions/create", strings.NewReader(body))
	protect(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if got, err := io.ReadAll(r.Body); string(got) != body || err != nil {
			t.Errorf("the handler reads %q, %v", got, err)
		}
	})).ServeHTTP(httptest.NewRecorder(), r)
}

// Where Spark's own filter protects REST, it decides about what is no token of ours.
func TestOtherFilterDecides(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	protect := func(h http.Handler) http.Handler { return c.guard(nil).HTTP(Port{Routes: Submissions(true)}, h) }
	filter := func(h http.Handler) http.Handler {
		return protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(http.StatusAccepted)
			h.ServeHTTP(w, r)
		}))
	}
	if code, seen := request(filter, http.MethodPost, createPath, show("a.b.c")); code != 202 || seen != nil {
		t.Errorf("a signed token: status %d, caller %v; want the filter's 202 and no caller", code, seen)
	}
	viewer := show(c.tokens[fsm.RoleViewer])
	if code, _ := request(protect, http.MethodPost, "/v1/submissions/create", viewer); code != 403 {
		t.Errorf("a viewer's token: %d", code)
	}
}

func TestSessions(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	sign := func(s Session) string { return c.session(t, s) }
	later := time.Now().Add(time.Hour).UnixMilli()
	byToken := sign(Session{TokenID: c.ids[fsm.RoleViewer], Expires: later})
	byName := sign(Session{User: "eve", Role: "operator", Expires: later})
	check := func(text string, want error) {
		t.Helper()
		if _, err := c.Identify(t.Context(), text); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	check(byToken, nil)
	check(byName, nil)
	check(sign(Session{User: "eve", Role: "operator", Expires: time.Now().UnixMilli() - 1}), ErrSession)
	check(sign(Session{User: "eve", Role: "master", Expires: later}), ErrSession)
	check(byName[:len(byName)-2], ErrSession)
	check(strings.Replace(byName, sessionPrefix, sessionPrefix+"x", 1), ErrSession)
	c.apply(t, &fsm.RevokeToken{ID: c.ids[fsm.RoleViewer], At: 1})
	check(byToken, fsm.ErrTokenRevoked)
	c.key = "another cluster"
	check(byName, ErrSession)
}

func TestWhoMayEndWhat(t *testing.T) {
	t.Parallel()
	mine := &fsm.Driver{SubmittedBy: &history.Origin{User: "ana", Checked: true}}
	claimed := &fsm.Driver{SubmittedBy: &history.Origin{User: "ana"}}
	ofTeam := &fsm.Driver{Owner: "ana"}
	for _, c := range []struct {
		who  *Caller
		what *fsm.Driver
		may  bool
	}{
		{nil, claimed, true}, {unrestricted(), claimed, true},
		{&Caller{Role: fsm.RoleSubmitter, User: "ana"}, mine, true},
		{&Caller{Role: fsm.RoleSubmitter, User: "ana"}, ofTeam, true},
		{&Caller{Role: fsm.RoleSubmitter, User: "ana"}, claimed, false},
		{&Caller{Role: fsm.RoleSubmitter, User: "ben"}, mine, false},
		{&Caller{Role: fsm.RoleSubmitter}, &fsm.Driver{}, false},
		{&Caller{Role: fsm.RoleViewer, User: "ana"}, mine, false},
		{&Caller{Role: fsm.RoleOperator, User: "ben"}, mine, true},
		{&Caller{Role: fsm.RoleWorker, User: "worker w"}, mine, false},
	} {
		ctx := t.Context()
		if c.who != nil {
			ctx = WithCaller(ctx, c.who)
		}
		if err := CheckEnd(ctx, OwnersOfDriver(c.what)...); (err == nil) != c.may ||
			err != nil && !errors.Is(err, ErrNotYours) {
			t.Errorf("%+v ends %+v: %v", c.who, c.what, err)
		}
	}
}

func TestACLs(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name           string
		acls           ACLs
		role           fsm.Role
		looks, endsAny bool
	}{
		{"off", ACLs{}, fsm.RoleViewer, true, false},
		{"on, and in no list", ACLs{Enabled: true}, fsm.RoleViewer, false, false},
		{"on, an operator", ACLs{Enabled: true}, fsm.RoleOperator, true, true},
		{"may look", ACLs{Enabled: true, View: Users{Names: []string{"a-viewer"}}}, fsm.RoleViewer, true, false},
		{"group may look", ACLs{Enabled: true, View: Users{Groups: []string{"staff"}}}, fsm.RoleViewer, true, false},
		{"everybody may look", ACLs{Enabled: true, View: Users{Names: []string{"*"}}}, fsm.RoleViewer, true, false},
		{"may end", ACLs{Enabled: true, Modify: Users{Names: []string{"a-submitter"}}}, fsm.RoleSubmitter, false, true},
		{"administers", ACLs{Enabled: true, Admin: Users{Groups: []string{"staff"}}}, fsm.RoleSubmitter, true, true},
	} {
		k := newCluster(t, c.acls)
		caller, err := k.Identify(t.Context(), k.tokens[c.role])
		if err != nil {
			t.Fatal(err)
		}
		if looks := viewers.allows(caller); looks != c.looks {
			t.Errorf("%s: looks at the pages: %v", c.name, looks)
		}
		if ends := CheckEnd(WithCaller(t.Context(), caller), "another") == nil; ends != c.endsAny {
			t.Errorf("%s: ends what belongs to others: %v", c.name, ends)
		}
	}
}

func TestDotSegmentsLeadToNoWeakerRule(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	protect := func(h http.Handler) http.Handler { return c.guard(nil).HTTP(Port{Routes: Submissions(false)}, h) }
	for _, up := range []string{"../", "%2e%2e/", "..%2f"} {
		path := "/v1/submissions/status/driver-1/" + up + up + "readyz"
		if code, _ := request(protect, http.MethodGet, path, func(*http.Request) {}); code != http.StatusUnauthorized {
			t.Errorf("%s without a token: %d", path, code)
		}
		path = "/v1/submissions/killall/" + up + "create"
		if code, _ := request(protect, http.MethodPost, path, show(c.tokens[fsm.RoleSubmitter])); code != 403 {
			t.Errorf("%s by a submitter: %d", path, code)
		}
	}
}

func TestStreamsEndWithTheirToken(t *testing.T) {
	for path, want := range map[string]bool{
		"/live/drivers/": true, "/v1/events?follow": true, "/v1/events": false, "/t/ticket/?follow": false,
	} {
		t.Run(path, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c, ended := newCluster(t, ACLs{}), !want
				stream := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
					if !delay.For(r.Context(), time.Minute) {
						t.Error("the stream of a valid token has ended")
					}
					c.apply(t, c.revocation(fsm.RoleViewer))
					ended = !delay.For(r.Context(), 2*time.Second)
				})
				r := httptest.NewRequest(http.MethodGet, path, nil)
				show(c.tokens[fsm.RoleViewer])(r)
				c.guard(nil).HTTP(Port{Routes: MasterPages()}, stream).ServeHTTP(httptest.NewRecorder(), r)
				if ended != want {
					t.Errorf("ended by the revocation: %t, want %t", ended, want)
				}
			})
		})
	}
}

func TestStreamEndsWhenItsUserIsDemoted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c, ended := newCluster(t, ACLs{}), false
		g, demotion := c.guard(nil), time.Now().Add(time.Second)
		identify := g.deps.Identify
		g.deps.Identify = func(ctx context.Context, credential string) (*Caller, error) {
			if time.Now().After(demotion) {
				credential = c.tokens[fsm.RoleViewer]
			}
			return identify(ctx, credential)
		}
		stream := func(_ http.ResponseWriter, r *http.Request) { ended = !delay.For(r.Context(), time.Minute) }
		r := httptest.NewRequest(http.MethodGet, "/live/audit/", nil)
		show(c.tokens[fsm.RoleOperator])(r)
		g.HTTP(Port{Routes: MasterPages()}, http.HandlerFunc(stream)).ServeHTTP(httptest.NewRecorder(), r)
		if !ended {
			t.Error("a viewer has kept the stream of an operator")
		}
	})
}

// checkStatuses sends requests such as "GET /" to a master's port, and compares their statuses.
func (c *cluster) checkStatuses(t *testing.T, routes *Routes, change func(*http.Request), statuses map[string]int) {
	t.Helper()
	protect := func(h http.Handler) http.Handler { return c.masterGuard().HTTP(Port{Routes: routes}, h) }
	for line, want := range statuses {
		method, path, _ := strings.Cut(line, " ")
		if got, seen := request(protect, method, path, change); got != want || (seen != nil) != (want == 200) {
			t.Errorf("%s: status %d, want %d; the handler has seen the caller %v", line, got, want, seen)
		}
	}
}

func TestOnlyChangesNeedALeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	submitter := show(c.tokens[fsm.RoleSubmitter])
	c.Barrier = withoutLeader
	c.checkStatuses(t, MasterPages(), submitter, map[string]int{
		"GET /": 200, "HEAD /": 200, "POST /logout/": 200, "POST /app/kill/": 503, "DELETE /v1/apps/a": 503})
	protect := func(h http.Handler) http.Handler { return c.masterGuard().HTTP(Port{Routes: MasterPages()}, h) }
	_, seen := request(protect, http.MethodPost, "/logout/", submitter)
	checkCaller(t, seen, "a-submitter (submitter)", "staff")
	if len(c.refusals) > 0 {
		t.Errorf("%d refusals are counted for a valid token", len(c.refusals))
	}
	c.checkStatuses(t, MasterPages(), show("malformed"), map[string]int{"POST /app/kill/": 401})
	c.lagBehind(t, c.revocation(fsm.RoleSubmitter))
	c.checkStatuses(t, MasterPages(), submitter, map[string]int{"POST /app/kill/": 401})
}

func TestSessionIsValidOnlyForTheWebUI(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	session := c.session(t, Session{TokenID: c.ids[fsm.RoleSubmitter]})
	header := func(r *http.Request) { r.Header.Set(SessionHeader, session) }
	field := func(name string) func(*http.Request) {
		return func(r *http.Request) {
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			r.Body = io.NopCloser(strings.NewReader(name + "=" + session + "&id=1"))
		}
	}
	cookie := func(r *http.Request) { r.AddCookie(&http.Cookie{Name: "firesteel_session", Value: session}) }
	c.checkStatuses(t, MasterPages(), cookie, map[string]int{"GET /": 401, "POST /app/kill/": 401})
	c.checkStatuses(t, MasterPages(), header, map[string]int{
		"GET /v1/apps": 200, "HEAD /": 200, "POST /v1/drivers": 401})
	c.checkStatuses(t, MasterPages(), field(SessionField), map[string]int{
		"POST /app/kill/": 200, "POST /v1/drivers": 401})
	c.checkStatuses(t, MasterPages(), field(OpenField), map[string]int{"POST /apps/": 200, "POST /audit/": 403})
	c.checkStatuses(t, Submissions(false), header, map[string]int{"GET /": 401})
	c.checkStatuses(t, Submissions(true), header, map[string]int{"GET /": 401})
	c.Barrier = withoutLeader
	c.checkStatuses(t, MasterPages(), header, map[string]int{"POST /app/kill/": 503})
	c.apply(t, c.revocation(fsm.RoleSubmitter))
	c.checkStatuses(t, MasterPages(), header, map[string]int{"GET /": 401, "GET /login/": 200, "POST /login/": 200})
}

func TestPagesForUsersWhoMayNotViewTheCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{Enabled: true})
	viewer := show(c.tokens[fsm.RoleViewer])
	c.checkStatuses(t, MasterPages(), viewer, map[string]int{
		"GET /": 403, "GET /json/": 403, "GET /live/": 403, "GET /app/other": 403, "GET /v1/apps%2Fa": 403,
		"GET /me": 200, "GET /app/": 200, "GET /driver/": 200, "GET /schedule/": 200, "GET /confirm/": 200,
		"GET /log/": 200, "GET /proxy/a": 200, "GET /v1/apps/a": 200, "GET /v1/drivers": 200, "GET /v1/schedules": 200})
	c.checkStatuses(t, WorkerPages(), viewer, map[string]int{"GET /": 403, "GET /log/": 200, "GET /logPage/": 200})
	c.checkStatuses(t, Submissions(false), viewer, map[string]int{"GET /": 403, "GET /v1/submissions/status/d": 200})
}

func TestAmbiguousPathHasTheStricterRule(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	c.checkStatuses(t, MasterPages(), nil, map[string]int{
		"GET /static/a%2Fb": 200, "GET /static%2Fa": 401, "GET /./login/": 401, "GET /login": 200})
	c.checkStatuses(t, MasterPages(), show(c.tokens[fsm.RoleViewer]), map[string]int{
		"GET /v1%2Faudit": 403, "GET /live%2Fusers/": 403, "GET /v1/apps/a%2Fb": 200})
	c.checkStatuses(t, Submissions(false), show(c.tokens[fsm.RoleSubmitter]), map[string]int{
		"POST /v1/submissions%2Fcreate": 403})
	nested := newRoutes(map[string]rule{"GET /": public, "GET /a/b": masters})
	c.checkStatuses(t, nested, nil, map[string]int{"GET /a%2Fb": 401})
}

func TestPrecedenceOfCredentials(t *testing.T) {
	t.Parallel()
	first, _ := newToken(t, token.Spec{})
	second, _ := newToken(t, token.Spec{})
	for name, x := range map[string]struct {
		authorization, agent string
		filtered             bool
		want                 string
	}{
		"header before agent":       {authorization: "Bearer  " + first, agent: second, want: first},
		"agent before session":      {agent: second, filtered: true, want: second},
		"header of a reverse proxy": {authorization: "Bearer a.b.c", want: "session"},
		"header for Spark's filter": {authorization: "Bearer a.b.c", agent: second, filtered: true, want: "a.b.c"},
	} {
		r := &http.Request{Header: http.Header{
			"Authorization": {x.authorization}, "User-Agent": {x.agent}, SessionHeader: {"session"}}}
		if got := credentialOf(r, x.filtered); got != x.want {
			t.Errorf("%s: credential = %q, want %q", name, got, x.want)
		}
	}
}

func TestTokenInASubmission(t *testing.T) {
	t.Parallel()
	const body = `{"sparkProperties": {"spark.cores.max": 1, "` + TokenProperty + `": "secret"}}`
	for name, x := range map[string]struct{ method, path, body, want string }{
		"trailing slash":  {path: createPath + "/", body: body, want: "secret"},
		"byte order mark": {body: "\ufeff" + body + "\r\n", want: "secret"},
		"another method":  {method: http.MethodPut, body: body},
		"another path":    {path: "/v1/submissions/killall", body: body},
		"truncated":       {body: body[:len(body)-1]},
		"wrong type":      {body: body[:len(body)-1] + `, "sparkProperties": 1}`},
		"too large":       {body: strings.Repeat(" ", maxSubmission) + body},
	} {
		method, path := cmp.Or(x.method, http.MethodPost), cmp.Or(x.path, createPath)
		r := httptest.NewRequest(method, path, strings.NewReader(x.body))
		if got := tokenInBody(r); got != x.want {
			t.Errorf("%s: token = %q, want %q", name, got, x.want)
		}
		if rest, err := io.ReadAll(r.Body); string(rest) != x.body || err != nil {
			t.Errorf("%s: the handler reads %d of %d bytes: %v", name, len(rest), len(x.body), err)
		}
	}
	interrupted := io.MultiReader(strings.NewReader(body), iotest.ErrReader(io.ErrUnexpectedEOF))
	for _, unreadable := range []io.ReadCloser{nil, io.NopCloser(interrupted)} {
		r := httptest.NewRequest(http.MethodPost, createPath, nil)
		r.Body = unreadable
		if got := tokenInBody(r); got != "" {
			t.Errorf("token = %q in an unreadable body", got)
		}
	}
}

func TestRefusalIsExplainedAndLoggedWithoutTheToken(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	c.apply(t, c.revocation(fsm.RoleOperator))
	for role, want := range map[fsm.Role]string{
		fsm.RoleNone: "not logged in", fsm.RoleOperator: "revoked", fsm.RoleViewer: "needs the role operator",
	} {
		var logged strings.Builder
		g := New(Deps{Identify: c.Identify, Log: slog.New(slog.NewTextHandler(&logged, nil))})
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/audit/", nil)
		show(c.tokens[role])(r)
		g.HTTP(Port{Name: "web", Routes: MasterPages()}, http.NotFoundHandler()).ServeHTTP(w, r)
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("response = %q, want %q", w.Body, want)
		}
		if challenge := w.Header().Get("WWW-Authenticate"); (challenge != "") != (w.Code == http.StatusUnauthorized) {
			t.Errorf("status %d has the challenge %q", w.Code, challenge)
		}
		if fields := `port=web request="GET /audit/" from=192.0.2.1 `; !strings.Contains(logged.String(), fields) {
			t.Errorf("log = %q, want %q", &logged, fields)
		}
		if role != fsm.RoleNone && strings.Contains(logged.String()+w.Body.String(), c.tokens[role]) {
			t.Errorf("the token is in the log or the response: %s%s", &logged, w.Body)
		}
	}
}

func TestDisabledPortStaysDisabled(t *testing.T) {
	t.Parallel()
	if New(Deps{}).HTTP(Port{}, nil) != nil {
		t.Error("a port without a handler has got one")
	}
}
