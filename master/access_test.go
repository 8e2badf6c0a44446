package master

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"
)

// guarded is a master with authentication.
type guarded struct {
	*testing.T
	*Master
	authority *authority.Authority
}

func openGuarded(t *testing.T, change ...func(*Config)) *guarded {
	t.Helper()
	a := newAuthority(t)
	own := func(cfg *Config) { cfg.Credentials = credentialsOf(t, a, authority.Master, cfg.ID) }
	return &guarded{t, openOne(t, append(change, own)...), a}
}

// token returns a new token of a person.
func (g *guarded) token(user string, role fsm.Role) string {
	g.Helper()
	text, record, err := token.New(token.Spec{Role: role, User: user, Fingerprint: g.authority.Fingerprint(),
		At: time.Now()})
	if err != nil {
		g.Fatal(err)
	}
	if _, err := propose[none](g.Context(), g.Master, &fsm.CreateToken{Token: record}); err != nil {
		g.Fatal(err)
	}
	return text
}

// conn returns a connection that shows a token; without one it is unauthenticated.
func (g *guarded) conn(text string) *grpc.ClientConn {
	g.Helper()
	var options []grpc.DialOption
	if text != "" {
		options = append(options, rpc.WithToken(text))
	}
	conn, err := patientConn(authority.WithoutCertificate(g.authority.Fingerprint()).Dial, g.RPCAddr(), options...)
	if err != nil {
		g.Fatal(err)
	}
	g.Cleanup(func() { conn.Close() })
	return conn
}

// Each gRPC method refuses every role that may not call it, and nothing else is asked of it.
func TestMethodsRefuseOtherRoles(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	callers := map[fsm.Role]*grpc.ClientConn{fsm.RoleNone: g.conn("")}
	for _, role := range []fsm.Role{fsm.RoleViewer, fsm.RoleSubmitter, fsm.RoleOperator, fsm.RoleAdministrator} {
		callers[role] = g.conn(g.token("a-"+role.String(), role))
	}
	worker, err := patientConn(credentialsOf(t, g.authority, authority.Worker, "w1").Dial, g.RPCAddr())
	if err != nil {
		t.Fatal(err)
	}
	defer worker.Close()
	callers[fsm.RoleWorker] = worker
	refused := 0
	protoregistry.GlobalFiles.RangeFilesByPackage("firesteel.cluster.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			service := f.Services().Get(i)
			for j := range service.Methods().Len() {
				method := service.Methods().Get(j)
				for role, conn := range callers {
					name := string(service.Name()) + "/" + string(method.Name())
					if access.MayCall(name, role) {
						continue
					}
					refused++
					want := codes.PermissionDenied
					if role == fsm.RoleNone {
						want = codes.Unauthenticated
					}
					if err := callEmpty(t.Context(), conn, service, method); status.Code(err) != want {
						t.Errorf("%s by %s: %v", name, role, err)
					}
				}
			}
		}
		return true
	})
	if refused < 150 {
		t.Errorf("only %d combinations are refused", refused)
	}
}

func callEmpty(ctx context.Context, conn *grpc.ClientConn, service protoreflect.ServiceDescriptor,
	method protoreflect.MethodDescriptor) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	name := "/" + string(service.FullName()) + "/" + string(method.Name())
	if !method.IsStreamingClient() && !method.IsStreamingServer() {
		return conn.Invoke(ctx, name, &emptypb.Empty{}, &emptypb.Empty{})
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, name)
	if err != nil {
		return err
	}
	return stream.RecvMsg(&emptypb.Empty{})
}

