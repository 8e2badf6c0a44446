package worker

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/measure"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"github.com/firesteel/firesteel/worker/uplink/session"
	"github.com/firesteel/firesteel/worker/workertest"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// cluster serves GET /v1/cluster for a set of fake masters.
type cluster struct {
	mu      sync.Mutex
	leaders []string // gRPC addresses, the leader's first
	asked   atomic.Int32
	addr    string
}

func startCluster(t *testing.T, masters ...string) *cluster {
	c := &cluster{leaders: masters}
	c.addr = workertest.Serve(t, func(w http.ResponseWriter, _ *http.Request) {
		c.asked.Add(1)
		c.mu.Lock()
		defer c.mu.Unlock()
		view := map[string]any{"clusterId": "c", "gossipKey": true} // keeps the worker, which has no key, out of gossip
		var list []map[string]any
		for i, addr := range c.leaders {
			list = append(list, map[string]any{"id": fmt.Sprint("m", i), "rpc": addr, "leader": i == 0})
		}
		view["masters"] = list
		_ = json.NewEncoder(w).Encode(view)
	})
	return c
}

func (c *cluster) is(masters ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaders = masters
}

// newWorker returns a worker of a fake cluster, whose JVMs are a script.
func newWorker(t *testing.T, script string, c *cluster, adjust ...func(*Worker)) *Worker {
	t.Helper()
	w := &Worker{
		log: workertest.Silent(), id: "w1", incarnation: rand.Text(), outbox: session.NewOutbox(),
		failed:    make(chan error, 1),
		sparkPort: sparkPort{address: &net.TCPAddr{Port: 4000}},
		masters:   discovery.NewMasterList([]string{c.addr}),
		cfg: Config{Masters: []string{c.addr},
			Spark: config.Worker{Host: "127.0.0.1", Cores: 4, MemoryMiB: 1024}},
	}
	w.metrics = metrics.NewWorker(metrics.WorkerDeps{Figures: w.figures})
	w.meter = measure.New(measure.Config{Log: w.log, WorkDir: t.TempDir(), Running: w.processes})
	w.cfg.Spark.WorkDir = t.TempDir()
	if err := w.openHomes(); err != nil {
		t.Fatal(err)
	}
	w.loadData()
	w.newIsolation()
	w.newClient()
	w.openDiskGuard()
	runWithScript(t, w, script)
	w.session = &session.Session{Log: workertest.Silent(), Worker: commands{w}, Terms: &w.terms, Outbox: w.outbox,
		Lease: lease.New(time.Minute, nil)}
	w.ctx, w.cancel = context.WithCancelCause(context.Background())
	w.close = sync.OnceValue(w.closeAll)
	for _, f := range adjust {
		f(w)
	}
	w.wg.Go(w.followLeader)
	t.Cleanup(func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
	})
	return w
}

// seen are the events at fake masters, in order.
type seen chan string

func (s seen) want(t *testing.T, want string) {
	t.Helper()
	select {
	case got := <-s:
		if got != want {
			t.Fatalf("saw %q, want %q", got, want)
		}
	case <-time.After(workertest.Patience):
		t.Fatalf("%q did not happen", want)
	}
}

func listOf(h *clusterpb.Hello) string {
	var out []string
	for _, e := range h.GetExecutors() {
		s := fmt.Sprintf("%d %s", e.GetExecutorId(), strings.TrimPrefix(e.GetState().String(), "EXECUTOR_STATE_"))
		if e.ExitStatus != nil {
			s += fmt.Sprintf(" (%d)", e.GetExitStatus())
		}
		out = append(out, s)
	}
	return "[" + strings.Join(out, ", ") + "]"
}

// A master uses this name to check that the process at a worker's address is the one that has
// registered.
func TestWorkerIsKnownByItsIncarnation(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{"Worker": true, rpc.IncarnationEndpoint("this-process"): true,
		rpc.IncarnationEndpoint("another"): false} {
		if _, ok := endpoints(workertest.Silent(), "this-process")[name]; ok != want {
			t.Errorf("endpoint %s: %v, want %v", name, ok, want)
		}
	}
}

func TestWorkerFollowsTheHint(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	lead := startLeader(t, func(x *served) error {
		x.welcome(1)
		s <- "session"
		<-x.stream.Context().Done()
		return nil
	})
	standby := startLeader(t, func(*served) error {
		s <- "asked a follower"
		return (&rpc.NotLeaderError{LeaderID: "m9", LeaderRPC: lead.addr}).GRPCStatus().Err()
	})
	w := newWorker(t, "exit 0", startCluster(t, standby.addr)) // the leader is not in the list
	s.want(t, "asked a follower")
	s.want(t, "session")
	if err := w.Close(); err != nil {
		t.Error(err)
	}
}

