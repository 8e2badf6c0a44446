package metrics

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/spark/messages"
)

// busy has one worker with a GPU, one drained and one dead; an application that runs, one that
// waits, and one that has ended; a driver that waits.
func busy(t *testing.T) *cluster {
	c := newCluster(t)
	c.do(
		worker(1, map[string][]string{"gpu": {"0", "1"}}),
		worker(2, nil),
		worker(3, nil),
		app(1, 4),
		app(2, 64),
		app(3, 1),
		&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 99, MemoryMB: 1, MainClass: "M", Release: "b", Submitted: 1000},
			ID: fsm.IDPattern{Prefix: "driver-", Width: 4}},
	)
	c.do(&fsm.ApplyPlan{Executors: []fsm.ExecutorPlacement{{AppSeq: 1, WorkerID: "worker-0001", Cores: 2},
		{AppSeq: 1, WorkerID: "worker-0001", Cores: 2}}, At: 1600})
	c.do(
		&fsm.ExecutorStateChanged{AppID: "app-0000", ID: 0, State: fsm.ExecutorRunning, At: 4100, MaxRetries: 10,
			WorkerID: "worker-0001"},
		&fsm.FinishApplication{AppID: "app-0002", State: fsm.AppFinished, At: 5000, Retained: 10},
		&fsm.DecommissionWorker{
			ID: "worker-0002",
			At: 5000,
		},
		&fsm.WorkerLost{ID: "worker-0003", At: 5000, Reason: "gone"},
		&fsm.RecordFailover{Failover: history.Failover{Term: 7, To: "m1", DurationUS: 58_000}},
	)
	return c
}

func TestLeader(t *testing.T) {
	t.Parallel()
	c := busy(t)
	c.Committed(3 * time.Millisecond)
	c.Submitted(false, nil)
	c.Submitted(true, nil)
	c.Submitted(false, errors.New("no leader"))
	c.Received("RegisterWorker", nil)
	wantLines(t, scrape(t, c.Handler(http.NotFoundHandler())), `
firesteel_raft_is_leader 1
firesteel_raft_term 7
firesteel_raft_member_lag_entries{master="m2"} 3
firesteel_quorum_failure_tolerance 1
firesteel_quorum_voters 3
firesteel_failover_seconds 0.058
firesteel_workers{state="alive"} 1
firesteel_workers{state="dead"} 1
firesteel_workers{state="decommissioned"} 1
firesteel_cores{state="used"} 4
firesteel_cores{state="free"} 12
firesteel_cores{state="draining"} 16
firesteel_memory_bytes{state="used"} 2.147483648e+09
firesteel_resource_units{resource="gpu",state="free"} 2
firesteel_apps{state="running"} 1
firesteel_apps{state="waiting"} 1
firesteel_drivers{state="submitted"} 1
firesteel_executors{state="running"} 1
firesteel_executors{state="launching"} 1
firesteel_waiting_apps{reason="waits_for_room"} 1
firesteel_waiting_apps{reason="no_workers"} 0
firesteel_waiting_drivers{reason="too_large"} 1
firesteel_pending_cores{reason="too_large"} 99
firesteel_queue_wait_seconds_sum{kind="app"} 0.6
firesteel_queue_wait_seconds_count{kind="app"} 1
firesteel_executor_launch_seconds_sum 2.5
firesteel_executor_launches_total 2
firesteel_apps_ended_total{state="finished"} 1
firesteel_workers_removed_total 1
firesteel_raft_commit_seconds_count 1
firesteel_submissions_total{result="accepted"} 1
firesteel_submissions_total{result="repeated"} 1
firesteel_submissions_total{result="unavailable"} 1
firesteel_rpc_requests_total{code="ok",type="RegisterWorker"} 1
`)
}

// Figures of the cluster come from the leader alone, or a sum over masters would be wrong.
func TestFollower(t *testing.T) {
	t.Parallel()
	c := busy(t)
	c.leading = false
	got := scrape(t, c.Handler(http.NotFoundHandler()))
	wantLines(t, got, "firesteel_raft_is_leader 0\nfiresteel_raft_has_leader 1")
	for _, name := range []string{"workers", "cores", "apps", "waiting_apps", "quorum_failure_tolerance"} {
		if strings.Contains(got, prefix+name+"{") || strings.Contains(got, prefix+name+" ") {
			t.Errorf("a follower exports %s%s", prefix, name)
		}
	}
}

