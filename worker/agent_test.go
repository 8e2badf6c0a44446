package worker

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/sandbox/usertmp"
	"github.com/firesteel/firesteel/worker/workertest"
)

const (
	first      = clusterpb.AgentStart_AGENT_START_FIRST
	reloaded   = clusterpb.AgentStart_AGENT_START_RELOADED
	crashed    = clusterpb.AgentStart_AGENT_START_CRASHED
	rolledBack = clusterpb.AgentStart_AGENT_START_ROLLED_BACK

	exited = clusterpb.ExecutorState_EXECUTOR_STATE_EXITED
)

func (s *testSession) reload() {
	s.send(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Reload{
		Reload: &clusterpb.ReloadAgent{Generation: s.hello.GetAgent().GetGeneration()}}})
}

func (s *testSession) address() string { return config.HostPort("127.0.0.1", int(s.hello.GetPort())) }

func TestAgentsAdoptWhatRuns(t *testing.T) {
	w := startSupervised(t, "spark.shuffle.service.enabled=true",
		fmt.Sprint("spark.shuffle.service.port=", workertest.FreePort(t)))
	s := w.session(first)
	began, shuffle, executor := s.hello, w.nextPID(), w.launchExecutor(s, 0)
	w.launchDriver(s, "driver-1", "", false)
	driver := w.nextPID()

	upgrade := filepath.Join(w.dir, "upgrade")
	w.must(exec.Command("cp", "-L", w.binary, upgrade).Run())
	w.install(upgrade)
	s.reload()
	s.await(func(m *clusterpb.WorkerMessage) bool { return m.GetRestarting() != nil })
	for i, start := range []clusterpb.AgentStart{reloaded, crashed, crashed} {
		if start == crashed {
			w.killAgent()
		}
		s = w.session(start)
		h := s.hello
		if h.GetId() != began.GetId() || h.GetIncarnation() != began.GetIncarnation() ||
			h.GetPort() != began.GetPort() || h.GetWebUiUrl() != began.GetWebUiUrl() || h.GetSeenTerm() != 5 ||
			h.GetClusterId() != "c" || h.GetAgent().GetGeneration() != uint32(i+2) {
			t.Errorf("hello %v, the first was %v", h, began)
		}
		if listOf(h) != "[0 RUNNING]" || len(h.GetDrivers()) != 1 ||
			!slices.Equal(h.GetApplications(), []string{"app-1"}) {
			t.Errorf("hello lists %s, %v, %v", listOf(h), h.GetDrivers(), h.GetApplications())
		}
		// A crash restarts the binary that ran, even if another one is installed or it has been deleted.
		if exe, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", w.agent())); !strings.HasPrefix(exe, upgrade) {
			t.Errorf("the agent runs %s", exe)
		}
		_ = os.Remove(upgrade)
		w.wantAlive(shuffle, executor, driver)
	}
	second := w.launchExecutor(s, 1)
	if dirs, _ := filepath.Glob(filepath.Join(w.dir, "local", "*", "executor-*")); len(dirs) != 1 {
		t.Errorf("scratch directories of one application: %v", dirs)
	}
	if n := strings.Count(w.read("work", "app-1", "0", "stderr"), "Spark Executor Command"); n != 1 {
		t.Errorf("%d headers in the log", n)
	}

	agent := w.agent()
	w.signal(syscall.SIGTERM)
	s.await(func(m *clusterpb.WorkerMessage) bool { return m.GetGoodbye() != nil })
	if code := w.exitCode(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	workertest.AwaitExit(t, agent, shuffle, executor, second, driver)
	for _, lasting := range usertmp.List([]string{filepath.Join(w.dir, "local")}) {
		w.must(os.RemoveAll(string(lasting)))
	}
	for _, dir := range []string{"local", "work/.firesteel/workers"} {
		if left, _ := os.ReadDir(filepath.Join(w.dir, dir)); len(left) > 0 {
			t.Errorf("left in %s: %v", dir, left)
		}
	}
}

