package metrics

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/raftnode"
)

// cluster is a state machine and the metrics of the master that has it.
type cluster struct {
	t       testing.TB
	machine *fsm.Machine
	events  *fsm.Subscription
	leading bool
	ready   error
	index   uint64
	*Master
}

func newCluster(t testing.TB) *cluster {
	c := &cluster{t: t, leading: true, machine: fsm.New(fsm.Config{Fatal: func(err error) { panic(err) }})}
	_, c.events = c.machine.Subscribe()
	t.Cleanup(c.events.Close)
	c.Master = NewMaster(MasterDeps{
		State: c.machine.State, Leading: func() bool { return c.leading },
		Raft: func() raftnode.Stats { return raftnode.Stats{Term: 7, LeaderID: "m1", Last: 12, Commit: 11} },
		Cluster: func() view.Cluster {
			return view.Cluster{Healthy: true, FailureTolerance: 1, Masters: []view.MasterInfo{
				{
					ID:     "m1",
					Web:    "http://h1:8080",
					Member: true,
					Voter:  true,
				}, {ID: "m2", Member: true, Voter: true, Lag: 3},
				{ID: "m3", Member: true, Voter: true}, {ID: "new"}}}
		},
		Ready: func(context.Context) error { return c.ready },
	})
	return c
}

// do applies commands, none of which may be refused, and hands their events to the metrics.
func (c *cluster) do(cmds ...fsm.Command) {
	c.t.Helper()
	var raw [][]byte
	for _, cmd := range cmds {
		raw = append(raw, fsm.Encode(cmd, ""))
	}
	c.index++
	for i, result := range c.machine.Apply(c.index, 1, raw) {
		if err := fsm.DecodeResult(result, nil); err != nil {
			c.t.Fatalf("%T: %v", cmds[i], err)
		}
	}
	_, events, err := c.events.Next(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, ev := range events {
		c.Handle(ev)
	}
}

func worker(n int, resources map[string][]string) *fsm.RegisterWorker {
	return &fsm.RegisterWorker{Worker: fsm.Worker{ID: fmt.Sprintf("worker-%04d", n), Host: "h", Port: n + 1, Cores: 16,
		MemoryMB: 16 << 10, Kind: fsm.WorkerFiresteel, Releases: []string{"b"}, Resources: resources, Incarnation: "i",
		Registered: 1, WebUIURL: fmt.Sprintf("http://w%d:8081", n)}}
}

func app(n, cores int) *fsm.RegisterApplication {
	return &fsm.RegisterApplication{App: fsm.App{Name: "nightly job", User: "etl", MaxCores: cores, Release: "b",
		DriverHost: "d", DriverPort: n + 1, Submitted: 1000,
		Profiles: []fsm.Profile{{Cores: 2, MemoryMB: 1024, Target: 100}}},
		ID: fsm.IDPattern{Prefix: "app-", Width: 4}, Retained: 10}
}

// get returns the answer of a handler.
func get(t testing.TB, h http.Handler, path string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w
}

// scrape returns the lines of /metrics that are not of the Go runtime or the process.
func scrape(t testing.TB, h http.Handler) string {
	t.Helper()
	w := get(t, h, "/metrics")
	if w.Code != http.StatusOK {
		t.Fatalf("GET /metrics: %d %s", w.Code, w.Body)
	}
	var lines []string
	for line := range strings.Lines(w.Body.String()) {
		if strings.HasPrefix(line, prefix) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

// wantLines checks that all of these lines are there.
func wantLines(t *testing.T, got, want string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(want) + "\n") {
		if line = strings.TrimSpace(line); !strings.Contains("\n"+got, "\n"+line+"\n") {
			t.Errorf("no line %s", line)
		}
	}
	if t.Failed() {
		t.Log(got)
	}
}
