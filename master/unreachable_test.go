package master

import (
	"net"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
)

func replaceEarly(cfg *Config) {
	cfg.Spark.Failures = config.DefaultFailures
	cfg.Spark.Failures.ReplaceAfter = 3 * time.Second
}

// The port of w1 accepts connections like that of a hung process, and w2 probes it for the leader.
func TestHungWorkerLosesItsExecutorAndKeepsItsDriver(t *testing.T) {
	t.Parallel()
	m := openOne(t, replaceEarly)
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()
	side := workerSide(t)
	hello := helloOf(side, "w1")
	hello.Port = int32(hung.Addr().(*net.TCPAddr).Port)
	w1 := session(t, m, side, hello)
	w1.welcome()
	var kept fsm.DriverSubmittedResult
	if err := m.quorum.ProposeLocal(t.Context(), &fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: hello.GetHomes()[0].GetBuild()}}, &kept); err != nil {
		t.Fatal(err)
	}
	w1.next()
	driver, _, app := startJob(t, m, 1)
	w1.next()
	w1.report(&clusterpb.ExecutorReport{AppId: app, State: clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING})
	w1.next()
	next[*messages.ExecutorAdded](driver)
	next[*messages.ExecutorUpdated](driver)
	w2 := session(t, m, side, helloOf(side, "w2"))
	w2.welcome()

	w1.silent.Store(true)
	for msg := w2.next(); msg.GetLaunchExecutor() == nil; msg = w2.next() {
		report := new(machine.Config).Examine(t.Context(), msg.GetExamine())
		w2.send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Machine{Machine: report}})
	}
	if u, _ := next[*messages.ExecutorUpdated](driver); u.State != messages.ExecutorLost || u.WorkerHost == "" {
		t.Errorf("the driver is told %+v", u)
	}
	if msg := w1.next(); msg.GetKillExecutor().GetAppId() != app {
		t.Errorf("the worker is told %v", msg)
	}
	s := m.fsm.State()
	d, live := s.Driver(kept.DriverID)
	if !live {
		t.Fatal("the unsupervised driver has ended")
	}
	shown := view.DriverOf(view.NewReader(s, m.scheduling, time.Now()).Driver(d))
	if got := shown.Condition(); got != "RUNNING (unreachable)" {
		t.Errorf("the driver is shown as %s", got)
	}
}