// If the leader dies before it has acknowledged the end of an executor, the end is in the next
// hello.
func TestEndIsReportedUntilItIsAcknowledged(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	var reported *clusterpb.ExecutorReport
	dies := startLeader(t, func(x *served) error {
		s <- "list " + listOf(x.hello)
		x.welcome(1)
		for range 2 {
			m, err := x.next()
			if err != nil {
				return err
			}
			reported = m.GetExecutor()
			s <- reported.GetState().String()
		}
		return status.Error(codes.Unavailable, "dead before it was committed")
	})
	c := startCluster(t, dies.addr)
	w := newWorker(t, "exit 3", c)
	s.want(t, "list []")
	next := startLeader(t, func(x *served) error {
		if term := x.hello.GetSeenTerm(); term != 1 && len(x.hello.GetExecutors()) > 0 {
			s <- fmt.Sprintf("it has seen term %d", term)
		}
		s <- "list " + listOf(x.hello)
		x.welcome(2)
		for _, e := range x.hello.GetExecutors() {
			x.ack(2, e)
		}
		x.launch(2, "nothing that could run", 7)
		m, err := x.next()
		if err != nil {
			return err
		}
		s <- "launch " + m.GetExecutor().GetState().String() + " " + fmt.Sprint(m.GetExecutor().GetMessage() != "")
		return status.Error(codes.Unavailable, "again")
	})
	c.is(next.addr)
	w.executors.Start(executorSpec(t))
	s.want(t, "EXECUTOR_STATE_RUNNING")
	s.want(t, "EXECUTOR_STATE_EXITED")
	s.want(t, "list [0 EXITED (3)]")
	s.want(t, "launch EXECUTOR_STATE_FAILED true")
	s.want(t, "list []")
}

func TestAckOfRunningKeepsTheEnd(t *testing.T) {
	t.Parallel()
	w := newWorker(t, "exit 0", startCluster(t))
	w.executors.Start(executorSpec(t))
	for len(w.executors.Finished()) == 0 {
		<-w.outbox.Wake()
	}
	// late
	commands{w}.ExecutorAcknowledged(&clusterpb.ExecutorAck{AppId: "app-1",
		State: clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING})
	if got := listOf(commands{w}.Hello()); got != "[0 EXITED (0)]" {
		t.Errorf("the list is %s", got)
	}
	commands{w}.ExecutorAcknowledged(&clusterpb.ExecutorAck{AppId: "app-1",
		State: clusterpb.ExecutorState_EXECUTOR_STATE_EXITED})
	if got := listOf(commands{w}.Hello()); got != "[]" {
		t.Errorf("the list is %s", got)
	}
}

func TestRefusedWorkerGivesUpUnlessItRunsSomething(t *testing.T) {
	t.Parallel()
	var refuse atomic.Bool
	s := make(seen, 100)
	lead := startLeader(t, func(x *served) error {
		if refuse.Load() {
			s <- "refused"
			return status.Error(codes.AlreadyExists, "worker id w1 is held by a live worker")
		}
		x.welcome(1)
		s <- "session"
		_, err := x.next()
		return err
	})
	w := newWorker(t, "exec sleep 1000", startCluster(t, lead.addr))
	s.want(t, "session")
	refuse.Store(true)
	w.executors.Start(executorSpec(t)) // its report ends the session
	s.want(t, "refused")
	s.want(t, "refused")
	select {
	case err := <-w.Done():
		t.Fatalf("it gave up what runs: %v", err)
	default:
	}
	w.executors.Kill(fsm.ExecutorKey{AppID: "app-1"}, "test")
	select {
	case err := <-w.Done():
		if !errors.Is(err, session.ErrRefused) || !strings.Contains(err.Error(), "worker id w1 is held") {
			t.Error(err)
		}
	case <-time.After(workertest.Patience):
		t.Error("the worker goes on")
	}
	for { // so that no sender blocks
		select {
		case <-s:
			continue
		default:
		}
		break
	}
}

// A stopping worker has itself drained before it ends its executors, and refuses new ones.
func TestCloseDrainsFirstAndSaysGoodbyeLast(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	lead := startLeader(t, func(x *served) error {
		x.welcome(1)
		s <- "session"
		for {
			m, err := x.next()
			switch {
			case err != nil:
				return err
			case m.GetDecommissioning() != nil:
				s <- "drain me"
				x.launch(1, "app-2", 7) // was placed before
				if m, err = x.next(); err != nil {
					return err
				}
				s <- m.GetExecutor().GetAppId() + " " + m.GetExecutor().GetState().String()
				x.decommission()
				continue
			case m.GetGoodbye() != nil:
				s <- "goodbye"
				return status.Error(codes.Aborted, "bye")
			}
			s <- m.GetExecutor().GetState().String()
		}
	})
	c := startCluster(t, lead.addr)
	w := newWorker(t, "exec sleep 1000", c)
	s.want(t, "session")
	w.executors.Start(executorSpec(t))
	s.want(t, "EXECUTOR_STATE_RUNNING")
	began := time.Now()
	if err := errors.Join(w.Close(), w.Close()); err != nil {
		t.Error(err)
	}
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("Close took %s", took)
	}
	s.want(t, "drain me")
	s.want(t, "app-2 EXECUTOR_STATE_LOST")
	s.want(t, "EXECUTOR_STATE_KILLED")
	s.want(t, "goodbye")
	if len(s) != 0 {
		t.Errorf("after its goodbye: %s", <-s)
	}
}