func TestWorkerMetrics(t *testing.T) {
	t.Parallel()
	f := WorkerFigures{Cores: 8, CoresUsed: 3, MemoryMB: 4096, MemoryUsed: 1024, Executors: 2, Drivers: 1,
		DiskUsed: 30, DiskTotal: 100}
	w := NewWorker(WorkerDeps{Figures: func() WorkerFigures { return f }})
	w.ExecutorEnded(messages.ExecutorLost)
	w.Deleted(1 << 20)
	h := w.Handler(http.NotFoundHandler())
	wantLines(t, scrape(t, h), `
firesteel_worker_connected 0
firesteel_worker_cores{state="free"} 5
firesteel_worker_memory_bytes{state="used"} 1.073741824e+09
firesteel_worker_processes{kind="executor"} 2
firesteel_worker_disk_free_bytes 70
firesteel_worker_processes_ended_total{kind="executor",state="lost"} 1
firesteel_worker_deleted_bytes_total 1.048576e+06
`)
	if a := get(t, h, "/readyz"); a.Code != http.StatusServiceUnavailable ||
		!strings.Contains(a.Body.String(), "leader") {
		t.Errorf("/readyz without a session: %d %s", a.Code, a.Body)
	}
	f.Connected = true
	if a := get(t, h, "/readyz"); a.Code != http.StatusOK {
		t.Errorf("/readyz with a session: %d %s", a.Code, a.Body)
	}
}

func TestProbes(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	h := c.Handler(http.NotFoundHandler())
	if a := get(t, h, "/readyz"); a.Code != http.StatusOK || a.Body.String() != "ok\n" {
		t.Errorf("/readyz: %d %s", a.Code, a.Body)
	}
	c.ready = errors.New("no master leads: m2 and m3 are gone")
	if a := get(t, h, "/readyz"); a.Code != http.StatusServiceUnavailable || a.Body.String() != c.ready.Error()+"\n" {
		t.Errorf("/readyz without a leader: %d %s", a.Code, a.Body)
	}
	if a := get(t, h, "/healthz"); a.Code != http.StatusOK {
		t.Errorf("/healthz: %d: a restart would not help", a.Code)
	}
	if a := get(t, h, "/other"); a.Code != http.StatusNotFound {
		t.Errorf("/other: %d, want that of the pages", a.Code)
	}
}

func TestTargets(t *testing.T) {
	t.Parallel()
	a := get(t, busy(t).Handler(nil), "/metrics/targets")
	if want := `[{"targets":["h1:8080","w1:8081","w2:8081"]}]` + "\n"; a.Body.String() != want {
		t.Errorf("got %s, want %s", a.Body, want)
	}
	if got := a.Header().Get("Content-Type"); got != "application/json" { // Prometheus refuses others
		t.Errorf("Content-Type %s", got)
	}
}

// TestNames checks Prometheus' rules for names, units and help texts.
func TestNames(t *testing.T) {
	t.Parallel()
	w := NewWorker(WorkerDeps{Figures: func() WorkerFigures { return WorkerFigures{DiskTotal: 1} }})
	for role, h := range map[string]http.Handler{"master": busy(t).Handler(nil), "worker": w.Handler(nil)} {
		problems, err := promlint.New(get(t, h, "/metrics").Body).Lint()
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range problems {
			t.Errorf("%s: %s: %s", role, p.Metric, p.Text)
		}
	}
}

// TestSeriesAreBounded: neither the size of the cluster nor names that workers make up add series.
func TestSeriesAreBounded(t *testing.T) {
	t.Parallel()
	few, many := busy(t), large(t, 1000, 1000)
	hostile := map[string][]string{"\xff\xfe": {"0"}}
	for i := range 1000 {
		hostile[fmt.Sprintf("made-up-%d", i)] = []string{"0"}
	}
	many.do(worker(5000, hostile))
	count := func(c *cluster) int { return strings.Count(scrape(t, c.Handler(nil)), "\n") }
	if got, limit := count(many), count(few)+3*(maxResources+1); got > limit {
		t.Errorf("%d series with 1,000 workers and 10,000 executors, want at most %d", got, limit)
	}
}

// large returns a cluster with 10 executors of each application.
func large(t testing.TB, workers, apps int) *cluster {
	c := newCluster(t)
	for i := range workers {
		c.do(worker(i, nil))
	}
	for i := range apps {
		c.do(app(i, 20))
		p := &fsm.ApplyPlan{At: 2000}
		for n := range 10 {
			p.Executors = append(p.Executors, fsm.ExecutorPlacement{AppSeq: uint64(i + 1), Cores: 1,
				WorkerID: fmt.Sprintf("worker-%04d", (10*i+n)%workers)})
		}
		c.do(p)
	}
	return c
}

func BenchmarkScrape(b *testing.B) {
	c := large(b, 1000, 1000)
	h := c.Handler(nil)
	for b.Loop() {
		scrape(b, h)
	}
}