func TestExitCodesFromTheGap(t *testing.T) {
	w := startSupervised(t)
	s := w.session(first)
	executor := w.launchExecutor(s, 0)
	w.launchDriver(s, "driver-1", "", false)
	driver := w.nextPID()
	release := w.holdAgents()
	w.killAgent()

	conn, err := net.Dial("tcp", s.address())
	w.must(err)
	defer conn.Close()
	w.must(conn.SetDeadline(time.Now().Add(workertest.Patience)))
	if got, _ := io.ReadAll(conn); string(got) != string(rpc.RestartGreeting(s.hello.GetIncarnation())) {
		t.Errorf("greeting %q", got)
	}
	w.exit7(executor)
	w.exit7(driver)
	release()

	for range 2 { // until they are acknowledged
		s = w.session(crashed)
		if r := s.executor(0, exited); r.GetExitStatus() != 7 {
			t.Errorf("executor: %v", r)
		}
		if r := s.driverEnd("driver-1"); r.GetMessage() != "exit code 7" {
			t.Errorf("driver: %v", r)
		}
		w.killAgent()
	}
	s = w.session(crashed)
	s.ack(5, s.executor(0, exited))
	w.launchExecutor(s, 1)
	w.killAgent()
	if h := w.session(crashed).hello; listOf(h) != "[1 RUNNING]" || h.GetAgent().GetDetail() != "signal: killed" {
		t.Errorf("after the acknowledgement: %s, %v", listOf(h), h.GetAgent())
	}
}

func TestReloadLosesNoLogLine(t *testing.T) {
	w := startSupervised(t, "COUNT=1", "spark.executor.logs.rolling.strategy=size",
		"spark.executor.logs.rolling.maxSize=20000")
	s := w.session(first)
	executor := w.launchExecutor(s, 0)
	for range 4 {
		w.signal(syscall.SIGUSR1)
		s = w.session(reloaded)
	}
	w.exit7(executor)
	s.executor(0, exited)
	stdout := filepath.Join(w.dir, "work", "app-1", "0", "stdout")
	rolled, _ := filepath.Glob(stdout + "--*")
	var all strings.Builder
	for _, file := range append(rolled, stdout) {
		all.WriteString(workertest.ReadFile(t, file))
	}
	lines := strings.Split(strings.TrimSpace(all.String()), "\n")
	for i, line := range lines[:len(lines)-1] {
		if line != strconv.Itoa(i+1) {
			t.Fatalf("line %d is %q", i+1, line)
		}
	}
	if last := lines[len(lines)-1]; last != fmt.Sprint("last ", len(lines)-1) {
		t.Errorf("%d lines end with %q", len(lines), last)
	}
}

func TestFailedReloads(t *testing.T) {
	w := startSupervised(t)
	s := w.session(first)
	executor, agent := w.launchExecutor(s, 0), w.agent()
	good, err := os.Readlink(w.binary)
	w.must(err)
	properties := w.read("properties")
	text := filepath.Join(w.dir, "text")
	workertest.WriteFile(t, text, "not a binary", 0o755)
	for _, c := range []struct{ binary, setting, want string }{
		{"/nowhere", "", "no such file"},
		{text, "", "exec format error"},
		{"/bin/true", "", "did not start as an agent"},
		{good, "spark.worker.cleanup.interval=soon", "spark.worker.cleanup.interval"},
	} {
		w.install(c.binary)
		w.configure(c.setting)
		s.reload()
		m := s.await(func(m *clusterpb.WorkerMessage) bool { return m.GetReloadRefused() != nil })
		if reason := m.GetReloadRefused().GetReason(); !strings.Contains(reason, c.want) || w.agent() != agent {
			t.Errorf("%+v: %q", c, reason)
		}
	}

	workertest.WriteFile(t, filepath.Join(w.dir, "properties"), properties, 0o644)
	w.configure("spark.firesteel.worker.driverLease=7m")
	w.configure("spark.firesteel.worker.shuffle.service.sparkHome=/nowhere")
	workertest.WriteFile(t, filepath.Join(w.dir, "fail-after-takeover"), "", 0o644)
	s.reload()
	h := w.session(rolledBack).hello
	if h.GetAgent().GetDetail() != "broken release" || listOf(h) != "[0 RUNNING]" {
		t.Errorf("%v lists %s", h.GetAgent(), listOf(h))
	}

	w.must(os.Rename(filepath.Join(w.dir, "fail-after-takeover"), filepath.Join(w.dir, "fail-when-ready")))
	w.signal(syscall.SIGUSR1)
	for h = nil; h.GetAgent().GetStart() != rolledBack; { // the failing agent may have sent a hello
		h = receive(t, w.sessions, "a session").hello
	}
	if !strings.HasSuffix(h.GetAgent().GetDetail(), "late failure") || listOf(h) != "[0 RUNNING]" {
		t.Errorf("%v lists %s", h.GetAgent(), listOf(h))
	}
	if !strings.Contains(w.read("log"), "needs a restart of the worker name=spark.firesteel.worker.driverLease") {
		t.Error("the changed lease was not ignored")
	}
	w.wantAlive(executor)
}

