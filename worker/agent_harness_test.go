package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"github.com/firesteel/firesteel/worker/workertest"
	"golang.org/x/sys/unix"
)

// supervisedVariable makes the test binary a supervisor. It has the directory of a supervisedWorker.
const supervisedVariable = "FIRESTEEL_TEST_SUPERVISOR"

// runSupervised is the main function of the test binary as a supervisor or an agent.
func runSupervised(dir string) (code int, err error) {
	c, err := ConnectSupervisor()
	if err != nil {
		return 1, err
	}
	if c == nil {
		giveUp, _ := time.ParseDuration(os.Getenv("GIVE_UP_AFTER"))
		return Supervise(SupervisorConfig{Args: os.Args, GiveUpAfter: giveUp})
	}
	if err := runTestAgent(c, dir); err != nil {
		c.Failed(err)
		return 1, err
	}
	return 0, nil
}

func runTestAgent(c *Supervisor, dir string) error {
	ctx := context.Background()
	gate, err := os.Open(dir) // see holdAgents
	if err != nil {
		return err
	}
	if err := errors.Join(unix.Flock(int(gate.Fd()), unix.LOCK_SH), gate.Close()); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, "fail-after-takeover")); err == nil && c.Reason == supervisor.Reloaded {
		return errors.Join(c.TakeOver(ctx), errors.New("broken release"))
	}
	host, zero, work := "127.0.0.1", 0, filepath.Join(dir, "work")
	spark, err := config.LoadWorker(config.WorkerFlags{Host: &host, Port: &zero, WebUIPort: &zero, WorkDir: &work,
		PropertiesFile: filepath.Join(dir, "properties"), Properties: InheritedProperties(c),
		DataDir: filepath.Join(dir, "data")}, config.OSEnv())
	if err != nil {
		return err
	}
	w, err := Open(ctx, Config{Masters: c.Args[1:2], Homes: c.Args[2:3], DataDir: filepath.Join(dir, "data"),
		Spark: spark, Env: config.OSEnv(), Logger: slog.Default(), Supervisor: c, DrainSignal: syscall.SIGPWR})
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, "fail-when-ready")); err == nil && c.Reason == supervisor.Reloaded {
		return errors.New("late failure")
	}
	if _, err := os.Stat(filepath.Join(dir, "helper")); err == nil {
		helper := exec.Command("sh", "-c", `setsid sh -c 'echo $$ >>$PIDS; exec sleep 1000' & wait`)
		if _, err := process.Start(w.workspace.Launcher, helper); err != nil {
			return err
		}
	}
	if err = w.Serve(ctx, w.Decommission); errors.Is(err, ErrReplaced) {
		return nil
	}
	return errors.Join(err, w.Close())
}

// fakeJVM is a shuffle service, or else a process that prints numbered lines if $COUNT is set, exits
// with 7 at SIGUSR1, and allocates 600 MiB at SIGUSR2.
const fakeJVM = `case "$*" in *ExternalShuffleService*) ` + workertest.FakeShuffleService + `;; esac
exec perl -e '$| = 1; my $stop; $SIG{USR1} = sub { $stop = 1 };
my $size = 600 << 20; $SIG{USR2} = sub { my $x = "x" x $size };
open(P, ">>", $ENV{PIDS}); print P "$$\n"; close P;
my $n = 0;
until ($stop) {
	if ($ENV{COUNT}) { print ++$n, "\n" for 1..20 }
	select(undef, undef, undef, $ENV{COUNT} ? 0.002 : 0.2);
}
print "last $n\n"; exit 7'`

// supervisedWorker is a real supervisor with real agents, whose leader is the test and whose JVMs are scripts.
type supervisedWorker struct {
	*testing.T
	dir      string
	binary   string // the installed one
	java     string
	cmd      *exec.Cmd
	exited   chan struct{}
	sessions chan *testSession
	nextPID  func() int
}

// testSession is a session that the test has to accept.
type testSession struct {
	*served
	t        *testing.T
	messages chan *clusterpb.WorkerMessage // without heartbeats; closed at the end of the session
	beats    chan uint64
}

