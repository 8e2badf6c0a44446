package launch

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestExecutorRunsAndExits(t *testing.T) {
	t.Parallel()
	f := newFixture(t, `pwd; echo "dirs=$SPARK_EXECUTOR_DIRS"; echo oops >&2; exit 3`, nil)
	s := spec(t, 0)
	s.Command.JavaOpts = []string{"-Dapi.token=abc", "-Dx=1"}
	f.cfg.Redaction = regexp.MustCompile(`(?i)token`)
	f.Start(s)
	running := f.expect(t, fsm.ExecutorRunning)
	if running.Key() != (fsm.ExecutorKey{AppID: "app-1", ID: 0}) || running.ExitCode != nil || running.Message != "" {
		t.Errorf("RUNNING report: %+v", running)
	}
	end := f.expect(t, fsm.ExecutorExited)
	if end.ExitCode == nil || *end.ExitCode != 3 || end.Message != "Command exited with code 3" {
		t.Errorf("final report: %+v", end)
	}
	f.wait()
	dir := filepath.Join(f.work, "app-1", "0")
	out := workertest.ReadFile(t, filepath.Join(dir, "stdout"))
	if !strings.HasPrefix(out, dir+"\n") || !strings.Contains(out, "dirs="+f.local+"/spark-") {
		t.Errorf("stdout: %q", out)
	}
	log := workertest.ReadFile(t, filepath.Join(dir, "stderr"))
	if !strings.HasPrefix(log, `Spark Executor Command: "`) ||
		!strings.Contains(log, `"-Dapi.token=*********(redacted)" "-Dx=1" `+quoteArgs(lossOptions(dir))+
			` "Main" "0"`+"\n"+strings.Repeat("=", 40)+"\n\noops\n") {
		t.Errorf("stderr: %q", log)
	}
	if strings.Contains(log, "abc") {
		t.Error("the secret is in the log")
	}
}

// An executor that the kernel kills for want of memory says so; one that somebody else kills does not.
func TestExecutorWithoutMemory(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "vmstat")
	for _, c := range []struct{ script, want string }{
		{"kill -9 $$", "Command exited with code 137"},
		{"echo 'oom_kill 8' >" + file + "; kill -9 $$",
			"Command exited with code 137: out of memory (killed by the OOM killer)"},
	} {
		if err := os.WriteFile(file, []byte("nr_free_pages 1\noom_kill 7\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		// The process goes on when the worker has looked at the counter and says that it runs.
		started := filepath.Join(t.TempDir(), "started")
		f := newFixture(t, "until [ -e "+started+" ]; do sleep 0.02; done; "+c.script,
			func(cfg *ExecutorsConfig) { cfg.VMStat = file })
		f.Start(spec(t, 0))
		f.expect(t, fsm.ExecutorRunning)
		if err := os.WriteFile(started, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if end := f.expect(t, fsm.ExecutorExited); end.Message != c.want {
			t.Errorf("%s: %q, want %q", c.script, end.Message, c.want)
		}
	}
}

func TestExecutorIsKilled(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "exec sleep 1000", nil)
	f.Start(spec(t, 4))
	f.expect(t, fsm.ExecutorRunning)
	if !f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 4}, "asked by the master") {
		t.Error("Kill did not find the executor")
	}
	f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 4}, "again")
	end := f.expect(t, fsm.ExecutorKilled)
	if end.ExitCode == nil || *end.ExitCode != 143 || end.Message != "asked by the master" {
		t.Errorf("final report: %+v", end)
	}
	if f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 4}, "late") ||
		f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 5}, "unknown") {
		t.Error("Kill of a finished or unknown executor should say so")
	}
}