// An agent's own children, such as pip, end with the agent, and with the supervisor of an idle worker.
func TestHelpersAreNotOrphaned(t *testing.T) {
	w := startSupervised(t)
	w.session(first)
	workertest.WriteFile(t, filepath.Join(w.dir, "helper"), "", 0o644)
	w.signal(syscall.SIGUSR1)
	w.session(reloaded)
	descendant := w.nextPID()
	w.killAgent()
	workertest.AwaitExit(t, descendant)
	w.session(crashed)
	descendant = w.nextPID()
	w.signal(syscall.SIGKILL)
	workertest.AwaitExit(t, descendant)
}

// The leader launches the driver elsewhere after the lease, so no agent may restart it here.
func TestLeaseExpiresInTheGap(t *testing.T) {
	w := startSupervised(t, "spark.firesteel.worker.driverLease=5s", "spark.worker.driverTerminateTimeout=100ms")
	s := w.session(first)
	w.launchDriver(s, "supervised", "", true)
	supervised := w.nextPID()
	w.launchDriver(s, "plain", "", false)
	plain := w.nextPID()
	release := w.holdAgents()
	w.killAgent()
	workertest.AwaitExit(t, supervised)
	release()
	if r := w.session(crashed).driverEnd("supervised"); r.GetState() != clusterpb.DriverState_DRIVER_STATE_RELAUNCHING {
		t.Errorf("report %v", r)
	}
	if n := strings.Count(w.read("work", "supervised", "stderr"), "Launch Command"); n != 1 {
		t.Errorf("it was started %d times", n)
	}
	w.wantAlive(plain)
}

// Preparation is repeated if it was interrupted, and never after the driver has started.
func TestPreparationAcrossAgents(t *testing.T) {
	w := startSupervised(t, "spark.firesteel.worker.driverLease=10m")
	var requests atomic.Int32
	asked := make(chan struct{})
	server := workertest.Serve(t, func(out http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			close(asked)
			<-r.Context().Done()
		}
		_, _ = io.WriteString(out, "jar")
	})
	w.launchDriver(w.session(first), "driver-1", "http://"+server+"/app.jar", true)
	receive(t, asked, "the download")
	w.killAgent()
	w.session(crashed)
	driver := w.nextPID()

	release := w.holdAgents()
	w.killAgent()
	w.exit7(driver)
	release()
	s := w.session(crashed)
	restarted := w.nextPID() // it is supervised
	w.wantAlive(restarted)

	// Without its file, the driver needs another launch, which is the leader's decision.
	w.must(os.Remove(filepath.Join(w.dir, "work", "driver-1", "app.jar")))
	w.exit7(restarted)
	if r := s.driverEnd("driver-1"); !r.GetTransient() {
		t.Errorf("report = %v, want a transient failure", r)
	}
	if n := requests.Load(); n != 2 {
		t.Errorf("%d downloads", n)
	}
}

func TestDrainAndKillOutliveTheAgent(t *testing.T) {
	w := startSupervised(t, "spark.worker.driverTerminateTimeout=10m")
	s := w.session(first)
	w.launchDriver(s, "driver-1", "", false)
	driver := w.nextPID()
	w.suspend(driver)
	s.send(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_KillDriver{
		KillDriver: &clusterpb.KillDriver{RunId: "driver-1"}}})
	executor := w.launchExecutor(s, 0) // after the kill
	release := w.holdAgents()
	w.killAgent()
	w.signal(syscall.SIGPWR)
	w.must(syscall.Kill(driver, syscall.SIGKILL))
	release()
	s = w.session(crashed)
	if !s.hello.GetDecommissionRequested() {
		s.await(func(m *clusterpb.WorkerMessage) bool { return m.GetDecommissioning() != nil })
	}
	w.signal(syscall.SIGUSR1)
	s = w.session(reloaded)
	if r := s.driverEnd("driver-1"); r.GetState() != clusterpb.DriverState_DRIVER_STATE_KILLED {
		t.Errorf("report %v", r)
	}
	if !s.hello.GetDecommissioned() || listOf(s.hello) != "[0 RUNNING]" {
		t.Errorf("hello %v", s.hello)
	}
	w.wantAlive(executor)
}

