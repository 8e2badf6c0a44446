package admin_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/admin"
	"github.com/firesteel/firesteel/master/schedules"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/master/web/httpapi"
	"github.com/firesteel/firesteel/master/web/ui"
	"github.com/firesteel/firesteel/master/workers/machines"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	chaoscluster "github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/testutil/grpctest"
	"golang.org/x/net/html"
	"google.golang.org/grpc"
)

// surfaces serves one state through all interfaces of a master. No scheduler runs, so the state changes
// only when the test applies a command.
type surfaces struct {
	*fsmtest.Machine
	t        *testing.T
	settings scheduler.Settings
	caller   atomic.Pointer[access.Caller] // of all requests; nil without authentication
	ports    int                           // of drivers, assigned so far

	clusterctl, address string
	grpc                clusterpb.AdminClient
	http                http.Handler
}

// logTail is the end of every log.
const logTail = "last line of stderr"

func buildClusterctl(t *testing.T) string {
	t.Helper()
	path, err := chaoscluster.BuildControl(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// newSurfaces returns an empty cluster that allows maxDrivers running drivers; 0 means no limit.
func newSurfaces(t *testing.T, clusterctl string, maxDrivers int) *surfaces {
	s := &surfaces{Machine: fsmtest.New(t), t: t, settings: scheduler.DefaultSettings(), clusterctl: clusterctl}
	s.settings.MaxDrivers = maxDrivers
	drivers := machines.NewDrivers(t.Context(), machines.DriverDeps{State: s.State, Log: fsmtest.Logger(),
		Examine: func(context.Context, *clusterpb.ExamineMachineRequest) (*clusterpb.MachineReport, error) {
			return nil, errors.New("the worker has no process")
		}})
	t.Cleanup(drivers.Wait)
	server := admin.New(admin.Deps{Log: fsmtest.Logger(), MasterID: "m1", Scheduling: s.settings,
		Replica: &fsmtest.Replica{OnState: s.State, OnReadBarrier: s.ReadBarrier}, Cluster: s.Cluster, Drivers: drivers,
		NewestState:    func(context.Context) (*fsm.State, error) { return s.State(), nil },
		Outsiders:      func() []*clusterpb.Outsider { return nil },
		RefusedWorkers: func() []*clusterpb.RefusedWorkers { return nil }})
	s.serveGRPC(server)

	other := web.Handler(s, web.Actions{})
	other.Handle("/v1/", httpapi.New(httpapi.Deps{Admin: server, Views: server.Cluster().Views, Status: other}))
	other.Handle("/logPage/", http.NotFoundHandler()) // pages link to logs only if these paths are served
	other.Handle("/proxy/", http.NotFoundHandler())
	pages := ui.New(ui.Config{MasterID: "m1", Master: s, Other: other,
		Logs: func(context.Context, string, int, string, int) (ui.LogEnd, error) {
			return ui.LogEnd{Text: []byte(logTail)}, nil
		}})
	s.http = metrics.NewMaster(metrics.MasterDeps{State: s.State, Leading: s.Leading, Cluster: s.Cluster,
		Scheduling: s.Scheduling, Raft: func() raftnode.Stats { return raftnode.Stats{} }}).Handler(pages)
	return s
}

func (s *surfaces) serveGRPC(server *admin.Server) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	g := grpc.NewServer(grpc.UnaryInterceptor(
		func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			return next(access.WithCaller(ctx, s.caller.Load()), request)
		}))
	clusterpb.RegisterAdminServer(g, server)
	// clusterctl explain also looks for a schedule of the given name.
	clusterpb.RegisterSchedulesServer(g, schedules.Server{Cluster: server.Cluster()})
	go func() { _ = g.Serve(listener) }() // ends with Stop
	s.t.Cleanup(g.Stop)
	s.address = listener.Addr().String()
	conn, err := rpc.NewConn(s.address, grpctest.Patient())
	s.must(err)
	s.t.Cleanup(func() { _ = conn.Close() })
	s.grpc = clusterpb.NewAdminClient(conn)
}

// The methods of web.Master.

func (s *surfaces) ReadBarrier(context.Context) error           { return nil }
func (s *surfaces) Leading() bool                               { return true }
func (s *surfaces) URL() string                                 { return "spark://m1:7077" }
func (s *surfaces) LastHeartbeat(string) int64                  { return 0 }
func (s *surfaces) Scheduling() scheduler.Settings              { return s.settings }
func (s *surfaces) Usage(context.Context) *utilization.Snapshot { return &utilization.Snapshot{} }
func (s *surfaces) History() utilization.History                { return nil }
func (s *surfaces) Cluster() view.Cluster                       { return view.Cluster{Leader: "m1", Healthy: true} }