// Close must not wait for a leader that does not react to the goodbye.
func TestCloseDoesNotWaitForTheLeader(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	lead := startLeader(t, func(x *served) error {
		x.welcome(1)
		if _, err := x.stream.Recv(); err != nil { // a heartbeat: the worker has its welcome
			return err
		}
		s <- "session"
		<-x.stream.Context().Done()
		return nil
	})
	w := newWorker(t, "exit 0", startCluster(t, lead.addr))
	s.want(t, "session")
	began := time.Now()
	if err := w.Close(); err != nil {
		t.Error(err)
	}
	if took := time.Since(began); took < goodbyeTimeout || took > 10*goodbyeTimeout {
		t.Errorf("Close took %s", took)
	}
}

// The worker never stops looking for a master, and finds one that starts later.
func TestWorkerOutlastsAllMasters(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	first := startLeader(t, func(x *served) error {
		x.welcome(1)
		s <- "first"
		<-x.stream.Context().Done()
		return nil
	})
	c := startCluster(t, first.addr)
	w := newWorker(t, "exec sleep 1000", c)
	s.want(t, "first")
	w.executors.Start(executorSpec(t))
	first.stop()
	before := c.asked.Load()
	deadline := time.Now().Add(workertest.Patience)
	for c.asked.Load() < before+3 && time.Now().Before(deadline) { // three rounds without success
		time.Sleep(time.Millisecond)
	}
	if n := len(w.executors.Running()); n != 1 {
		t.Errorf("%d executors run", n)
	}
	if st := w.Status(); st.MasterURL != "" {
		t.Errorf("its page names %s", st.MasterURL)
	}
	second := startLeader(t, func(x *served) error {
		x.welcome(2)
		s <- "second " + listOf(x.hello)
		<-x.stream.Context().Done()
		return nil
	})
	c.is(first.addr, second.addr)
	s.want(t, "second [0 RUNNING]")
}

// runWithScript sets the executors and drivers of a worker whose JVMs are a script.
func runWithScript(t *testing.T, w *Worker, script string) {
	t.Helper()
	launcher := process.NewLauncher(nil)
	t.Cleanup(launcher.Close)
	common := launch.Config{
		WorkDir: cmp.Or(w.cfg.Spark.WorkDir, t.TempDir()), Launcher: launcher, Logger: workertest.Silent(),
		KillGrace: time.Second, Homes: w.homes,
		Env: config.Env{"PATH": os.Getenv("PATH"), "JAVA_HOME": workertest.FakeJava(t, script)},
	}
	var errExecutors, errDrivers error
	w.executors, errExecutors = launch.NewExecutors(launch.ExecutorsConfig{
		Config: common, LocalDirs: []string{t.TempDir()}, OnReport: w.reportExecutor,
	})
	w.drivers, errDrivers = launch.NewDrivers(launch.DriversConfig{
		Config: common, OnReport: w.reportDriver, Lease: w.lease,
		Fetch: func(context.Context, string, string, map[string]string) (string, error) {
			return "", errors.New("not expected")
		},
	})
	if err := errors.Join(errExecutors, errDrivers); err != nil {
		t.Fatal(err)
	}
}

func executorSpec(t *testing.T) launch.ExecutorSpec {
	t.Helper()
	return launch.ExecutorSpec{AppID: "app-1", Cores: 2, MemoryMiB: 64, SparkHome: workertest.FakeHome(t),
		Command: messages.Command{MainClass: "Main"}}
}

// A cluster grows from one master to three, and the first one dies. The worker, which was started
// with that one alone, finds the new leader, because the old one had sent it the list.
func TestWorkerFindsMastersThatWereAddedLater(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	later := startLeader(t, func(x *served) error {
		s <- "session with m2"
		x.welcome(2)
		<-x.stream.Context().Done()
		return nil
	})
	added := startCluster(t, later.addr)
	var first *cluster
	old := startLeader(t, func(x *served) error {
		s <- "session with m1"
		x.welcome(1)
		x.send(1, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Masters{Masters: &clusterpb.MasterList{
			Masters: []*clusterpb.MasterAddress{{Id: "m1", Spark: first.addr}, {Id: "m2", Spark: added.addr}},
		}}})
		first.is() // m1 returns no masters any more
		return status.Error(codes.Unavailable, "dead")
	})
	first = startCluster(t, old.addr)
	newWorker(t, "exit 0", first)
	s.want(t, "session with m1")
	s.want(t, "session with m2")
}