func TestAdoptedProcessesKeepAccountAndMemoryLimit(t *testing.T) {
	workertest.OtherUsers(t)
	limits, err := cgroups.Open(0)
	if errors.Is(err, cgroups.ErrUnavailable) {
		t.Skip(err)
	}
	if err := errors.Join(err, limits.Close()); err != nil {
		t.Fatal(err)
	}
	w := startSupervised(t, "spark.firesteel.worker.runAs=70001", "spark.firesteel.worker.memoryOverhead=100m",
		"spark.executor.logs.rolling.strategy=size")
	executor := w.launchExecutor(w.session(first), 0)
	w.killAgent()
	s := w.session(crashed)
	status := workertest.ReadFile(t, fmt.Sprintf("/proc/%d/status", executor))
	if !strings.Contains(status, "Uid:\t70001") {
		t.Errorf("status:\n%s", status)
	}
	w.must(syscall.Kill(executor, syscall.SIGUSR2))
	if r := s.executor(0, exited); !strings.Contains(r.GetMessage(), "the limit of 164 MiB") {
		t.Errorf("report %v", r)
	}
}

func TestStartFailureIsReported(t *testing.T) {
	w := startSupervised(t)
	s := w.session(first)
	executor := w.launchExecutor(s, 0)
	workertest.WriteFile(t, w.java+".new", "#!/nowhere\n", 0o755)
	w.must(os.Rename(w.java+".new", w.java))
	w.launchDriver(s, "driver-1", "", false)
	if r := s.driverEnd("driver-1"); !strings.Contains(r.GetMessage(), "fork/exec "+w.java+": no such file") {
		t.Errorf("report %v", r)
	}
	w.wantAlive(executor)
}

func TestNothingOutlivesTheSupervisor(t *testing.T) {
	w := startSupervised(t)
	s := w.session(first)
	executor := w.launchExecutor(s, 0)
	w.killAgent()
	w.session(crashed)
	agent := w.agent()
	w.signal(syscall.SIGKILL)
	workertest.AwaitExit(t, w.cmd.Process.Pid, agent)
	// The port refuses connections until the reaper has killed everything, and again after its farewell.
	for _, want := range []string{string(rpc.ExitGreeting(s.hello.GetIncarnation())), ""} {
		for deadline := time.Now().Add(workertest.Patience); greetingAt(s.address()) != want; {
			if time.Now().After(deadline) {
				t.Fatalf("greeting = %q, want %q", greetingAt(s.address()), want)
			}
			time.Sleep(10 * time.Millisecond)
		}
		if procstat.Alive(executor) {
			t.Error("the executor has outlived the farewell")
		}
	}
}

// greetingAt returns the first line that a port sends, or "" if it is closed.
func greetingAt(address string) string {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return ""
	}
	defer conn.Close()
	line, _ := bufio.NewReader(conn).ReadString('\n')
	return line
}

func TestCrashedAgentKeepsItsProperties(t *testing.T) {
	w := startSupervised(t, "spark.firesteel.worker.labels=before")
	executor := w.launchExecutor(w.session(first), 0)
	w.configure("spark.firesteel.worker.labels=reloaded")
	w.signal(syscall.SIGUSR1)
	w.session(reloaded)
	w.configure("spark.firesteel.worker.labels=later\nspark.worker.cleanup.interval=soon")
	w.killAgent()
	if labels := w.session(crashed).hello.GetLabels(); !slices.Equal(labels, []string{"reloaded"}) {
		t.Errorf("labels %v", labels)
	}
	w.wantAlive(executor)
}

func TestSupervisorGivesUp(t *testing.T) {
	w := startSupervised(t, "GIVE_UP_AFTER=1s")
	executor := w.launchExecutor(w.session(first), 0)
	w.must(os.Remove(w.java))
	w.killAgent()
	if code := w.exitCode(); code != 1 {
		t.Errorf("exit code %d", code)
	}
	workertest.AwaitExit(t, executor)
}

func TestStopInTheGap(t *testing.T) {
	w := startSupervised(t)
	executor := w.launchExecutor(w.session(first), 0)
	release := w.holdAgents()
	w.killAgent()
	w.signal(syscall.SIGTERM)
	release()
	if code := w.exitCode(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	workertest.AwaitExit(t, executor)
}

// The leader must detect a hung supervisor as it detects a hung worker: by missing heartbeats.
func TestHungSupervisorSilencesTheAgent(t *testing.T) {
	w := startSupervised(t)
	s := w.session(first)
	w.signal(syscall.SIGSTOP)
	// Silence is no event. Heartbeats are due every 20 ms, and a few may be on their way.
	for beats, silent := 0, false; !silent; beats++ {
		select {
		case <-s.beats:
		case <-time.After(time.Second):
			silent = true
		}
		if beats > 200 {
			t.Fatal("heartbeats continue")
		}
	}
	w.signal(syscall.SIGCONT)
	receive(t, s.beats, "a heartbeat")
}
