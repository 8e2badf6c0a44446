package master

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func withSparkSecret(cfg *Config) {
	cfg.Spark.Auth = auth.Settings{Secrets: []string{clusterSecret}, Method: auth.GCM2}
	cfg.Spark.NoSparkWorkers = true
}

// usersAdmin returns the Users service for a new administrator called root.
func (g *guarded) usersAdmin() clusterpb.UsersClient {
	return clusterpb.NewUsersClient(g.conn(g.token("root", fsm.RoleAdministrator)))
}

// addSubmitter adds a user, and returns their token and their Spark secret.
func (g *guarded) addSubmitter(admin clusterpb.UsersClient, name string) (text, secret string) {
	g.Helper()
	reply, err := admin.AddUser(g.Context(), &clusterpb.AddUserRequest{Name: name, Role: "submitter"})
	g.must(nil, err)
	return reply.GetToken(), g.sparkSecret(reply.GetToken())
}

func (g *guarded) sparkSecret(text string) string {
	g.Helper()
	settings, err := clusterpb.NewUsersClient(g.conn(text)).GetSparkSettings(g.Context(),
		&clusterpb.GetSparkSettingsRequest{})
	g.must(nil, err)
	return settings.GetProperties()["spark.authenticate.secret"]
}

// driverWithSecret returns a driver that authenticates with a secret.
func driverWithSecret(t *testing.T, secret string) *sparkSide {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	table := dialects(t)["2.13"]
	s := &sparkSide{t: t, table: table, name: "AppClient", inbox: make(chan received, 1000),
		notices: make(chan *messages.ExecutorUpdated, 1000),
		addr:    wire.Address{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}}
	s.env = rpcenv.New(rpcenv.Config{Address: s.addr, Endpoints: map[string]rpcenv.Endpoint{s.name: s},
		ProbeSUID: table.Newest().ProbeSUID, Logger: fsmtest.Logger(),
		Auth: auth.New(auth.Settings{Secrets: []string{secret}, Method: auth.GCM2})})
	s.env.Serve(ln)
	t.Cleanup(s.vanish)
	return s
}

// ownerBySecret registers an application with a secret, and returns its owner.
func ownerBySecret(t *testing.T, m *Master, secret string) string {
	t.Helper()
	driver := driverWithSecret(t, secret)
	sendOn(t, driver.dial(m), driver.application("job", 0))
	registered, _ := until[*messages.RegisteredApplication](driver)
	var app *fsm.App
	eventually(t, m, "it has the application", func(s *fsm.State) (ok bool) {
		app, ok = s.App(registered.AppID)
		return ok
	})
	return app.Owner
}

// withSmallDiskReserve is for tests that read the whole data directory. With -race, copies of the default
// reserve file take about 1 GiB and cannot be preempted, so a garbage collection stops all other tests.
func withSmallDiskReserve(cfg *Config) { cfg.DiskReserve = 4 << 10 }

// A secret is neither in the log nor in a snapshot, even if its user puts it into a description.
func TestUserSecretsAreNotStored(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, withSparkSecret, withSmallDiskReserve)
	text, secret := g.addSubmitter(g.usersAdmin(), "ana")
	option := "-Dspark.authenticate.secret=" + secret
	driver := driverWithSecret(t, secret)
	p, app := driver.dial(g.Master), driver.application("stored-name", 0)
	app.App.Command.JavaOpts, app.App.Command.Environment = []string{option}, map[string]string{"COPY": secret}
	sendOn(t, p, app)
	until[*messages.RegisteredApplication](driver)
	submit := &messages.RequestSubmitDriver{Driver: descriptionOf(option)}
	submit.Driver.Command.Environment["_SPARK_AUTH_SECRET"] = secret
	if r := askAny(t, p, "Master", submit).(*messages.SubmitDriverResponse); !r.Success {
		t.Fatal(r.Message)
	}
	g.must(clusterpb.NewAdminClient(g.conn(text)).SubmitDriver(t.Context(), &clusterpb.SubmitDriverRequest{
		AppResource: "file:/x/app.jar", MainClass: "org.acme.Main",
		Properties: map[string]string{"spark.app.name": "job", "spark.authenticate.secret": secret}}))

	var snapshot, files bytes.Buffer
	g.must(nil, g.fsm.State().Write(&snapshot))
	g.must(nil, filepath.WalkDir(g.cfg.DataDir, func(path string, e os.DirEntry, err error) error {
		if info, _ := os.Stat(path); err != nil || info == nil || !info.Mode().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		files.Write(content)
		return err
	}))
	for where, stored := range map[string]string{"a snapshot": snapshot.String(), "the log": files.String()} {
		if !strings.Contains(stored, "stored-name") {
			t.Errorf("%s cannot be searched", where)
		}
		if strings.Contains(stored, secret) || strings.Contains(stored, text) {
			t.Errorf("the secret or the token is in %s", where)
		}
	}
}