// A user ends what is theirs, and the audit trail has who they are, not who they say they are.
func TestUsersEndWhatIsTheirs(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	ana, ben := g.conn(g.token("ana", fsm.RoleSubmitter)), g.conn(g.token("ben", fsm.RoleSubmitter))
	driver, err := clusterpb.NewAdminClient(ana).SubmitDriver(t.Context(), &clusterpb.SubmitDriverRequest{
		AppResource: "file:/x/app.jar", MainClass: "org.acme.Main", Environment: map[string]string{"SPARK_USER": "ben"},
		Properties: map[string]string{"spark.app.name": "job", access.TokenProperty: "secret-of-ana"}})
	if err != nil {
		t.Fatal(err)
	}
	kill := &clusterpb.KillDriverRequest{Id: driver.GetDriverId()}
	_, err = clusterpb.NewAdminClient(ben).KillDriver(t.Context(), kill)
	if status.Code(err) != codes.PermissionDenied {
		t.Errorf("ben kills ana's driver: %v", err)
	}
	d, ok := g.fsm.State().Driver(driver.GetDriverId())
	if !ok || strings.Contains(string(d.Description), "secret-of-ana") {
		t.Errorf("the driver is there: %v, with the token", ok)
	}
	if ok && d.User != "ana" {
		t.Errorf("the driver is shown as %s's", d.User)
	}
	if _, err := clusterpb.NewAdminClient(ana).KillDriver(t.Context(), kill); err != nil {
		t.Errorf("ana kills her driver: %v", err)
	}
	for _, e := range g.fsm.State().History().Audit(history.AuditFilter{}) {
		if e.Action == "driver kill" &&
			(e.Origin.User != "ana" || !e.Origin.Checked || e.Origin.Address != "127.0.0.1") {
			t.Errorf("the audit trail has %+v", e)
		}
	}
}

// Tokens are made and revoked through a master, and a new one is accepted at once.
func TestTokensOfACluster(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	admin := clusterpb.NewAccessClient(g.conn(g.token("root", fsm.RoleAdministrator)))
	made, err := admin.CreateToken(t.Context(), &clusterpb.CreateTokenRequest{Role: "viewer", User: "eve"})
	if err != nil {
		t.Fatal(err)
	}
	eve := clusterpb.NewAccessClient(g.conn(made.GetText()))
	who, err := eve.WhoAmI(t.Context(), &clusterpb.WhoAmIRequest{})
	if err != nil || who.GetUser() != "eve" || who.GetRole() != "viewer" || who.GetEverybody() {
		t.Errorf("%+v, %v", who, err)
	}
	list, err := admin.ListTokens(t.Context(), &clusterpb.ListTokensRequest{})
	if err != nil || len(list.GetTokens()) != 2 {
		t.Errorf("%+v, %v", list, err)
	}
	revoke := &clusterpb.RevokeTokenRequest{Id: made.GetToken().GetId()}
	if _, err := admin.RevokeToken(t.Context(), revoke); err != nil {
		t.Fatal(err)
	}
	if _, err := eve.WhoAmI(t.Context(), &clusterpb.WhoAmIRequest{}); status.Code(err) != codes.Unauthenticated ||
		!strings.Contains(err.Error(), "revoked") {
		t.Errorf("with a revoked token: %v", err)
	}
	_, err = admin.RevokeToken(t.Context(), &clusterpb.RevokeTokenRequest{Id: "x"})
	if status.Code(err) != codes.NotFound {
		t.Errorf("an unknown token is revoked: %v", err)
	}
}

