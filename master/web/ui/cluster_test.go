package ui

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/utilization"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/scheduler"
)

// now is the time at which the pages of the tests are made: 2026-12-17 10:42:07 UTC.
const now = int64(1797504127000)

const minute, hour = int64(60_000), int64(3_600_000)

// hostile is a name that an application may have.
const hostile = `<script>alert(1)</script>"'><img src=x onerror=alert(2)> ` + "\u202e" + `gnp.exe`

// fakeMaster has a real state; its quorum is invented.
type fakeMaster struct {
	t       testing.TB
	machine *fsm.Machine
	index   uint64
	cluster views.Cluster
	use     *utilization.Snapshot
	history utilization.History
	reach   *views.DriverReach
	connect string // the URL of the gateway
}

func (f *fakeMaster) State() *fsm.State                 { return f.machine.State() }
func (f *fakeMaster) ReadBarrier(context.Context) error { return nil }
func (f *fakeMaster) Leading() bool                     { return f.cluster.Leader == "m2" }
func (f *fakeMaster) URL() string                       { return "spark://m2.example:7077" }
func (f *fakeMaster) LastHeartbeat(string) int64        { return 0 }
func (f *fakeMaster) DriverReach(context.Context, *fsm.App) *views.DriverReach {
	if f.reach == nil {
		return &views.DriverReach{}
	}
	return f.reach
}
func (f *fakeMaster) Cluster() views.Cluster                      { return f.cluster }
func (f *fakeMaster) Scheduling() scheduler.Settings              { return scheduler.DefaultSettings() }
func (f *fakeMaster) Usage(context.Context) *utilization.Snapshot { return f.use }
func (f *fakeMaster) History() utilization.History                { return f.history }

// measure invents what the ALIVE workers use, and samples of some hours.
func (f *fakeMaster) measure() {
	f.use = &utilization.Snapshot{Workers: map[string]*utilization.Worker{}}
	n := 0
	for w := range f.State().Workers() {
		if w.State == fsm.WorkerDead {
			continue
		}
		u := &utilization.Worker{Measured: now - 500, Disk: &utilization.Disk{Free: 412 << 30, Total: 900 << 30}}
		for e := range f.State().ExecutorsOn(w.ID) {
			n++
			u.Executors = append(u.Executors, utilization.Executor{App: e.AppID, ID: e.ID, Amount: utilization.Amount{
				Cores: float64(e.Cores) * float64(n%7+1) / 8, MemoryBytes: int64(e.MemoryMB) << 19}})
		}
		for d := range f.State().DriversOn(w.ID) {
			u.Drivers = append(
				u.Drivers,
				utilization.Driver{Run: d.RunID, Amount: utilization.Amount{Cores: 0.34, MemoryBytes: 1 << 30}},
			)
		}
		for i, address := range w.Resources["gpu"] {
			u.GPUs = append(u.GPUs, utilization.GPU{Address: address, Load: float64(i) / 4, MemoryTotal: 16 << 30})
		}
		u.Sum()
		f.use.Workers[w.ID] = u
	}
	last := utilization.NewSample(f.State(), f.use, time.UnixMilli(now))
	for at := now - 20*hour; at < now; at += minute {
		s := last
		s.At = at - at%minute
		wave := 0.6 + 0.4*math.Sin(float64(at/minute)/70)
		s.CoresAllocated = int(float64(s.Cores) * wave * 0.9)
		s.Used = &utilization.Amount{Cores: float64(s.CoresAllocated) * 0.6}
		if s.CoresWaited = 0; wave > 0.9 {
			s.CoresWaited = s.Cores / 10
		}
		f.history = append(f.history, s)
	}
}

func newMaster(t testing.TB) *fakeMaster {
	t.Helper()
	f := &fakeMaster{t: t, machine: fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }})}
	f.cluster = views.Cluster{ClusterID: "c-1", Leader: "m1", Term: 42, GossipKey: true, Format: 1, Healthy: true,
		FailureTolerance: 1, Voters: 3, CommitMedianUS: 1_940, CommitP99US: 12_700}
	for _, id := range []string{"m1", "m2", "m3"} {
		f.cluster.Masters = append(f.cluster.Masters, views.MasterInfo{ID: id, Spark: id + ".example:7077",
			Web: "http://" + id + ".example:8080", RPC: id + ".example:7078", Raft: id + ".example:7078",
			Gossip: id + ".example:7946", Leader: id == "m1", Alive: true, Member: true, Voter: true, Healthy: true,
			Version: "0.9.0", Index: 8_214_903, Started: now - 60*hour})
	}
	return f
}

// do applies a command, which must not be refused.
func (f *fakeMaster) do(c fsm.Command, result any) {
	f.t.Helper()
	if err := f.by(nil, c, result); err != nil {
		f.t.Fatalf("%T: %v", c, err)
	}
}

// by applies a command that a client has asked for.
func (f *fakeMaster) by(o *history.Origin, c fsm.Command, result any) error {
	f.index++
	request := fsm.Request{Origin: o}
	return fsm.DecodeResult(f.machine.Apply(f.index, 1, [][]byte{request.Encode(c)})[0], result)
}

