package master

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// postAs sends a form with a token, and returns the status of the response.
func (g *guarded) postAs(token, path, form string) int {
	g.Helper()
	r, err := http.NewRequestWithContext(g.Context(), http.MethodPost, g.WebURL()+path, strings.NewReader(form))
	g.must(nil, err)
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/x-www-form-urlencoded"}}
	r.Close = true
	response, err := http.DefaultTransport.RoundTrip(r)
	g.must(nil, err)
	response.Body.Close()
	return response.StatusCode
}

// TestUnknownNamesFail covers the forms, and the methods that TestEveryCommand of clusterctl does not reach.
func TestUnknownNamesFail(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, func(cfg *Config) { cfg.Spark.DecommissionEnabled = true })
	root := g.token("root", fsm.RoleAdministrator)
	for path, form := range map[string]string{
		"/app/kill/": "id=nobody&terminate=true&back=page", "/driver/kill/": "id=nobody&terminate=true&back=page",
		"/workers/kill/": "host=no..body", "/worker/drain/": "id=no..body",
		"/worker/undrain/": "id=no..body", "/masters/transfer-leadership/": "to=nobody",
	} {
		if code := g.postAs(root, path, form); code != http.StatusNotFound {
			t.Errorf("%s: status %d", path, code)
		}
	}
	ctx, admin := t.Context(), clusterpb.NewAdminClient(g.conn(root))
	failure := func(_ any, err error) error { return err }
	for method, err := range map[string]error{
		"EvictWorkers":      failure(admin.EvictWorkers(ctx, &clusterpb.EvictWorkersRequest{Ids: []string{"nobody"}})),
		"Examine, a worker": failure(admin.ExamineMachine(ctx, &clusterpb.ExamineMachineRequest{WorkerId: "nobody"})),
	} {
		if status.Code(err) != codes.NotFound {
			t.Errorf("%s: %v (%s)", method, err, status.Code(err))
		}
	}
}

// An object can be watched before it exists.
func TestWatchingAnUnknownNameWarns(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	admin := clusterpb.NewAdminClient(g.conn(g.token("root", fsm.RoleAdministrator)))
	events, err := admin.WatchEvents(t.Context(), &clusterpb.ListEventsRequest{Objects: []string{"no..body"}})
	g.must(nil, err)
	if reply, err := events.Recv(); err != nil || len(reply.GetEvents()) != 0 || len(reply.GetWarnings()) != 1 {
		t.Errorf("got %v, %v; want a warning and no events", reply, err)
	}
}

// A worker is revoked by its ID or host, although its certificate has another name.
func TestRevokeResolvesNames(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	admin := clusterpb.NewCertificatesClient(g.conn(g.token("root", fsm.RoleAdministrator)))
	revoke := func(name string, force bool) ([]string, codes.Code) {
		r, err := admin.RevokeCertificates(t.Context(),
			&clusterpb.RevokeCertificatesRequest{Identity: name, Force: force})
		return r.GetIdentities(), status.Code(err)
	}
	g.addWorkerAs("127.0.1.1", "w1", "127.0.2.1")
	g.addWorkerAs("127.0.1.2", "w2", "localhost")
	g.addWorkerAs("127.0.1.3", "w3", "127.0.1.2") // it has got the old address of w2
	for _, c := range []struct {
		name    string
		force   bool
		code    codes.Code
		revoked string
		alive   []string
	}{
		{name: "worker no..body", code: codes.NotFound, alive: []string{"w1", "w2", "w3"}},
		{name: "master w1", code: codes.NotFound, alive: []string{"w1", "w2", "w3"}},
		{name: "worker 127.0.1.2", code: codes.FailedPrecondition, alive: []string{"w1", "w2", "w3"}},
		{name: "worker forgotten", force: true, revoked: "worker forgotten", alive: []string{"w1", "w2", "w3"}},
		{name: "worker w1", revoked: "worker 127.0.1.1", alive: []string{"w2", "w3"}},
		{name: "worker w1", revoked: "worker 127.0.1.1", alive: []string{"w2", "w3"}},
		{name: "worker localhost", revoked: "worker 127.0.1.2", alive: []string{"w3"}},
		{name: "worker 127.0.1.3", revoked: "worker 127.0.1.3"},
	} {
		revoked, code := revoke(c.name, c.force)
		var alive []string
		for w := range g.fsm.State().Workers() {
			if w.Reason != "certificate revoked" {
				alive = append(alive, w.ID)
			}
		}
		if code != c.code || strings.Join(revoked, ",") != c.revoked || !slices.Equal(alive, c.alive) {
			t.Errorf("%s: %s, revoked %q, left %q", c.name, code, revoked, alive)
		}
	}
}

