package launch

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/task"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/command"
	"github.com/firesteel/firesteel/task/dial"
	"github.com/firesteel/firesteel/task/executor"
	"github.com/firesteel/firesteel/worker/fetch/programs"
	"github.com/firesteel/firesteel/worker/workertest"
)

// nativeSource is a cluster of one worker, whose executors a fixture starts. It is its own session.
type nativeSource struct {
	cluster.Local // listens
	*fixture
	app cluster.Application
}

func (s *nativeSource) Register(_ context.Context, a cluster.Application) (cluster.Session, error) {
	s.app = a
	return s, nil
}

// launch starts an executor of the application.
func (s *nativeSource) launch(t *testing.T, id int) {
	t.Helper()
	native := &TaskExecutor{Identity: executor.Identity{
		Driver: dial.Driver{App: "app-1", Addresses: s.app.Addresses, Certificate: s.app.Certificate,
			Secret: s.Secret()},
		Executor: id, Host: "w1", Cores: 1,
	}}
	if e := s.app.Executable; e != nil {
		digest, size, err := e.Digest()
		if err != nil {
			t.Fatal(err)
		}
		native.Program = &programs.Program{SHA256: digest, Size: size, Platform: e.Platform}
	}
	s.Start(ExecutorSpec{AppID: "app-1", ExecID: id, Cores: 1, MemoryMiB: 64, Tasks: native})
}

func (s *nativeSource) ID() string               { return "app-1" }
func (s *nativeSource) Secret() []byte           { return []byte("secret") }
func (s *nativeSource) SetExecutors(int)         {}
func (s *nativeSource) Kill(...int)              {}
func (s *nativeSource) Close(bool, string) error { return nil }

func (s *nativeSource) Next(ctx context.Context) (cluster.Event, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *nativeSource) Accept(ctx context.Context) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// openNative starts a driver whose executors run a program; nil: that of the worker, which is this test.
func openNative(t *testing.T, program *cluster.Executable) (*task.Cluster, *nativeSource) {
	t.Helper()
	s := &nativeSource{fixture: newFixture(t, "", func(cfg *ExecutorsConfig) {
		cfg.Programs = programs.Open(programs.Config{Dir: t.TempDir(), MaxBytes: 1 << 30, Log: workertest.Silent()})
	})}
	if program == nil {
		program = task.Clusterd
	}
	c, err := task.Open(t.Context(), task.Config{Source: s, Executable: program})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(nil) }) // the tests close it themselves
	return c, s
}

// sh runs a script as a task, and returns what it prints.
func sh(t *testing.T, c *task.Cluster, script string) string {
	t.Helper()
	input := []command.Command{{Args: []string{"sh", "-c", script}}}
	var out bytes.Buffer
	for o, err := range task.Map(t.Context(), c, command.Function, input) {
		if err != nil {
			t.Fatal(err)
		}
		new(command.FrameReader).Read(o.Output, func(_ bool, data []byte) { out.Write(data) })
	}
	return out.String()
}

func TestNativeExecutor(t *testing.T) {
	t.Parallel()
	c, s := openNative(t, nil)
	s.cfg.Env["_SPARK_AUTH_SECRET"], s.cfg.Env["FIRESTEEL_TOKEN"] = "abc", "abc"
	s.cfg.Env["SPARK_WORKER_OPTS"] = "-Dspark.ssl.keyPassword=abc"
	s.launch(t, 0)
	s.expect(t, fsm.ExecutorRunning)
	out := sh(t, c, "pwd; env")
	dir := filepath.Join(s.work, "app-1", "0")
	if !strings.HasPrefix(out, s.local+"/spark-") || strings.Contains(out, "=abc\n") {
		t.Errorf("the task sees %q", out)
	}
	if err := c.Close(nil); err != nil {
		t.Error(err)
	}
	if end := s.expect(t, fsm.ExecutorExited); *end.ExitCode != 1 {
		t.Errorf("its driver is gone: %+v", end)
	}
	s.wait()
	if log := workertest.ReadFile(t, filepath.Join(dir, "stderr")); !strings.HasPrefix(log,
		`Executor Command: "clusterd" "executor"`) || strings.Contains(log, "secret") {
		t.Errorf("stderr: %q", log)
	}
}

// A driver sends its program once, and executors of it run like others.
func TestProgramOfDriver(t *testing.T) {
	t.Parallel()
	program, err := cluster.ThisProgram()
	if err != nil {
		t.Fatal(err)
	}
	c, s := openNative(t, program)
	for id := range 2 {
		s.launch(t, id)
	}
	for range 2 {
		s.expect(t, fsm.ExecutorRunning)
	}
	if out := sh(t, c, "readlink /proc/$PPID/exe"); len(filepath.Base(out)) != 64+1 {
		t.Errorf("the executor runs %q", out)
	}
	if out := sh(t, c, "cat /proc/$PPID/cmdline"); strings.Contains(out, "/") {
		t.Errorf("other users see where the program is: %q", out)
	}
	if !s.fixture.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 1}, "asked by the master") {
		t.Error("the executor is not running")
	}
	s.expect(t, fsm.ExecutorKilled)
}

func TestProgramForOtherPlatform(t *testing.T) {
	t.Parallel()
	program := &cluster.Executable{Path: "/proc/self/exe", Platform: "plan9/mips"}
	_, s := openNative(t, program)
	s.launch(t, 0)
	end := s.expect(t, fsm.ExecutorFailed)
	const want = `it is for "plan9/mips", and this worker runs ` + runtime.GOOS + "/" + runtime.GOARCH
	if !strings.Contains(end.Message, want) || end.WorkerFault {
		t.Errorf("%+v", end)
	}
}

// A user's program cannot have a worker quarantined.
func TestBrokenLoaderIsNoFaultOfTheWorker(t *testing.T) {
	t.Parallel()
	if workerFault(&fs.PathError{Op: "fork/exec", Err: syscall.EIO}) ||
		!workerFault(&fs.PathError{Op: "mkdir", Err: syscall.EIO}) {
		t.Error("EIO is the worker's fault exactly when it comes from the disk")
	}
}

func TestNativeExecutorThatNeverReachedItsDriver(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "program")
	script := fmt.Appendf(nil, "#!/bin/sh\nexit %d\n", executor.ExitDriverUnreachable)
	if err := os.WriteFile(path, script, 0o755); err != nil {
		t.Fatal(err)
	}
	_, s := openNative(t, &cluster.Executable{Path: path, Platform: runtime.GOOS + "/" + runtime.GOARCH})
	s.launch(t, 0)
	s.expect(t, fsm.ExecutorRunning)
	if end := s.expect(t, fsm.ExecutorExited); !end.DriverUnreachable ||
		!strings.Contains(end.Message, "its driver cannot be reached") {
		t.Errorf("final report: %+v", end)
	}
}