// After a rotation or a removal, connections that are already open can start and read nothing.
func TestRevokedUserLosesOpenConnections(t *testing.T) {
	t.Parallel()
	for _, remove := range []bool{false, true} {
		g := openGuarded(t, withSparkSecret)
		admin := g.usersAdmin()
		text, secret := g.addSubmitter(admin, "ana")
		_, other := g.addSubmitter(admin, "bob")
		submit := &messages.RequestSubmitDriver{Driver: descriptionOf()}
		bobs := askAny(t, driverWithSecret(t, other).dial(g.Master), "Master", submit).(*messages.SubmitDriverResponse)
		driver := driverWithSecret(t, secret)
		p, ofBob := driver.dial(g.Master), &messages.RequestDriverStatus{DriverID: bobs.DriverID}
		if r := askAny(t, p, "Master", ofBob).(*messages.DriverStatusResponse); !r.Found {
			t.Fatalf("before the revocation: %+v", r)
		}
		events, err := clusterpb.NewAdminClient(g.conn(text)).WatchEvents(t.Context(), &clusterpb.ListEventsRequest{})
		g.must(nil, err)
		g.must(events.Recv())

		if remove {
			g.must(admin.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: "ana"}))
		} else {
			reply, err := admin.RotateUser(t.Context(), &clusterpb.RotateUserRequest{Name: "ana"})
			g.must(nil, err)
			if owner := ownerBySecret(t, g.Master, g.sparkSecret(reply.GetToken())); owner != "ana" {
				t.Errorf("the new secret is that of %q", owner)
			}
		}
		if _, err := events.Recv(); status.Code(err) != codes.Unauthenticated {
			t.Errorf("remove %t: the event stream continues: %v", remove, err)
		}
		if r := askAny(t, p, "Master", ofBob).(*messages.DriverStatusResponse); r.Found {
			t.Errorf("remove %t: the status of a driver is returned", remove)
		}
		submitted := askAny(t, p, "Master", submit).(*messages.SubmitDriverResponse)
		if !strings.Contains(submitted.Message, "revoked") {
			t.Errorf("remove %t: a submission gets %+v", remove, submitted)
		}
		sendOn(t, p, driver.application("late", 0))
		if r, _ := until[*messages.ApplicationRemoved](driver); !strings.Contains(r.Reason, "revoked") {
			t.Errorf("remove %t: a registration gets %+v", remove, r)
		}
	}
}

// A snapshot without the cluster's keys restores users, but not their secrets.
func TestUserOfAnotherClusterMustBeRotated(t *testing.T) {
	t.Parallel()
	from, g := openGuarded(t, withSparkSecret), openGuarded(t, withSparkSecret)
	from.addSubmitter(from.usersAdmin(), "ana")
	_, _, err := g.admin.Restore(t.Context(), from.fsm.State(), &clusterpb.RestoreOptions{Foreign: true})
	g.must(nil, err)
	admin := g.usersAdmin()
	reply, err := admin.GetUser(t.Context(), &clusterpb.GetUserRequest{Name: "ana"})
	if !reply.GetUser().GetSecretMissing() {
		t.Errorf("%v, %v", reply, err)
	}
	reply, err = admin.RotateUser(t.Context(), &clusterpb.RotateUserRequest{Name: "ana"})
	g.must(nil, err)
	if owner := ownerBySecret(t, g.Master, g.sparkSecret(reply.GetToken())); owner != "ana" {
		t.Errorf("the new secret is that of %q", owner)
	}
}

// A user of the users file keeps their secret, also after becoming a managed user, until they are removed.
func TestUsersFileBesideManagedUsers(t *testing.T) {
	t.Parallel()
	const fromFile = "a-secret-from-the-users-file"
	g := openGuarded(t, withSparkSecret, func(cfg *Config) {
		path := filepath.Join(t.TempDir(), "users")
		err := os.WriteFile(path, []byte("ana "+fromFile+"\n"), 0o600)
		if err == nil {
			cfg.Spark.Auth.Users, err = auth.OpenSecrets(path)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	if g.sparkSecret(g.token("ana", fsm.RoleSubmitter)) != fromFile {
		t.Error("clusterctl env does not get the secret of the file")
	}
	_, err := clusterpb.NewUsersClient(g.conn(g.token("eve", fsm.RoleOperator))).GetSparkSettings(t.Context(),
		&clusterpb.GetSparkSettingsRequest{})
	if status.Code(err) != codes.FailedPrecondition {
		t.Errorf("a user without a secret: %v", err)
	}
	admin := g.usersAdmin()
	_, managed := g.addSubmitter(admin, "ana")
	for _, secret := range []string{fromFile, managed} {
		if owner := ownerBySecret(t, g.Master, secret); owner != "ana" {
			t.Errorf("the owner is %q", owner)
		}
	}
	_, err = admin.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: "ana"})
	g.wantErrorWith(err, "user ana still has applications or drivers")
	g.must(admin.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: "ana", Kill: true}))
	if live := slices.Collect(g.fsm.State().Apps()); len(live) > 0 {
		t.Errorf("%d applications are live after the removal, want none", len(live))
	}
	driver := driverWithSecret(t, fromFile)
	sendOn(t, driver.dial(g.Master), driver.application("late", 0))
	if r, _ := until[*messages.ApplicationRemoved](driver); !strings.Contains(r.Reason, "revoked") {
		t.Errorf("a registration after the removal gets %+v", r)
	}
}