func TestExecutorIsNeverLaunchedTwice(t *testing.T) {
	t.Parallel()
	fifo, launched := workertest.PIDs(t)
	f := newFixture(t, "echo $$ > "+fifo+"; exec sleep 1000", nil)
	s := spec(t, 1)
	f.Start(s)
	f.expect(t, fsm.ExecutorRunning)
	launched()
	f.Start(s)
	f.expect(t, fsm.ExecutorRunning)
	f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 1}, "end")
	f.expect(t, fsm.ExecutorKilled)
	f.Start(s)
	f.expect(t, fsm.ExecutorKilled)
	f.Acknowledge(fsm.ExecutorKey{AppID: "app-1", ID: 1})
	if got := f.List(); len(got) != 0 {
		t.Errorf("acknowledged, but still listed: %v", got)
	}
	f.Start(s)
	if r := f.expect(t, fsm.ExecutorKilled); *r.ExitCode != 143 {
		t.Errorf("report after the acknowledgement: %+v", r)
	}
	f.wait()
	entries, err := os.ReadDir(filepath.Join(f.work, "app-1"))
	if err != nil || len(entries) != 1 {
		t.Errorf("work directories: %v %v", entries, err)
	}
}

func TestListKeepsEndsUntilAcknowledged(t *testing.T) {
	t.Parallel()
	f := newFixture(t, `for a; do last=$a; done; [ "$last" = 0 ] && exit 0; exec sleep 1000`, nil)
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	f.expect(t, fsm.ExecutorExited)
	f.Start(spec(t, 1))
	f.expect(t, fsm.ExecutorRunning)
	f.Acknowledge(fsm.ExecutorKey{AppID: "app-1", ID: 1}) // not final: nothing to acknowledge
	got := f.List()
	if len(got) != 2 || got[0].State != fsm.ExecutorExited || *got[0].ExitCode != 0 ||
		got[1].State != fsm.ExecutorRunning {
		t.Errorf("got %+v", got)
	}
	if len(f.Running()) != 1 || len(f.Finished()) != 1 {
		t.Errorf("running %d, finished %d", len(f.Running()), len(f.Finished()))
	}
}

func TestAcknowledgedEndsAreForgottenOldestFirst(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "exit 0", func(c *ExecutorsConfig) { c.Retained = 2 })
	for id := range 4 {
		f.Start(spec(t, id))
		f.expect(t, fsm.ExecutorRunning)
		f.expect(t, fsm.ExecutorExited)
		f.Acknowledge(fsm.ExecutorKey{AppID: "app-1", ID: id})
	}
	got := f.Finished()
	if len(got) != 2 || got[0].Spec.ExecID != 2 || got[1].Spec.ExecID != 3 {
		t.Errorf("got %+v", got)
	}
}

func TestExecutorFailsToStart(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "exit 0", nil)
	if err := os.MkdirAll(filepath.Join(f.work, "app-1", "0"), 0o755); err != nil {
		t.Fatal(err)
	}
	f.Start(spec(t, 0))
	if r := f.expect(t, fsm.ExecutorFailed); r.ExitCode != nil ||
		!strings.Contains(r.Message, "Failed to create directory "+filepath.Join(f.work, "app-1", "0")) {
		t.Errorf("existing directory: %+v", r)
	}
	for name, c := range map[string]struct {
		change func(*ExecutorSpec)
		want   string
	}{
		"escape":  {func(s *ExecutorSpec) { s.AppID = "../x" }, "invalid application ID"},
		"dots":    {func(s *ExecutorSpec) { s.AppID = ".." }, "invalid application ID"},
		"no jars": {func(s *ExecutorSpec) { s.SparkHome = t.TempDir(); s.ExecID = 11 }, "does not exist"},
		"no java": {func(s *ExecutorSpec) {
			s.ExecID = 12
			s.Command.Environment = map[string]string{"JAVA_HOME": "/nowhere"}
		}, "JAVA_HOME is /nowhere"},
		"no core":  {func(s *ExecutorSpec) { s.ExecID = 13; s.Cores = 0 }, "at least 1"},
		"no class": {func(s *ExecutorSpec) { s.ExecID = 14; s.Command.MainClass = "" }, "no main class"},
	} {
		s := spec(t, 10)
		c.change(&s)
		f.Start(s)
		if r := f.expect(t, fsm.ExecutorFailed); !strings.Contains(r.Message, c.want) {
			t.Errorf("%s: %+v", name, r)
		}
	}
	if _, err := os.Stat(filepath.Join(f.work, "..", "x")); err == nil {
		t.Error("a directory was made outside the work directory")
	}
}