// HTTP asks for a token on all ports.
func TestPagesNeedAToken(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	viewer, submitter := g.token("eve", fsm.RoleViewer), g.token("ana", fsm.RoleSubmitter)
	rest := "http://" + strings.TrimPrefix(g.URL(), "spark://")
	create := `{"action": "CreateSubmissionRequest", "clientSparkVersion": "4.1.4", "appResource": "file:/x/app.jar",
		"mainClass": "org.acme.Main", "appArgs": [], "environmentVariables": {},
		"sparkProperties": {"spark.app.name": "job", "` + access.TokenProperty + `": "TOKEN"}}`
	for _, c := range []struct {
		name, method, url, header, body string
		code                            int
		text                            string
	}{
		{"no credential", "GET", g.WebURL() + "/", "", "", 401, "no token"},
		{"an anonymous probe", "GET", g.WebURL() + "/healthz", "", "", 200, "ok"},
		{"a worker fetches the job of doctor", "GET", g.WebURL() + "/v1/canary.jar", "", "", 200, ".class"},
		{"a viewer", "GET", g.WebURL() + "/json/", viewer, "", 200, "aliveworkers"},
		{"a viewer drains", "POST", g.WebURL() + "/worker/drain/?id=w", viewer, "", 403, "needs the role operator"},
		{"a viewer reads settings", "GET", g.WebURL() + "/environment%2f", viewer, "", 403, "needs the role operator"},
		{"and changes", "GET", g.WebURL() + "/audit%2F", viewer, "", 403, "needs the role operator"},
		{"and as a stream", "GET", g.WebURL() + "/live/environment%2f", viewer, "", 403, "needs the role operator"},
		{"a path that leads back", "POST", g.WebURL() + "/workers/kill/..%2f..%2flogin%2f", viewer, "", 403,
			"needs the role administrator"},
		{"anonymous metrics", "GET", g.WebURL() + "/metrics", "", "", 401, ""},
		{"metrics", "GET", g.WebURL() + "/metrics", viewer, "", 200, `firesteel_access_refused_total{port="web"}`},
		{"an anonymous submission", "POST", rest + "/v1/submissions/create", "", create, 401, "invalid token"},
		{"of a viewer", "POST", rest + "/v1/submissions/create", viewer, create, 403, "needs the role submitter"},
		{"of a submitter", "POST", rest + "/v1/submissions/create", submitter, create, 200, "successfully submitted"},
		{"with a property", "POST", rest + "/v1/submissions/create", "", strings.Replace(create, "TOKEN", submitter, 1),
			200, "successfully submitted"},
		{"all are killed", "POST", rest + "/v1/submissions/killall", submitter, "", 403, "needs the role operator"},
		{"workers look for masters", "GET", rest + "/v1/cluster", "", "", 200, "masters"},
	} {
		r, err := http.NewRequestWithContext(t.Context(), c.method, c.url, strings.NewReader(c.body))
		if err != nil {
			t.Fatal(err)
		}
		if c.header != "" {
			r.Header.Set("Authorization", "Bearer "+c.header)
		}
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || resp.StatusCode != c.code || !strings.Contains(string(text), c.text) {
			t.Errorf("%s: %d, want %d: %.300s", c.name, resp.StatusCode, c.code, text)
		}
	}
	http.DefaultClient.CloseIdleConnections()
}

func TestIdempotencyKeysOfUsersAreSeparate(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	submit := func(user string) string {
		reply, err := clusterpb.NewAdminClient(g.conn(g.token(user, fsm.RoleSubmitter))).SubmitDriver(t.Context(),
			&clusterpb.SubmitDriverRequest{AppResource: "file:/x/app.jar", MainClass: "Main", IdempotencyKey: "nightly",
				Properties: map[string]string{"spark.app.name": "job"}})
		g.must(nil, err)
		return reply.GetDriverId()
	}
	if ben, ana, again := submit("ben"), submit("ana"), submit("ana"); ben == ana || ana != again {
		t.Errorf("ben has %s, ana %s and then %s", ben, ana, again)
	}
}

func TestClientCannotChooseItsWayInTheAuditTrail(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	ctx := history.WithOrigin(t.Context(), &history.Origin{Via: history.ViaWeb})
	g.must(clusterpb.NewAccessClient(g.conn(g.token("root", fsm.RoleAdministrator))).CreateToken(ctx,
		&clusterpb.CreateTokenRequest{Role: "viewer", User: "eve"}))
	trail := g.fsm.State().History().Audit(history.AuditFilter{})
	if len(trail) != 1 || trail[0].Origin.Via != history.ViaGRPC {
		t.Errorf("the audit trail is %+v", trail)
	}
}