// startSupervised starts a worker. settings are spark.* properties, or environment variables.
func startSupervised(t *testing.T, settings ...string) *supervisedWorker {
	t.Helper()
	t.Parallel()
	homes := filepath.SplitList(os.Getenv("FIRESTEEL_SPARK_HOMES"))
	if len(homes) == 0 {
		t.Skip("FIRESTEEL_SPARK_HOMES is not set")
	}
	w := &supervisedWorker{T: t, dir: t.TempDir(), exited: make(chan struct{}), sessions: make(chan *testSession)}
	w.binary = filepath.Join(w.dir, "clusterd")
	self, err := os.Executable()
	w.must(err)
	w.must(os.Symlink(self, w.binary))
	javaHome := workertest.FakeJava(t, fakeJVM)
	w.java = filepath.Join(javaHome, "bin", "java")
	pids, next := workertest.PIDs(t)
	w.nextPID = next
	w.must(os.Chmod(pids, 0o666))
	w.cmd = exec.Command(w.binary, startCluster(t, startLeader(t, w.serve).addr).addr, w.linkHome(homes[0]))
	w.cmd.Env = []string{supervisedVariable + "=" + w.dir, "PATH=" + os.Getenv("PATH"), "PIDS=" + pids,
		"JAVA_HOME=" + javaHome, "SPARK_LOCAL_DIRS=" + filepath.Join(w.dir, "local")}
	w.configure("spark.firesteel.worker.classData.enabled=false")
	for _, s := range settings {
		if strings.HasPrefix(s, "spark.") {
			w.configure(s)
		} else {
			w.cmd.Env = append(w.cmd.Env, s)
		}
	}
	log, err := os.Create(filepath.Join(w.dir, "log"))
	w.must(err)
	defer log.Close()
	w.cmd.Stdout, w.cmd.Stderr = log, log
	w.must(w.cmd.Start())
	go func() { _ = w.cmd.Wait(); close(w.exited) }()
	t.Cleanup(w.stop)
	return w
}

// linkHome returns a Spark home with links to the jars of a real one. Other accounts can enter it.
func (w *supervisedWorker) linkHome(installed string) string {
	home := filepath.Join(w.dir, "spark")
	w.must(os.MkdirAll(filepath.Join(home, "jars"), 0o755))
	jars, _ := filepath.Glob(filepath.Join(installed, "jars", "*.jar"))
	for _, jar := range jars {
		w.must(os.Symlink(jar, filepath.Join(home, "jars", filepath.Base(jar))))
	}
	return home
}

func (w *supervisedWorker) stop() {
	_ = w.cmd.Process.Signal(syscall.SIGCONT)
	_ = w.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-w.exited:
	case <-time.After(workertest.Patience):
		w.Error("the worker has not stopped")
		_ = w.cmd.Process.Kill()
	}
	if w.Failed() {
		w.Log(w.read("log"))
	}
}

func (w *supervisedWorker) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *supervisedWorker) read(path ...string) string {
	return workertest.ReadFile(w.T, filepath.Join(append([]string{w.dir}, path...)...))
}

// configure appends a line to the properties file.
func (w *supervisedWorker) configure(line string) {
	f, err := os.OpenFile(filepath.Join(w.dir, "properties"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	w.must(err)
	_, err = fmt.Fprintln(f, line)
	w.must(errors.Join(err, f.Close()))
}

// install replaces the installed binary by a link to another file.
func (w *supervisedWorker) install(target string) {
	w.must(os.Remove(w.binary))
	w.must(os.Symlink(target, w.binary))
}

// holdAgents keeps new agents from starting until release is called.
func (w *supervisedWorker) holdAgents() (release func()) {
	gate, err := os.Open(w.dir)
	w.must(err)
	w.Cleanup(func() { gate.Close() })
	w.must(unix.Flock(int(gate.Fd()), unix.LOCK_EX))
	return func() { w.must(unix.Flock(int(gate.Fd()), unix.LOCK_UN)) }
}

// agent returns the pid of the only agent.
func (w *supervisedWorker) agent() int {
	w.Helper()
	var found []int
	for _, s := range procstat.All() {
		if s.Parent != w.cmd.Process.Pid || !s.Alive() {
			continue
		}
		if args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", s.PID)); string(args) == AgentName+"\x00" {
			found = append(found, s.PID)
		}
	}
	if len(found) != 1 {
		w.Fatalf("agents: %v", found)
	}
	return found[0]
}

func (w *supervisedWorker) killAgent() {
	w.Helper()
	pid := w.agent()
	w.must(syscall.Kill(pid, syscall.SIGKILL))
	workertest.AwaitExit(w.T, pid)
}

// suspend stops a process, and waits until it has stopped. Until then, a SIGTERM would still kill it.
func (w *supervisedWorker) suspend(pid int) {
	w.Helper()
	w.must(syscall.Kill(pid, syscall.SIGSTOP))
	for {
		s, err := procstat.Read(pid)
		if w.must(err); s.State == 'T' {
			return
		}
		time.Sleep(time.Millisecond) // only a parent is notified of the stop
	}
}

func (w *supervisedWorker) signal(s syscall.Signal) { w.must(w.cmd.Process.Signal(s)) }

func (w *supervisedWorker) exitCode() int {
	w.Helper()
	receive(w.T, w.exited, "the worker's exit")
	return w.cmd.ProcessState.ExitCode()
}

func receive[T any](t *testing.T, c <-chan T, what string) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(workertest.Patience):
		t.Fatalf("timed out waiting for %s", what)
		panic("not reached")
	}
}

