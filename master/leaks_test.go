package master

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// read returns the status and the text of a page, after all redirections.
func (g *guarded) read(client *http.Client, url, credential string) (int, string) {
	g.Helper()
	r, err := http.NewRequestWithContext(g.Context(), http.MethodGet, url, nil)
	g.must(nil, err)
	if credential != "" {
		r.Header.Set("Authorization", "Bearer "+credential)
	}
	resp, err := client.Do(r)
	g.must(nil, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	g.must(nil, err)
	return resp.StatusCode, string(text)
}

// addWorker registers a worker whose pages are at a URL, and returns its connection.
func (g *guarded) addWorker(id, pages string) *grpc.ClientConn {
	g.Helper()
	conn, err := patientConn(credentialsOf(g.T, g.authority, authority.Worker, id).Dial, g.RPCAddr())
	g.must(nil, err)
	g.Cleanup(func() { conn.Close() })
	stream, err := clusterpb.NewWorkersClient(conn).Session(g.Context())
	g.must(nil, err)
	hello := helloOf(workerSide(g.T), id)
	hello.WebUiUrl = pages
	g.must(nil, stream.Send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Hello{Hello: hello}}))
	g.must(stream.Recv())
	return conn
}

var privatePage = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "private") })

// A wrong ticket for the pages of a worker or program is replaced only for those who may read them.
func TestTicketNeedsLogin(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	pages := httptest.NewServer(privatePage)
	defer pages.Close()
	g.addWorker("w1", pages.URL)
	for _, path := range []string{"/t/x/proxy/w1/log/", "/t/x/proxy/w1", "/t/x/proxy/unknown/"} {
		if code, text := g.read(pages.Client(), g.WebURL()+path, ""); code != http.StatusUnauthorized {
			t.Errorf("an unauthenticated client at %s: %d %.40q", path, code, text)
		}
	}
	_, text := g.read(pages.Client(), g.WebURL()+"/t/x/proxy/w1/log/", g.token("olga", fsm.RoleOperator))
	if !strings.Contains(text, "private") {
		t.Errorf("an operator: %s", text)
	}
}

// The session that a master sends to workers opens their pages whatever Spark's lists say, and nothing
// on masters.
func TestSessionForWorkers(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, func(cfg *Config) { cfg.Spark.ACLs.Enabled = true })
	session := g.workerSession()()
	who, err := clusterpb.NewAccessClient(g.addWorker("w1", "")).Identify(t.Context(),
		&clusterpb.IdentifyRequest{Credential: session})
	if err != nil || who.GetHidden() || who.GetRestricted() || who.GetRole() != "viewer" {
		t.Errorf("on a worker: %v, %v", who, err)
	}
	if code, _ := g.read(http.DefaultClient, g.WebURL()+"/json/", session); code != http.StatusUnauthorized {
		t.Errorf("on a master: %d", code)
	}
}

func TestWatchEndsWithItsToken(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	text := g.token("eve", fsm.RoleSubmitter)
	eve := clusterpb.NewAdminClient(g.conn(text))
	driver, err := eve.SubmitDriver(t.Context(), &clusterpb.SubmitDriverRequest{AppResource: "file:/x/app.jar",
		MainClass: "org.acme.Main", Properties: map[string]string{"spark.app.name": "job"}})
	g.must(nil, err)
	watch, err := eve.WatchDriver(t.Context(), &clusterpb.WatchDriverRequest{Id: driver.GetDriverId()})
	g.must(nil, err)
	g.must(watch.Recv())
	parsed, err := token.Parse(text)
	g.must(nil, err)
	root := g.conn(g.token("root", fsm.RoleAdministrator))
	g.must(clusterpb.NewAccessClient(root).RevokeToken(t.Context(), &clusterpb.RevokeTokenRequest{Id: parsed.ID}))
	g.must(clusterpb.NewAdminClient(root).KillDriver(t.Context(),
		&clusterpb.KillDriverRequest{Id: driver.GetDriverId()}))
	if _, err := watch.Recv(); status.Code(err) != codes.Unauthenticated {
		t.Errorf("after the revocation: %v", err)
	}
}

// Only joins are counted, so a person's token for one use would be good for any number.
func TestPersonsTokenHasNoUses(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	_, err := clusterpb.NewAccessClient(g.conn(g.token("root", fsm.RoleAdministrator))).CreateToken(t.Context(),
		&clusterpb.CreateTokenRequest{Role: "viewer", User: "eve", Uses: 1})
	if status.Code(err) != codes.InvalidArgument {
		t.Error(err)
	}
}

func TestRefusedLoginIsCounted(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	resp, err := http.PostForm(g.WebURL()+"/login/", nil)
	g.must(nil, err)
	resp.Body.Close()
	_, text := g.read(http.DefaultClient, g.WebURL()+"/metrics", g.token("ana", fsm.RoleViewer))
	if !strings.Contains(text, `firesteel_access_refused_total{port="web"} 1`) {
		t.Error("it is not in the metrics")
	}
}

func TestInsecureMasterLogsIt(t *testing.T) {
	t.Parallel()
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	openOne(t, func(cfg *Config) { cfg.Insecure, cfg.Logger = true, slog.New(slog.NewTextHandler(file, nil)) })
	if text, err := os.ReadFile(file.Name()); !strings.Contains(string(text), "no authentication, any client") {
		t.Errorf("%s, %v", text, err)
	}
}
