package access

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/security/token"
)

// cluster has a token for each role of people.
type cluster struct {
	*People
	m      *fsm.Machine
	tokens map[fsm.Role]string
	ids    map[fsm.Role]string
	key    string
}

func newCluster(t *testing.T, acls ACLs) *cluster {
	t.Helper()
	c := &cluster{m: fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }}), key: "key",
		tokens: map[fsm.Role]string{}, ids: map[fsm.Role]string{}}
	c.apply(t, &fsm.RaiseFormat{To: fsm.NewestFormat()})
	for _, role := range people {
		text, record, err := token.New(token.Spec{Role: role, User: "a-" + role.String(), Groups: []string{"staff"},
			Fingerprint: strings.Repeat("ab", 32), At: time.Now()})
		if err != nil {
			t.Fatal(err)
		}
		c.apply(t, &fsm.CreateToken{Token: record})
		c.tokens[role], c.ids[role] = text, record.ID
	}
	c.People = NewPeople(People{State: c.m.State, Barrier: func(context.Context) error { return nil },
		SessionKey: func() []byte { return []byte(c.key) }, ACLs: acls})
	return c
}

func (c *cluster) apply(t *testing.T, cmd fsm.Command) {
	t.Helper()
	result := c.m.Apply(c.m.State().Index()+1, 1, [][]byte{fsm.Encode(cmd, "")})[0]
	if err := fsm.DecodeResult(result, nil); err != nil {
		t.Fatal(err)
	}
}

func (c *cluster) guard(refused func(string)) *Guard {
	return New(Deps{Identify: c.Identify, Log: slog.New(slog.DiscardHandler), Refused: refused})
}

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
			path = strings.Replace(path, "{rest...}", "x", 1)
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
	session, err := c.Sign(Session{TokenID: c.ids[fsm.RoleSubmitter], Expires: time.Now().Add(time.Hour).UnixMilli()})
	if err != nil {
		t.Fatal(err)
	}
	cookie := func(r *http.Request) { r.AddCookie(&http.Cookie{Name: Cookie, Value: session}) }
	ownPage := func(r *http.Request) {
		cookie(r)
		r.Header.Set("Sec-Fetch-Site", "same-origin")
	}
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
		"cookie":                    {ownPage, 401},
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
	pages := func(h http.Handler) http.Handler { return c.guard(nil).HTTP(Port{Routes: MasterPages()}, h) }
	for want, change := range map[int]func(*http.Request){200: ownPage, 403: cookie} {
		if code, _ := request(pages, http.MethodPost, "/app/kill/", change); code != want {
			t.Errorf("a form with a cookie: %d, want %d", code, want)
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
	if code, seen := request(protect, http.MethodPost, "/v1/submissions/create", show("a.b.c")); code != 200 ||
		seen != nil {
		t.Errorf("a signed token: %d, %+v", code, seen)
	}
	viewer := show(c.tokens[fsm.RoleViewer])
	if code, _ := request(protect, http.MethodPost, "/v1/submissions/create", viewer); code != 403 {
		t.Errorf("a viewer's token: %d", code)
	}
}

func TestSessions(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	sign := func(s Session) string {
		text, err := c.Sign(s)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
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

func TestLivePageEndsWithItsToken(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ended := newCluster(t, ACLs{}), false
		stream := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if !delay.For(r.Context(), time.Minute) {
				t.Error("the stream of a valid token has ended")
			}
			c.apply(t, &fsm.RevokeToken{ID: c.ids[fsm.RoleViewer], At: time.Now().UnixMilli()})
			ended = !delay.For(r.Context(), 2*streamCheckInterval)
		})
		r := httptest.NewRequest(http.MethodGet, "/live/drivers/", nil)
		r.Header.Set("Authorization", "Bearer "+c.tokens[fsm.RoleViewer])
		c.guard(nil).HTTP(Port{Routes: MasterPages()}, stream).ServeHTTP(httptest.NewRecorder(), r)
		if !ended {
			t.Error("the stream of a revoked token goes on")
		}
	})
}
