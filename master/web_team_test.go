package master

import (
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/cluster"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// webTeam is a secured cluster with an administrator, two submitters and a viewer. Only ana may use queue ml.
type webTeam struct {
	*guarded
	tokens map[string]string
}

func openWebTeam(t *testing.T, change ...func(*Config)) webTeam {
	g := openGuarded(t, append(change, func(c *Config) { c.Spark.UI.KillEnabled = true })...)
	viewer, err := g.usersAdmin().AddUser(t.Context(), &clusterpb.AddUserRequest{Name: "eve", Role: "viewer"})
	g.must(nil, err)
	ml := fsm.NewQueue("ml")
	ml.Users = []string{"ana"}
	g.must(propose[none](t.Context(), g.Master, &fsm.ConfigureQueues{Config: fsm.QueueConfig{
		Queues:     []fsm.QueueSpec{fsm.NewQueue("default"), ml, fsm.NewQueue("adhoc")},
		Preemption: fsm.DefaultPreemption()}}))
	return webTeam{g, map[string]string{"root": g.token("root", fsm.RoleAdministrator),
		"ana": g.managedToken("ana", "research"), "ben": g.managedToken("ben"), "eve": viewer.GetToken()}}
}

func (w webTeam) submit(user string) string {
	id, err := submitDriverWith(w.Context(), w.conn(w.tokens[user]), "", cluster.Admission{Queue: "default"})
	w.must(nil, err)
	return id
}

func (w webTeam) get(user, path string) (int, string) {
	return getAs(w.T, w.tokens[user], w.WebURL()+path)
}

// post sends a form as a browser does from a site, and returns the status with the redirect or the body.
func (w webTeam) post(user, site, path string, form url.Values) (int, string) {
	r, err := http.NewRequestWithContext(w.Context(), http.MethodPost, w.WebURL()+path,
		strings.NewReader(form.Encode()))
	w.must(nil, err)
	r.Header = http.Header{"Authorization": {"Bearer " + w.tokens[user]}, "Sec-Fetch-Site": {site},
		"Content-Type": {"application/x-www-form-urlencoded"}, "Accept": {"text/html"}}
	client := *restHTTP
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	response, err := client.Do(r)
	w.must(nil, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	w.must(nil, err)
	return response.StatusCode, response.Header.Get("Location") + string(body)
}

// A page is served and linked exactly if its gRPC method answers the user, and it has no token.
func TestPagesObeyTheRulesOfTheirMethods(t *testing.T) {
	t.Parallel()
	for name, acls := range map[string]bool{"default": false, "spark.acls.enable": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := openWebTeam(t, func(c *Config) { c.Spark.ACLs.Enabled = acls })
			driver := w.submit("ana")
			for user, token := range w.tokens {
				ctx, conn := t.Context(), w.conn(token)
				_, users := clusterpb.NewUsersClient(conn).ListUsers(ctx, &clusterpb.ListUsersRequest{})
				_, usage := clusterpb.NewQueuesClient(conn).ReportUsage(ctx, &clusterpb.ReportUsageRequest{})
				_, shown := clusterpb.NewAdminClient(conn).ShowDriver(ctx, &clusterpb.ShowDriverRequest{Id: driver})
				code, own := w.get(user, "/me/")
				if code != http.StatusOK || strings.Contains(own, token) || !strings.Contains(own, " login</pre>") {
					t.Errorf("%s: /me/: %d %s", user, code, own)
				}
				_, anas := w.get(user, "/me/?user=ana")
				for what, c := range map[string]struct{ got, want bool }{
					"ana's driver in their work": {strings.Contains(own, driver), user == "ana"},
					"ana's driver in her work":   {strings.Contains(anas, driver), shown == nil},
					"a queue position":           {strings.Contains(anas, "1 of 1 in default"), usage == nil},
					"their usage":                {strings.Contains(own, "Core-hours"), usage == nil},
					"how to submit":              {strings.Contains(own, "clusterctl env"), user != "eve"},
					"a link to the users":        {strings.Contains(own, `"../users/"`), users == nil},
					"a link to the usage":        {strings.Contains(own, `"../usage/"`), usage == nil},
				} {
					if c.got != c.want {
						t.Errorf("%s sees %s: %t", user, what, c.got)
					}
				}
				for path, err := range map[string]error{"/users/": users, "/users": users, "/users%2F": users,
					"/usage/": usage, "/me/unknown": usage, "/confirm/unknown": usage} {
					if code, body := w.get(user, path); (code == http.StatusOK) != (err == nil) {
						t.Errorf("%s: %s: %d, but gRPC: %v: %.200s", user, path, code, err, body)
					}
				}
				code, _ = w.get(user, "/logPage/?self&logType=out")
				if strings.Contains(own, "Master log") == (code == http.StatusForbidden) {
					t.Errorf("%s: the link to the master's log disagrees with its status %d", user, code)
				}
			}
			if _, page := w.get("root", "/users/?q=research"); !strings.Contains(page, "?user=ana") ||
				strings.Contains(page, "?user=ben") {
				t.Errorf("the users of a group: %s", page)
			}
		})
	}
}