func (f *fixture) appDirs(t *testing.T) []string {
	t.Helper()
	dirs, err := filepath.Glob(filepath.Join(f.local, "spark-*", "executor-*"))
	if err != nil {
		t.Fatal(err)
	}
	return dirs
}

func TestLocalDirectoriesLiveAsLongAsTheApplication(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "exec sleep 1000", nil)
	f.Start(spec(t, 0))
	f.Start(spec(t, 1))
	f.expect(t, fsm.ExecutorRunning)
	f.expect(t, fsm.ExecutorRunning)
	dirs := f.appDirs(t)
	if len(dirs) != 1 {
		t.Fatalf("both executors should share one directory: %v", dirs)
	}
	if st, _ := os.Stat(dirs[0]); st.Mode().Perm() != 0o700 {
		t.Errorf("mode %v", st.Mode())
	}
	if got := f.Applications(); !slices.Equal(got, []string{"app-1"}) {
		t.Errorf("applications: %q", got)
	}
	f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 0}, "end")
	f.expect(t, fsm.ExecutorKilled)
	f.ApplicationFinished("app-1")
	if len(f.appDirs(t)) != 1 {
		t.Error("freed while an executor runs")
	}
	f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: 1}, "end")
	f.expect(t, fsm.ExecutorKilled)
	f.wait()
	if dirs := f.appDirs(t); len(dirs) != 0 {
		t.Errorf("not freed: %v", dirs)
	}
	if got := f.Applications(); len(got) != 0 {
		t.Errorf("applications: %q", got)
	}
	if _, err := os.Stat(filepath.Join(f.work, "app-1", "1", "stderr")); err != nil {
		t.Errorf("logs must stay: %v", err)
	}
}

func TestLaunchAfterApplicationFinishedKeepsItsDirectory(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "exec sleep 1000", nil)
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	f.ApplicationFinished("app-1")
	f.Start(spec(t, 1)) // so it was not finished
	f.expect(t, fsm.ExecutorRunning)
	for id := range 2 {
		f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: id}, "end")
		f.expect(t, fsm.ExecutorKilled)
	}
	f.wait()
	if len(f.appDirs(t)) != 1 {
		t.Error("freed though the application came back")
	}
}

func TestCloseKillsAllExecutors(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "exec sleep 1000", nil)
	for id := range 5 {
		f.Start(spec(t, id))
		f.expect(t, fsm.ExecutorRunning)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		f.expect(t, fsm.ExecutorKilled)
	}
	f.Start(spec(t, 9))
	f.expect(t, fsm.ExecutorLost)
	if left, _ := os.ReadDir(f.local); len(left) != 0 {
		t.Errorf("scratch left behind: %v", left)
	}
}

func TestKillWhileLaunching(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "exec sleep 1000", nil)
	for id := range 20 {
		f.Start(spec(t, id))
		f.Kill(fsm.ExecutorKey{AppID: "app-1", ID: id}, "at once")
	}
	ends := 0
	for ends < 20 {
		switch r := f.next(t); {
		case r.State == fsm.ExecutorKilled:
			ends++
		case r.State != fsm.ExecutorRunning:
			t.Fatalf("got %+v", r)
		}
	}
}

