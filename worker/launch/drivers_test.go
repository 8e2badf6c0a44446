package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"github.com/firesteel/firesteel/worker/workertest"
)

type driverFixture struct {
	*Drivers
	t       *testing.T
	reports chan DriverReport
	work    string
}

func newDrivers(t *testing.T, script string, change func(*DriversConfig)) *driverFixture {
	t.Helper()
	f := &driverFixture{t: t, reports: make(chan DriverReport, 100), work: t.TempDir()}
	cfg := DriversConfig{
		Config: testConfig(t, f.work, script), Fetch: fetch.New(fetch.Config{}).Fetch,
		OnReport: func(r DriverReport) { f.reports <- r }, LocalDirs: []string{t.TempDir()},
	}
	cfg.KillGrace = time.Second
	if change != nil {
		change(&cfg)
	}
	var err error
	if f.Drivers, err = NewDrivers(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Close)
	return f
}

func (f *driverFixture) expect(state fsm.DriverState) DriverReport {
	f.t.Helper()
	select {
	case r := <-f.reports:
		if r.State != state {
			f.t.Fatalf("got %s %q, want %s", r.State, r.Message, state)
		}
		return r
	case <-time.After(workertest.Patience):
		f.t.Fatal("no report came")
		return DriverReport{}
	}
}

func driverSpec(t *testing.T) DriverSpec {
	t.Helper()
	jar := filepath.Join(t.TempDir(), "app.jar")
	workertest.WriteFile(t, jar, "the jar", 0o644)
	return DriverSpec{
		ID: "driver-1", RunID: "driver-1", Attempt: 1, Resource: "file:" + jar, Cores: 1, MemoryMiB: 64,
		SparkHome: workertest.FakeHome(t), ModuleOptions: []string{"--add-opens=java.base/java.lang=ALL-UNNAMED"},
		Command: messages.Command{MainClass: "org.apache.spark.deploy.worker.DriverWrapper",
			Arguments: []string{"{{WORKER_URL}}", "{{USER_JAR}}", "Main", "{{USER_JAR}}x"}},
	}
}

func TestDriverRunsAndEnds(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, `echo "$@"; env | grep SPARK_DRIVER_LOG; echo problem >&2; exit $CODE`, nil)
	for code, want := range map[string]fsm.DriverState{"0": fsm.DriverFinished, "3": fsm.DriverFailed} {
		s := driverSpec(t)
		s.ID = "driver-" + code
		s.RunID = s.ID
		s.Command.Environment = map[string]string{"CODE": code}
		s.Resources = map[string][]string{"gpu": {"1"}}
		f.Start(s)
		f.expect(fsm.DriverRunning)
		r := f.expect(want)
		if r.RunID != s.RunID || want == fsm.DriverFailed && r.Message != "exit code 3" {
			t.Errorf("%+v", r)
		}
		dir := filepath.Join(f.work, s.ID)
		jar := filepath.Join(dir, "app.jar")
		if got := workertest.ReadFile(t, jar); got != "the jar" {
			t.Errorf("the jar holds %q", got)
		}
		out := workertest.ReadFile(t, filepath.Join(dir, "stdout"))
		for _, want := range []string{
			"-Xmx64M", "-Dspark.driver.resourcesFile=" + dir + "/resource-",
			"--add-opens=java.base/java.lang=ALL-UNNAMED",
			"DriverWrapper spark://Worker@w1:4000 " + jar + " Main {{USER_JAR}}x\n",
			"SPARK_DRIVER_LOG_URL_STDOUT=http://w1.example:8081/logPage/?driverId=" + s.ID + "&logType=stdout",
		} {
			if !strings.Contains(out, want) {
				t.Errorf("no %q in %s", want, out)
			}
		}
		if err := workertest.ReadFile(t, filepath.Join(dir, "stderr")); !strings.HasPrefix(err, `Launch Command: "`) ||
			!strings.HasSuffix(err, strings.Repeat("=", 40)+"\n\nproblem\n") {
			t.Errorf("stderr is %q", err)
		}
	}
}