func (s *surfaces) DriverReach(context.Context, *fsm.App) *view.DriverReach {
	return &view.DriverReach{}
}

func (s *surfaces) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// cli runs clusterctl and returns its output with single spaces.
func (s *surfaces) cli(args ...string) string {
	s.t.Helper()
	cmd := exec.Command(s.clusterctl, append([]string{"--address", s.address, "--timeout", "1m"}, args...)...)
	cmd.Env = []string{"HOME=" + filepath.Dir(s.clusterctl)}
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if len(out) == 0 { // status reports problems of the cluster in its exit code
		s.t.Fatalf("clusterctl %v: no output: %v", args, err)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

func (s *surfaces) get(path string) string {
	s.t.Helper()
	w := httptest.NewRecorder()
	ctx := access.WithCaller(s.t.Context(), s.caller.Load())
	s.http.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
	if w.Code != http.StatusOK {
		s.t.Fatalf("GET %s: %d %s", path, w.Code, w.Body)
	}
	return w.Body.String()
}

// page returns the text of a page of the web UI, with single spaces.
func (s *surfaces) page(path string) string {
	s.t.Helper()
	doc, err := html.Parse(strings.NewReader(s.get(path)))
	s.must(err)
	var b strings.Builder
	for n := range doc.Descendants() {
		if n.Type == html.TextNode {
			b.WriteString(n.Data)
		} else if n.Data != "a" {
			b.WriteByte(' ')
		}
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

func decode[T any](s *surfaces, text string) (out T) {
	s.t.Helper()
	s.must(json.Unmarshal([]byte(text), &out))
	return out
}

// contains fails the test unless the output of a surface has all texts, in any letter case.
func (s *surfaces) contains(surface, output string, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.ToLower(output), strings.ToLower(text)) {
			s.t.Errorf("%s does not show %q:\n%s", surface, text, output)
		}
	}
}

func now() int64 { return time.Now().UnixMilli() }

// app registers an application that user ana has submitted as root, with one executor of one core.
func (s *surfaces) app(changes ...func(*fsm.App)) *fsm.App {
	s.t.Helper()
	s.ports++
	r := s.AppRequest(s.ports)
	r.App.Name, r.App.Profiles[0].Target = fmt.Sprint("job", s.ports), 1
	r.App.User, r.App.Owner, r.App.Admission = "root", "ana", fsm.Admission{Principal: "ana"}
	for _, change := range changes {
		change(&r.App)
	}
	var done fsm.AppRegistered
	s.Do(r, &done)
	a, _ := s.State().App(done.AppID)
	return a
}

// driver is like app for a driver. It is started on a worker unless that is "".
func (s *surfaces) driver(worker string, changes ...func(*fsm.Driver)) string {
	s.t.Helper()
	d := fsm.Driver{Cores: 1, MemoryMB: 128, MainClass: "org.example.Main", Release: fsmtest.Release, Submitted: now(),
		User: "root", Owner: "ana", Admission: fsm.Admission{Principal: "ana"}}
	for _, change := range changes {
		change(&d)
	}
	var done fsm.DriverSubmittedResult
	s.Do(&fsm.SubmitDriver{Driver: d, ID: fsm.IDPattern{Prefix: "driver-"}}, &done)
	if worker != "" {
		var placed fsm.PlanApplied
		s.Do(&fsm.ApplyPlan{At: now(), Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: worker}}},
			&placed)
		if placed.Started != 1 {
			s.t.Fatalf("%s was not started on %s", done.DriverID, worker)
		}
	}
	return done.DriverID
}

// running is like app, but the executor is running on a worker.
func (s *surfaces) running(worker string, changes ...func(*fsm.App)) *fsm.App {
	s.t.Helper()
	a := s.app(changes...)
	s.Do(&fsm.ApplyPlan{At: now(), Executors: []fsm.ExecutorPlacement{
		{AppSeq: a.Seq, WorkerID: worker, Cores: a.Profiles[0].Cores}}}, nil)
	s.Report(a, 0, fsm.ExecutorRunning)
	return a
}

// queue enables queues with one queue, etl.
func (s *surfaces) queue(change func(*fsm.QueueSpec)) {
	s.t.Helper()
	config := fsm.DefaultQueueConfig()
	config.Queues[0].Name = "etl"
	change(&config.Queues[0])
	s.Do(&fsm.ConfigureQueues{Config: config, At: now()}, nil)
}