func TestBadWorkAndLocalDirs(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "file")
	workertest.WriteFile(t, file, "", 0o644)
	cfg := ExecutorsConfig{
		Config: testConfig(t, filepath.Join(file, "work"), ""), LocalDirs: []string{t.TempDir()},
		OnReport: func(ExecutorReport) {},
	}
	if _, err := NewExecutors(cfg); !errors.Is(err, workdir.ErrUnusable) || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v", err)
	}
	cfg.WorkDir, cfg.LocalDirs = t.TempDir(), []string{filepath.Join(file, "a")}
	if _, err := NewExecutors(cfg); err == nil || !strings.Contains(err.Error(), "SPARK_LOCAL_DIRS") {
		t.Errorf("got %v", err)
	}
	cfg.LocalDirs = []string{filepath.Join(file, "a"), t.TempDir()}
	e, err := NewExecutors(cfg)
	if err != nil {
		t.Fatalf("one good directory is enough: %v", err)
	}
	e.Close()
}

func TestResourcesFile(t *testing.T) {
	t.Parallel()
	f := newFixture(t, `while [ $# -gt 1 ]; do [ "$1" = --resourcesFile ] && cat "$2"; shift; done`, nil)
	s := spec(t, 0)
	s.Resources = map[string][]string{"gpu": {"0", "3"}, "fpga": {"f"}}
	f.Start(s)
	f.expect(t, fsm.ExecutorRunning)
	f.expect(t, fsm.ExecutorExited)
	want := `[{"id":{"componentName":"spark.executor","resourceName":"fpga"},"addresses":["f"]},` +
		`{"id":{"componentName":"spark.executor","resourceName":"gpu"},"addresses":["0","3"]}]`
	if got := workertest.ReadFile(t, filepath.Join(f.work, "app-1", "0", "stdout")); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if files, _ := filepath.Glob(filepath.Join(f.work, "app-1", "0", "resource-executor-*.json")); len(files) != 1 {
		t.Errorf("files: %v", fmt.Sprint(files))
	}
}

// A failure because of a full or broken disk is reported as the worker's fault, one because of
// invalid requests is not.
func TestExecutorWorkerFault(t *testing.T) {
	t.Parallel()
	for _, errno := range []error{syscall.ENOSPC, syscall.EROFS, syscall.EMFILE} {
		if err := fmt.Errorf("make it: %w", &os.PathError{Op: "mkdir", Path: "/work", Err: errno}); !workerFault(err) {
			t.Errorf("%v is not the worker's fault", err)
		}
	}
	f := newFixture(t, "exit 0", nil)
	s := spec(t, 0)
	s.Cores = 0
	f.Start(s)
	if r := f.expect(t, fsm.ExecutorFailed); r.WorkerFault {
		t.Errorf("%s is the worker's fault", r.Message)
	}
}

func TestExecutorWithRolledLogs(t *testing.T) {
	t.Parallel()
	f := newFixture(t, `i=0; while [ $i -lt 20000 ]; do echo line $i; i=$((i+1)); done`, func(c *ExecutorsConfig) {
		c.Logs = config.LogRolling{Strategy: config.RollBySize, MaxSize: 50000}
	})
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	f.expect(t, fsm.ExecutorExited)
	dir := filepath.Join(f.work, "app-1", "0")
	rolled, _ := filepath.Glob(filepath.Join(dir, "stdout--*"))
	if len(rolled) < 2 {
		t.Errorf("rolled files: %q", rolled)
	}
	root, err := os.OpenRoot(f.work)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	all, err := logs.Dir{Root: root}.Read("app-1/0", "stdout", new(int64), logs.MaxBytes)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSuffix(string(all.Text), "\n"), "\n")
	if len(lines) != 20000 || lines[0] != "line 0" || lines[19999] != "line 19999" {
		t.Errorf("%d lines from %q to %q: at the final report all text must be there, in order", len(lines), lines[0],
			lines[len(lines)-1])
	}
	if log := workertest.ReadFile(t, filepath.Join(dir, "stderr")); !strings.HasPrefix(log,
		"Spark Executor Command: ") {
		t.Errorf("stderr: %q", log)
	}
}

// lossOptions returns the options that addLossReporter gives the executor in a directory.
func lossOptions(dir string) []string {
	return []string{"-Dspark.metrics.conf.executor.source.firesteel.class=firesteel.LossReporter",
		"-Dfiresteel.lossFile=" + dir + "/.firesteel-loss"}
}