// Only the fetched file is recorded, so that only it is deleted soon after the driver's end.
func TestFetchedFileOfADriverIsRecorded(t *testing.T) {
	t.Parallel()
	var records *workdir.Records
	f := newDrivers(t, `echo result >results.zip`, func(c *DriversConfig) {
		var err error
		if records, err = workdir.Open(c.WorkDir, "worker-1", workertest.Silent()); err != nil {
			t.Fatal(err)
		}
		c.WorkRecords = records
	})
	t.Cleanup(func() { _ = records.Close() })
	f.Start(driverSpec(t))
	f.expect(fsm.DriverRunning)
	f.expect(fsm.DriverFinished)
	dir := filepath.Join(f.work, "driver-1")
	if got := records.Fetched(workdir.Entry{Name: "driver-1", Dir: dir}); !slices.Equal(got,
		[]string{filepath.Join(dir, "app.jar")}) {
		t.Errorf("fetched: %q", got)
	}
}

func TestDriverIsKilled(t *testing.T) {
	t.Parallel()
	// The second script ignores SIGTERM. The third exits with 0 after it, which is no success.
	for script, want := range map[string]fsm.DriverState{
		"echo up; exec sleep 1000":                                  fsm.DriverKilled,
		"trap '' TERM; echo up; while :; do sleep 0.05; done":       fsm.DriverKilled,
		"trap 'exit 0' TERM; echo up; while :; do sleep 0.05; done": fsm.DriverKilled,
	} {
		f := newDrivers(t, script, nil)
		f.Start(driverSpec(t))
		f.expect(fsm.DriverRunning)
		awaitText(t, filepath.Join(f.work, "driver-1", "stdout"), "up")
		if !f.Kill("driver-1", "asked") {
			t.Error("it is not there")
		}
		if r := f.expect(want); want == fsm.DriverKilled && r.Message != "asked" {
			t.Errorf("%+v", r)
		}
		if f.Kill("driver-1", "asked") || f.Kill("driver-2", "asked") {
			t.Error("an ended or unknown driver can be killed")
		}
	}
}

// awaitText polls a file until a child has written the text.
func awaitText(t *testing.T, path, text string) {
	t.Helper()
	for deadline := time.Now().Add(workertest.Patience); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		if raw, err := os.ReadFile(path); err == nil && strings.Contains(string(raw), text) {
			return
		}
	}
	t.Fatalf("no %q in %s", text, path)
}

func TestDriverFailsToStart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*DriverSpec)
		want   string
	}{
		"no jar":     {func(s *DriverSpec) { s.Resource = "file:/there/is/no.jar" }, "no such file"},
		"bad scheme": {func(s *DriverSpec) { s.Resource = "gopher://h/a.jar" }, "unsupported URL scheme"},
		"no java": {func(s *DriverSpec) {
			s.Command.Environment = map[string]string{"JAVA_HOME": "/there/is/none"}
		}, "no java found"},
		"bad id":      {func(s *DriverSpec) { s.RunID = "../x" }, "invalid driver ID"},
		"no memory":   {func(s *DriverSpec) { s.MemoryMiB = 0 }, "at least 1"},
		"no jars dir": {func(s *DriverSpec) { s.SparkHome = "/there/is/none" }, "library directory"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newDrivers(t, "exit 0", nil)
			s := driverSpec(t)
			c.change(&s)
			f.Start(s)
			f.expect(fsm.DriverRunning)
			if r := f.expect(fsm.DriverError); !strings.Contains(r.Message, c.want) {
				t.Errorf("%q", r.Message)
			}
		})
	}
}

func TestRunsOfADriver(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, "exec sleep 1000", nil)
	s := driverSpec(t)
	run := func(attempt int) DriverSpec {
		r := s
		r.Attempt, r.RunID = attempt, fmt.Sprintf("driver-1-%d", attempt)
		return r
	}
	f.Start(run(2))
	f.expect(fsm.DriverRunning)
	if r := f.expect(fsm.DriverRunning); !r.Started {
		t.Errorf("%+v: a later run must report the start of its process", r)
	}
	f.Start(run(2)) // again: told, not run
	f.expect(fsm.DriverRunning)
	f.Start(run(1))
	if r := f.expect(fsm.DriverKilled); r.RunID != "driver-1-1" {
		t.Errorf("%+v", r)
	}
	f.Start(run(3))
	if r := f.expect(fsm.DriverKilled); r.RunID != "driver-1-2" {
		t.Errorf("%+v: the earlier run must end before the later one begins", r)
	}
	if r := f.expect(fsm.DriverRunning); r.RunID != "driver-1-3" {
		t.Errorf("%+v", r)
	}
	if got := f.Running(); len(got) != 1 || got[0].Spec.Attempt != 3 {
		t.Errorf("%+v", got)
	}
}