// serve ends a session when the worker announces a restart or says goodbye, as a leader does.
func (w *supervisedWorker) serve(x *served) error {
	s := &testSession{served: x, t: w.T, messages: make(chan *clusterpb.WorkerMessage, 1000),
		beats: make(chan uint64, 1)}
	defer close(s.messages)
	select {
	case w.sessions <- s:
	case <-x.stream.Context().Done():
		return nil
	}
	for {
		m, err := x.stream.Recv()
		switch {
		case err != nil:
			return err
		case m.GetHeartbeat() != nil:
			select {
			case s.beats <- m.GetHeartbeat().GetSequence():
			default:
			}
		default:
			if s.messages <- m; m.GetRestarting() != nil || m.GetGoodbye() != nil {
				return nil
			}
		}
	}
}

// session accepts the next session, whose agent must have been started for the given reason.
func (w *supervisedWorker) session(start clusterpb.AgentStart) *testSession {
	w.Helper()
	s := receive(w.T, w.sessions, "a session")
	if got := s.hello.GetAgent().GetStart(); got != start {
		w.Fatalf("agent %v, want %v", s.hello.GetAgent(), start)
	}
	s.welcome(5)
	receive(w.T, s.beats, "a heartbeat") // it has processed the welcome
	return s
}

// await returns the next message that matches.
func (s *testSession) await(matches func(*clusterpb.WorkerMessage) bool) *clusterpb.WorkerMessage {
	s.t.Helper()
	for {
		m := receive(s.t, s.messages, "a message")
		if m == nil {
			s.t.Fatal("the session has ended")
		}
		if matches(m) {
			return m
		}
	}
}

// executor returns the report of an executor in a state, from the hello or from a later message.
func (s *testSession) executor(id int32, state clusterpb.ExecutorState) *clusterpb.ExecutorReport {
	s.t.Helper()
	matches := func(r *clusterpb.ExecutorReport) bool { return r.GetExecutorId() == id && r.GetState() == state }
	if i := slices.IndexFunc(s.hello.GetExecutors(), matches); i >= 0 {
		return s.hello.GetExecutors()[i]
	}
	return s.await(func(m *clusterpb.WorkerMessage) bool { return matches(m.GetExecutor()) }).GetExecutor()
}

// driverEnd returns the final report of a run, from the hello or from a later message.
func (s *testSession) driverEnd(run string) *clusterpb.DriverReport {
	s.t.Helper()
	matches := func(r *clusterpb.DriverReport) bool {
		return r.GetRunId() == run && r.GetState() != clusterpb.DriverState_DRIVER_STATE_RUNNING
	}
	if i := slices.IndexFunc(s.hello.GetDrivers(), matches); i >= 0 {
		return s.hello.GetDrivers()[i]
	}
	return s.await(func(m *clusterpb.WorkerMessage) bool { return matches(m.GetDriver()) }).GetDriver()
}

// launchExecutor launches an executor of app-1 and returns its pid.
func (w *supervisedWorker) launchExecutor(s *testSession, id int32) int {
	w.Helper()
	raw, err := os.ReadFile("../spark/messages/testdata/captures/3.5.7/0009_RegisterApplication.ser")
	w.must(err)
	m, err := messages.Decode(raw, javaser.DefaultLimits())
	w.must(err)
	description, err := messages.EncodeTree(m.(*messages.RegisterApplication).App.Tree)
	w.must(err)
	s.send(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_LaunchExecutor{
		LaunchExecutor: &clusterpb.LaunchExecutor{AppId: "app-1", ExecutorId: id, Cores: 1, MemoryMb: 64,
			Build: releases.AnySpark, ApplicationDescription: description},
	}})
	s.executor(id, clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING)
	return w.nextPID()
}

// launchDriver launches a driver without waiting for it. jar may be "".
func (w *supervisedWorker) launchDriver(s *testSession, run, jar string, supervise bool) {
	w.Helper()
	description, err := messages.EncodeDriverDescription(&messages.DriverDescription{JarURL: jar, Cores: 1,
		MemoryMB: 64, Supervise: supervise, Command: messages.Command{MainClass: "Main"}},
		messages.Env{Classes: releases.Tables()[0]})
	w.must(err)
	s.send(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_LaunchDriver{
		LaunchDriver: &clusterpb.LaunchDriver{DriverId: run, RunId: run, Attempt: 1, Build: releases.AnySpark,
			DriverDescription: description},
	}})
}

func (w *supervisedWorker) wantAlive(pids ...int) {
	w.Helper()
	for _, pid := range pids {
		if !procstat.Alive(pid) {
			w.Fatalf("process %d has exited", pid)
		}
	}
}

// exit7 makes a fakeJVM exit with 7, and waits for that.
func (w *supervisedWorker) exit7(pid int) {
	w.Helper()
	w.must(syscall.Kill(pid, syscall.SIGUSR1))
	workertest.AwaitExit(w.T, pid)
}