// ana is a person who asks for changes.
func ana(at int64) *history.Origin {
	return &history.Origin{User: "ana", Via: history.ViaClusterctl, Address: "10.0.0.7", Master: "m3", At: at}
}

func (f *fakeMaster) worker(host string, cores, memoryMB int, resources map[string][]string) string {
	f.t.Helper()
	id := "worker-20261214081502-" + host + "-7079"
	f.do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: id, Host: host, Port: 7079, Cores: cores, MemoryMB: memoryMB,
		WebUIURL: "http://" + host + ":8081", Kind: fsm.WorkerFiresteel, Releases: []string{"3.4/2.12", "4.1/2.13"},
		Resources: resources, Incarnation: "i", Registered: now - 70*hour, Version: "0.9.0"}}, nil)
	return id
}

// app registers an application and places its executors on workers.
func (f *fakeMaster) app(name, user string, n int, ago int64, needs []fsm.ResourceAmount, on ...string) string {
	f.t.Helper()
	var done fsm.AppRegistered
	f.do(&fsm.RegisterApplication{
		App: fsm.App{
			Name: name, User: user, MaxCores: fsm.Unlimited, Release: "3.4/2.12", DriverHost: "d.example",
			DriverPort: 1 + int(f.index%60000), Submitted: now - ago, UIURL: "http://d.example:4040",
			Profiles: []fsm.Profile{{Cores: 4, MemoryMB: 8 << 10, Resources: needs, Target: n}},
		},
		ID: fsm.IDPattern{Prefix: "app-20261217063002-", Width: 4}, Retained: 2000,
	}, &done)
	a, _ := f.State().App(done.AppID)
	plan := &fsm.ApplyPlan{At: now - ago + 100}
	for _, w := range on {
		plan.Executors = append(plan.Executors, fsm.ExecutorPlacement{AppSeq: a.Seq, WorkerID: w, Cores: 4})
	}
	f.do(plan, nil)
	for i, w := range on {
		f.do(&fsm.ExecutorStateChanged{AppID: a.ID, ID: i, State: fsm.ExecutorRunning, At: now - ago + 2000,
			MaxRetries: 10, WorkerID: w}, nil)
	}
	return a.ID
}

func (f *fakeMaster) driver(class string, supervise bool, ago int64, on string) string {
	f.t.Helper()
	var done fsm.DriverSubmittedResult
	f.do(&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 1, MemoryMB: 2048, MainClass: class, Release: "3.4/2.12",
		Supervise: supervise, Submitted: now - ago},
		ID: fsm.IDPattern{Prefix: "driver-20261217062957-", Width: 4}}, &done)
	if on != "" {
		f.do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: on}},
			At: now - ago + 100}, nil)
	}
	return done.DriverID
}

// busy is a cluster with one of everything that the pages show.
func busy(t testing.TB) *fakeMaster {
	t.Helper()
	f := newMaster(t)
	gpus := map[string][]string{"gpu": {"0", "1", "2", "3"}}
	w := []string{}
	for i := range 8 {
		var r map[string][]string
		if i > 5 {
			r = gpus
		}
		w = append(w, f.worker(fmt.Sprintf("w%04d", i+1), 32, 124<<10, r))
	}
	gpu := []fsm.ResourceAmount{{Name: "gpu", Amount: 2}}
	f.app("nightly-ledger-reconciliation-emea-apac-backfill-2026-11", "finance-batch", 6, 4*hour, nil,
		w[0], w[1], w[2], w[3])
	f.app("llm-corpus-dedup", "ml-platform", 4, 12*hour, gpu, w[6], w[6], w[7], w[7])
	f.app("fraud-graph-embeddings", "ml-platform", 12, 18*minute, gpu)
	f.app(hostile, "mallory", 2, 3*minute, nil, w[0])
	done := f.app("ad-auction-replay", "ads", 1, 40*minute, nil, w[1])
	f.do(&fsm.FinishApplication{AppID: done, State: fsm.AppFinished, At: now - 14*minute, Retained: 200}, nil)
	failed := f.app("geo-enrichment-canary", "etl", 1, 5*minute, nil, w[2])
	f.do(&fsm.FinishApplication{AppID: failed, State: fsm.AppFailed, At: now - 2*minute, Retained: 200,
		Message: "executors failed 10 times in a row: exit code 1"}, nil)
	f.driver("org.acme.ledger.Reconcile", true, 4*hour, w[0])
	for range 3 {
		f.driver("org.acme.reports.TenantReport", false, 7*minute, "")
	}
	killed := f.driver("org.acme.etl.LoadRates", false, hour, "")
	kill := &fsm.KillDriver{ID: killed, At: now - 50*minute, Retained: 200}
	if err := f.by(ana(now-50*minute), kill, nil); err != nil {
		t.Fatal(err)
	}
	f.failures(w)
	f.do(&fsm.SuspectWorker{ID: w[3], Since: now - 3100, Reason: "it did not answer m1 and two other workers",
		At: now - 3100}, nil)
	f.do(&fsm.DecommissionWorker{ID: w[2], At: now - 2*hour}, nil)
	f.do(&fsm.DecommissionWorker{ID: w[4], At: now - 2*hour}, nil)
	f.do(&fsm.WorkerLost{ID: w[5], At: now - hour, Reason: "no heartbeat since 09:40:58", Retained: 200}, nil)
	if err := f.State().Invariants(); err != nil {
		t.Fatal(err)
	}
	f.measure()
	return f
}