func TestEndsStayUntilAcknowledged(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, "exit 0", func(c *DriversConfig) { c.Retained = 1 })
	for _, id := range []string{"driver-1", "driver-2"} {
		s := driverSpec(t)
		s.ID, s.RunID = id, id
		f.Start(s)
		f.expect(fsm.DriverRunning)
		f.expect(fsm.DriverFinished)
	}
	if got := f.List(); len(got) != 2 || len(f.Running()) != 0 || len(f.Finished()) != 2 {
		t.Errorf("%+v", got)
	}
	f.Acknowledge("driver-7")
	f.Acknowledge("driver-1")
	f.Acknowledge("driver-1")
	f.Acknowledge("driver-2")
	if got := f.List(); len(got) != 0 {
		t.Errorf("%+v", got)
	}
	if got := f.Finished(); len(got) != 1 || got[0].Spec.ID != "driver-2" {
		t.Errorf("%+v", got)
	}
}

func TestOnlySupervisedDriversEndWithTheLease(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, "exec sleep 1000", nil)
	for id, supervise := range map[string]bool{"plain": false, "supervised": true} {
		s := driverSpec(t)
		s.ID, s.RunID, s.Supervise = id, id, supervise
		f.Start(s)
		f.expect(fsm.DriverRunning)
	}
	f.ExpireLease()
	if r := f.expect(fsm.DriverRelaunching); r.RunID != "supervised" {
		t.Errorf("%+v", r)
	}
	if got := f.Running(); len(got) != 1 || got[0].Spec.ID != "plain" {
		t.Errorf("%+v", got)
	}
	f.Close()
	for len(f.reports) > 0 {
		if r := <-f.reports; !r.NeverStarted { // the shutdown may have interrupted its preparation
			t.Errorf("%+v: what becomes of the drivers of a worker that goes is its leader's word", r)
		}
	}
	f.Start(driverSpec(t))
	if r := f.expect(fsm.DriverRelaunching); !r.NeverStarted {
		t.Errorf("a launch during the shutdown is reported as %+v, want one that never started", r)
	}
	if len(f.Running()) != 0 {
		t.Error("a driver outlives its worker")
	}
}

func TestLeasedDriverThatIsStoppedHasNotFinished(t *testing.T) {
	t.Parallel()
	ready, next := workertest.PIDs(t)
	f := newDrivers(t, `trap 'exit 0' TERM; echo $$ >`+ready+`; while :; do sleep 0.05; done`, nil)
	s := driverSpec(t)
	s.Leased = true
	f.Start(s)
	f.expect(fsm.DriverRunning)
	next()
	f.ExpireLease()
	f.expect(fsm.DriverRelaunching)
}

// The logs of a restarted driver contain both runs.
func TestSupervisedDriverIsRunAgainInItsDirectory(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, `echo run; if [ -e again ]; then exit 0; fi; touch again; exit 1`, nil)
	s := driverSpec(t)
	s.Supervise = true
	f.Start(s)
	f.expect(fsm.DriverRunning)
	f.expect(fsm.DriverRunning) // the restart
	f.expect(fsm.DriverFinished)
	dir := filepath.Join(f.work, s.ID)
	if out := workertest.ReadFile(t, filepath.Join(dir, "stdout")); out != "run\nrun\n" {
		t.Errorf("stdout %q", out)
	}
	if n := strings.Count(workertest.ReadFile(t, filepath.Join(dir, "stderr")), "Launch Command"); n != 2 {
		t.Errorf("%d headers", n)
	}
}