// revokeUser removes a user and leaves the work, as version 0.9.0 did, or a master that fails before it has killed it.
func (g *guarded) revokeUser(name string) {
	g.Helper()
	g.must(propose[none](g.Context(), g.Master, &fsm.RemoveUser{Name: name, At: now()}))
}

func TestUsersOverHTTP(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, withSparkSecret)
	root, operator := g.token("root", fsm.RoleAdministrator), g.token("olga", fsm.RoleOperator)
	session, err := g.people.Sign(access.Session{User: "sue", Role: "administrator"}.Begin(time.Now()))
	g.must(nil, err)
	const path = "/v1/users/ana%2F1@example.org"
	for _, c := range []struct {
		by, method, path, body string
		code                   int
		text                   string
	}{
		{root, "POST", "/v1/users", `{"name": "ana/1@example.org", "groups": ["etl"]}`, 201, `"role":"submitter"`},
		{root, "POST", "/v1/users", `{"name": "ana/1@example.org"}`, 409, "already exists"},
		{root, "POST", "/v1/users?ttl=0", `{"name": "bob", "role": "viewer"}`, 201, `"expires":null`},
		{root, "POST", "/v1/users?ttl=soon", `{"name": "eve"}`, 400, "invalid ttl"},
		{root, "POST", "/v1/users", `{"name": "a,b"}`, 400, "invalid user name"},
		{root, "POST", "/v1/users", `{"name": "eve", "role": "master"}`, 400, "role"},
		{root, "POST", "/v1/users", `{"name": "eve", "group": "etl"}`, 400, "group"},
		{operator, "POST", "/v1/users", `{"name": "eve"}`, 403, "administrator"},
		{session, "POST", "/v1/users", `{"name": "eve"}`, 401, "token"},
		{session, "POST", path + "/rotate", "", 401, "token"},
		{session, "POST", "/v1/drivers", "{}", 401, "token"},
		{session, "GET", path, "", 200, `"groups":["etl"]`},
		{g.token("sam", fsm.RoleSubmitter), "GET", "/v1/users", "", 403, "operator"},
		{operator, "GET", "/v1/users?limit=1", "", 200, "nextPageToken"},
		{root, "PATCH", path, `{"addGroups": ["bi"]}`, 200, `"groups":["bi","etl"]`},
		{root, "PATCH", path, `{"groups": [], "role": "operator"}`, 200,
			`"role":"operator","state":"ACTIVE","groups":[]`},
		{root, "POST", path + "/rotate", "", 200, `"secretGeneration":2`},
		{operator, "DELETE", path, "", 403, "administrator"},
		{root, "DELETE", path + "?kill=true", "", 200, `"state":"REMOVED"`},
		{root, "DELETE", "/v1/users/eve", "", 404, "user eve not found"},
	} {
		r, err := http.NewRequestWithContext(t.Context(), c.method, g.WebURL()+c.path, strings.NewReader(c.body))
		g.must(nil, err)
		r.Header.Set("Authorization", "Bearer "+c.by)
		r.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(r)
		g.must(nil, err)
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || resp.StatusCode != c.code || !strings.Contains(string(body), c.text) {
			t.Errorf("%s %s %s: %d %s, %v; want %d with %s", c.method, c.path, c.body, resp.StatusCode, body, err,
				c.code, c.text)
		}
		var change view.UserChange
		if json.Unmarshal(body, &change) == nil && change.Login != nil {
			g.must(g.people.Identify(t.Context(), change.Login.Token))
		}
	}
	var actions []string
	for _, e := range g.fsm.State().History().Audit(history.AuditFilter{}) {
		if e.Origin.User == "root" && e.Origin.Checked && e.Origin.Via == history.ViaHTTP {
			actions = append(actions, e.Action)
		}
	}
	slices.Sort(actions)
	if got := strings.Join(slices.Compact(actions), ","); got != "users add,users remove,users rotate,users update" {
		t.Errorf("the audit trail has %s", got)
	}
}