// A button is shown, and its form is accepted, exactly if the gRPC method accepts the same request.
func TestButtonsObeyTheRulesOfTheirMethods(t *testing.T) {
	t.Parallel()
	w := openWebTeam(t)
	for user, token := range w.tokens {
		ctx, queues := t.Context(), clusterpb.NewQueuesClient(w.conn(token))
		byForm, byCall := w.submit("ana"), w.submit("ana")
		for _, verb := range []string{"hold", "resume", "move"} {
			var err error
			switch verb {
			case "hold":
				_, err = queues.HoldApp(ctx, &clusterpb.HoldAppRequest{Id: byCall})
			case "resume":
				_, err = queues.ResumeApp(ctx, &clusterpb.ResumeAppRequest{Id: byCall})
			default:
				_, err = queues.MoveApp(ctx,
					&clusterpb.MoveAppRequest{Id: byCall, Queue: "ml", Priority: new(int32(3))})
			}
			if allowed := user == "ana" || user == "root"; (err == nil) != allowed {
				t.Fatalf("%s: %s: %v", user, verb, err)
			}
			for _, path := range []string{"/me/?user=ana", "/driver/?driverId=" + byForm} {
				if _, page := w.get(user, path); strings.Contains(page, "ask="+verb+"&amp;id="+byForm) != (err == nil) {
					t.Errorf("%s: the %s button on %s disagrees with gRPC: %v", user, verb, path, err)
				}
			}
			form := url.Values{"id": {byForm}, "back": {"me"}, "queue": {"ml"}, "priority": {"3"}}
			if code, _ := w.post(user, "cross-site", "/app/"+verb+"/", form); code != http.StatusForbidden {
				t.Errorf("%s: %s from another site: %d", user, verb, code)
			}
			code, text := w.post(user, "same-origin", "/app/"+verb+"/", form)
			if err == nil && (code != http.StatusSeeOther || text != "../../me/") ||
				status.Code(err) == codes.PermissionDenied && code != http.StatusForbidden {
				t.Errorf("%s: %s: %d %s, but gRPC: %v", user, verb, code, text, err)
			}
			state := w.fsm.State()
			a, _ := state.Driver(byForm)
			b, _ := state.Driver(byCall)
			if x, y := a.Admission, b.Admission; x.Hold != y.Hold || x.Queue != y.Queue || x.Priority != y.Priority {
				t.Errorf("%s: %s: %+v by the form, %+v by gRPC", user, verb, x, y)
			}
			entries := state.History().Audit(history.AuditFilter{})
			audited := slices.ContainsFunc(entries, func(e history.AuditEntry) bool {
				return strings.HasSuffix(e.Action, verb) && strings.Contains(e.Subject, byForm) &&
					e.Origin.User == user && e.Origin.Via == history.ViaWeb
			})
			if audited != (err == nil) {
				t.Errorf("%s: %s is in the audit log: %t", user, verb, audited)
			}
		}
	}
}

func TestFormsReportWhyTheyAreRejected(t *testing.T) {
	t.Parallel()
	w := openWebTeam(t)
	id := w.submit("ben")
	if _, page := w.get("ben", "/confirm/?ask=move&id="+id); !strings.Contains(page, ">adhoc</option>") ||
		strings.Contains(page, ">ml</option>") {
		t.Errorf("ben is offered other queues than those that admit him: %s", page)
	}
	hold := url.Values{"id": {id}, "back": {"//x"}}
	if code, text := w.post("root", "same-origin", "/app/hold/", hold); text != "../../" {
		t.Fatalf("hold: %d %s", code, text)
	}
	if _, page := w.get("ben", "/me/"); strings.Contains(page, "ask=resume") {
		t.Error("ben is offered to resume what an operator holds")
	}
	for _, c := range []struct {
		verb, form string
		code       int
		text       string
	}{
		{"resume", "id=" + id, 403, "only an operator can resume it"},
		{"move", "id=" + id + "&queue=ml", 403, "cannot submit to queue ml"},
		{"move", "id=" + id + "&priority=high", 400, "invalid priority"},
		{"move", "id=" + id + "&priority=4294967297", 400, "invalid priority"},
		{"move", "id=" + id, 400, "nothing to change"},
		{"hold", "id=<b>", 404, "&lt;b&gt; not found"},
	} {
		form, _ := url.ParseQuery(c.form)
		if code, text := w.post("ben", "same-origin", "/app/"+c.verb+"/", form); code != c.code ||
			!strings.Contains(text, c.text) {
			t.Errorf("%s %s: %d %s", c.verb, c.form, code, text)
		}
	}
}

// Only its user or an operator stops a server, and a new user of the same name does not inherit it.
func TestStopServerButton(t *testing.T) {
	t.Parallel()
	w := openWebTeam(t)
	server, err := propose[fsm.DriverSubmittedResult](t.Context(), w.Master, &fsm.SubmitDriver{
		ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{Cores: 1, MemoryMB: 512, Release: "4.1/2.13",
			Submitted: time.Now().UnixMilli(), Owner: "ana", SecretGeneration: 1,
			Admission: fsm.Admission{Principal: "ana", Queue: "default"},
			Server:    &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ana", Name: "etl"}}}})
	w.must(nil, err)
	form := url.Values{"id": {server.DriverID}, "terminate": {"true"}, "back": {"servers"}}
	for _, user := range []string{"eve", "ben", "ana"} {
		if _, page := w.get(user, "/servers/"); strings.Contains(page, "Stop server ana/etl?") != (user == "ana") {
			t.Errorf("%s: the stop button: %s", user, page)
		}
		code, text := w.post(user, "same-origin", "/driver/kill/", form)
		_, live := w.fsm.State().Driver(server.DriverID)
		if user == "ana" && (live || text != "../../servers/") || user != "ana" && (!live || code != 403) {
			t.Errorf("%s: %d %s, and the server is live: %t", user, code, text, live)
		}
	}
	if _, page := w.get("ana", "/me/"); !strings.Contains(page, "ana/etl") {
		t.Errorf("ana's work lacks her stopped server: %s", page)
	}
	w.must(w.usersAdmin().RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: "ana"}))
	w.tokens["ana"] = w.managedToken("ana")
	if code, page := w.get("ana", "/me/"); code != http.StatusOK || strings.Contains(page, "ana/etl") {
		t.Errorf("the new ana's work: %d %s", code, page)
	}
}