// TestBackOff checks the waits between restarts: 1, 2, 4 s and so on up to the limit, and again
// from 1 s after a run of more than 5 s (DriverRunner.runCommandWithRetry).
func TestBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waits []time.Duration
		var last time.Time
		runs := []time.Duration{0, 0, 0, 0, 0, 6 * time.Second, 0, 0}
		ctx, cancel := context.WithCancelCause(t.Context())
		r := &driverRun{driverInput: driverInput{spec: DriverSpec{Supervise: true},
			cfg: &DriversConfig{MaxBackOff: 8 * time.Second}, log: workertest.Silent()}, ctx: ctx,
			noteRestart: func(string) {}}
		runOnce := func() (int, error) {
			if !last.IsZero() {
				waits = append(waits, time.Since(last))
			}
			if len(waits) == len(runs) {
				cancel(errors.New("enough"))
			} else {
				time.Sleep(runs[len(waits)])
			}
			last = time.Now()
			return 1, nil
		}
		if code, err := r.supervise(runOnce); code != 1 || err != nil {
			t.Errorf("%d %v", code, err)
		}
		s := time.Second
		if want := []time.Duration{s, 2 * s, 4 * s, 8 * s, 8 * s, s, 2 * s, 4 * s}; !slices.Equal(waits, want) {
			t.Errorf("waits %v, want %v", waits, want)
		}
	})
}

func TestModuleOptions(t *testing.T) {
	t.Parallel()
	options := []string{"--add-opens=a", "--add-opens=b"}
	if got := moduleOptions(options, []string{"--add-opens=a"}); !slices.Equal(got, options[1:]) {
		t.Errorf("%q", got)
	}
}

// A driver whose jar took longer to fetch than the lease is not started either.
func TestLateStart(t *testing.T) {
	t.Parallel()
	g, err := reaper.New(reaper.Config{Logger: workertest.Silent()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = g.Close() })
	g.RenewUntil(reaper.Now().Add(-time.Second))
	d := newDrivers(t, "exec sleep 600", func(c *DriversConfig) { c.Launcher = guardedSpawner(t, g) })
	spec := driverSpec(t)
	spec.Supervise = true
	d.Start(spec)
	d.expect(fsm.DriverRunning)
	if r := d.expect(fsm.DriverRelaunching); r.Message != ErrLeaseExpired.Error() {
		t.Errorf("%+v", r)
	}
}

func guardedSpawner(t *testing.T, g *reaper.Reaper) *process.Launcher {
	s := process.NewLauncher(g)
	t.Cleanup(s.Close)
	return s
}

func TestDriverLogsAreRolled(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, "i=0; while [ $i -lt 3000 ]; do echo line $i of a driver that says a lot; i=$((i+1)); done",
		func(c *DriversConfig) {
			c.Logs = config.LogRolling{Strategy: config.RollBySize, MaxSize: 50_000}
		})
	f.Start(driverSpec(t))
	f.expect(fsm.DriverRunning)
	f.expect(fsm.DriverFinished)
	if rolled, err := filepath.Glob(filepath.Join(f.work, "driver-1", "stdout--*")); err != nil || len(rolled) < 2 {
		t.Errorf("rolled: %q, %v", rolled, err)
	}
}

func TestDriverWorkerFault(t *testing.T) {
	t.Parallel()
	for errno, fault := range map[error]bool{syscall.ENOSPC: true, syscall.ENOENT: false} {
		f := newDrivers(t, "exit 0", func(c *DriversConfig) {
			c.Fetch = func(context.Context, string, string, map[string]string) (string, error) {
				return "", &os.PathError{Op: "write", Path: "app.jar", Err: errno}
			}
		})
		f.Start(driverSpec(t))
		f.expect(fsm.DriverRunning)
		if r := f.expect(fsm.DriverError); r.WorkerFault != fault {
			t.Errorf("%s: the worker's fault: %v, want %v", r.Message, r.WorkerFault, fault)
		}
	}
}

// If the leader changes while a worker stops, the new one gets the worker's list. KILLED there would end a
// supervised driver permanently.
func TestSupervisedDriverOfAStoppingWorker(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, "exec sleep 1000", nil)
	spec := driverSpec(t)
	spec.Supervise = true
	f.Start(spec)
	f.expect(fsm.DriverRunning)
	f.Close()
	if list := f.List(); len(list) != 1 || list[0].State != fsm.DriverRelaunching {
		t.Errorf("%+v", list)
	}
}

func TestAddedJarIsReported(t *testing.T) {
	t.Parallel()
	spec := driverSpec(t)
	jars := filepath.Join(spec.SparkHome, "jars")
	f := newDrivers(t, "touch "+jars+"/kafka.jar; exec sleep 1000", nil)
	f.Start(spec)
	if f.expect(fsm.DriverRunning).LibrariesChanged || !f.expect(fsm.DriverRunning).LibrariesChanged {
		t.Error("only the second report should have changed libraries")
	}
}