// failures lets executors of an application fail in several ways, and the leader change.
func (f *fakeMaster) failures(w []string) {
	f.t.Helper()
	for i, x := range []history.Failover{
		{Term: 40, To: "m1", Ready: now - 70*hour, Cause: history.FirstLeader},
		{Term: 41, From: "m1", To: "m3", Ready: now - 26*hour, DurationUS: 16_400, Cause: history.HandedOver},
		{Term: 42, From: "m3", To: "m1", Ready: now - 2*hour, DurationUS: 58_210, Cause: history.ProcessEnded,
			Reason: "its connections broke"},
	} {
		x.LastContact = x.Ready - int64(i)
		f.do(&fsm.RecordFailover{Failover: x}, nil)
	}
	app := f.app("geo-tiles", "maps", 6, 3*hour, nil, w[0], w[1], w[6], w[7], w[1])
	exit := func(id int, on string, state fsm.ExecutorState, code int, at int64) {
		f.do(&fsm.ExecutorStateChanged{AppID: app, ID: id, State: state, At: at, MaxRetries: 10, WorkerID: on,
			ExitStatus: &code, Retained: 200}, nil)
	}
	exit(1, w[1], fsm.ExecutorExited, 137, now-61*minute)
	exit(2, w[6], fsm.ExecutorExited, 52, now-30*minute)
	exit(3, w[7], fsm.ExecutorExited, 0, now-20*minute)
	a, _ := f.State().App(app)
	f.do(&fsm.ApplyPlan{At: now - 61*minute + 300, Executors: []fsm.ExecutorPlacement{
		{AppSeq: a.Seq, WorkerID: w[0], Cores: 4}}}, nil)
}

// lost is a busy cluster as a master sees it that reaches no other.
func lost(t testing.TB) *fakeMaster {
	t.Helper()
	f := busy(t)
	f.cluster.Leader, f.cluster.FailureTolerance = "", 0
	for i := range f.cluster.Masters {
		m := &f.cluster.Masters[i]
		m.Leader, m.Healthy, m.Alive = false, false, m.ID == "m2"
		if !m.Alive {
			m.LastSeen = now - 14_000
		}
	}
	return f
}

// large is a cluster with many workers and applications.
func large(t testing.TB, workers, apps int) *fakeMaster {
	t.Helper()
	f := newMaster(t)
	ids := []string{}
	for i := range workers {
		ids = append(ids, f.worker(fmt.Sprintf("w%04d", i+1), 32, 124<<10, nil))
	}
	for i := range apps {
		f.app(fmt.Sprintf("application %d", i), "etl", 3, int64(i)*minute, nil, ids[i%workers], ids[(i*7+1)%workers])
	}
	return f
}

func newServer(f *fakeMaster, settings config.Master) *Server {
	settings.UI.KillEnabled = true
	actions := web.Actions{Operator: struct{ web.Operator }{}, Queues: struct{ web.QueueOperator }{},
		KillEnabled: true, Allow: web.AllowAll}
	other := web.Handler(f, actions)
	other.HandleFunc("GET /logPage/", func(w http.ResponseWriter, _ *http.Request) {}) // those of package master/logs
	return New(Config{MasterID: "m2", Master: f, Settings: settings, Actions: actions,
		Other: other, Now: func() time.Time { return time.UnixMilli(now) }, Logs: fakeLog, Users: teamUsers,
		ConnectURL:   func() string { return f.connect },
		LoginCommand: func() string { return "clusterctl --address m1.example:7078,m2.example:7078 login" }})
}

// fakeLog is the end of every log.
func fakeLog(_ context.Context, _ string, _ int, _ string, _ int) (LogEnd, error) {
	return LogEnd{Text: []byte("26/12/17 10:40:49 INFO Executor: Running task 4021.0 in stage 31.0 (TID 88210)\n" +
		"26/12/17 10:40:51 WARN TaskMemoryManager: Failed to allocate a page (67108864 bytes), try again\n" +
		"26/12/17 10:40:52 ERROR " + hostile + "\n")}, nil
}

// slowLog answers when release closes. Each question is told to asked.
func slowLog(release, asked chan struct{}) func(context.Context, logName, int) (LogEnd, error) {
	return func(context.Context, logName, int) (LogEnd, error) {
		asked <- struct{}{}
		<-release
		return LogEnd{Text: []byte("it answers\n")}, nil
	}
}

func newRequest(path string) *http.Request { return httptest.NewRequest(http.MethodGet, path, nil) }

// get returns a page.
func get(t testing.TB, s http.Handler, path string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	s.ServeHTTP(w, newRequest(path))
	return w
}