// addWorkerAs registers a worker with the name of a certificate, and keeps its session alive.
func (g *guarded) addWorkerAs(certificate, id, host string) {
	g.Helper()
	conn, err := patientConn(credentialsOf(g.T, g.authority, authority.Worker, certificate).Dial, g.RPCAddr())
	g.must(nil, err)
	g.Cleanup(func() { conn.Close() })
	stream, err := clusterpb.NewWorkersClient(conn).Session(g.Context())
	g.must(nil, err)
	// It must listen at its own address: after a late heartbeat, a refused probe would remove it.
	hello := helloOf(workerSideAt(g.T, host+":0", "inc-1"), id)
	hello.Host, hello.WebUiUrl = host, ""
	g.must(nil, stream.Send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Hello{Hello: hello}}))
	g.must(stream.Recv())
	go func(ctx context.Context) {
		beat := &clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Heartbeat{Heartbeat: &clusterpb.Heartbeat{}}}
		for delay.For(ctx, 100*time.Millisecond) && stream.Send(beat) == nil {
		}
	}(g.Context())
}

// TestUserTextStaysText gives markup and a line break wherever a user or a client chooses a text, and reads
// all pages that show it.
func TestUserTextStaysText(t *testing.T) {
	t.Parallel()
	const markup = `"'><x-user>`
	g := openGuarded(t)
	root, viewer := g.token("root"+markup, fsm.RoleAdministrator), g.token("ana"+markup, fsm.RoleViewer)
	g.addWorker("w"+markup, "javascript:alert(1)//"+markup)
	submission, err := json.Marshal(map[string]any{"action": "CreateSubmissionRequest", "clientSparkVersion": "4.3.0",
		"appResource": "file:/" + markup + ".jar", "mainClass": markup, "appArgs": []string{markup},
		"environmentVariables": map[string]string{markup: markup}, "sparkProperties": map[string]string{
			"spark.app.name": markup, "spark." + markup: markup, "spark.firesteel.token": root}})
	g.must(nil, err)
	response, err := http.Post(fmt.Sprintf("http://127.0.0.1:%d/v1/submissions/create", g.restPort), "application/json",
		bytes.NewReader(submission))
	g.must(nil, err)
	response.Body.Close()
	driver, ok := lastOf(g.fsm.State().Drivers())
	if !ok {
		t.Fatalf("the submission has failed: %s", response.Status)
	}
	text := url.QueryEscape(markup + "\r\nX-User: 1")
	for _, path := range []string{"/", "/drivers/", "/driver/?driverId=" + driver.ID, "/workers/", "/events/",
		"/audit/", "/worker/?id=" + url.QueryEscape("w"+markup), "/find/?q=x-user", "/find/?q=" + text,
		"/apps/?q=" + text, "/app/?appId=" + text, "/login/?next=" + text,
		"/me/?user=" + text, "/usage/", "/usage/?user=" + text, "/users/", "/servers/?q=" + text,
		"/logPage/?logType=stdout&driverId=" + text, "/proxy/" + text + "/", "/" + text} {
		for _, token := range []string{root, viewer} {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, g.WebURL()+path, nil)
			g.must(nil, err)
			r.Header, r.Close = http.Header{"Authorization": {"Bearer " + token}, "Accept": {"text/html"}}, true
			response, err := http.DefaultTransport.RoundTrip(r)
			g.must(nil, err)
			page, _ := io.ReadAll(response.Body)
			response.Body.Close()
			isHTML := strings.HasPrefix(response.Header.Get("Content-Type"), "text/html")
			if isHTML && (bytes.Contains(page, []byte("<x-user")) || bytes.Contains(page, []byte(`="javascript:`))) ||
				response.Header.Get("X-User") != "" {
				t.Errorf("%s: user text has become markup or a header", path)
			}
			if path == "/drivers/" && !bytes.Contains(page, []byte(">root&#34;&#39;&gt;&lt;x-user&gt;<")) {
				t.Errorf("the list of drivers does not show the user: %s", page)
			}
			if token == viewer && (bytes.Contains(page, []byte(`audit/"`)) || path == "/audit/" && !isHTML) {
				t.Errorf("%s: a viewer is offered the audit trail, or denied without a page", path)
			}
		}
	}
}
