package launch

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/workertest"
)

// cpuLimited returns limits of CPU time and processes, or skips the test if the host does not permit them.
func cpuLimited(t *testing.T, cfg cgroups.Config) MemoryLimits {
	t.Helper()
	groups := cgroups.OpenAvailable(cfg)
	t.Cleanup(func() {
		if err := groups.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := errors.Join(groups.Problem(cgroups.CPU), groups.Problem(cgroups.Processes)); err != nil {
		t.Skip(err)
	}
	return MemoryLimits{Groups: groups}
}

func TestProcessLimitIsNamed(t *testing.T) {
	t.Parallel()
	const forks = `exec perl -e 'for (1..40) { (fork // exit 9) or sleep 100, exit }'`
	const want = "process limit reached: it may have 10 processes and threads"
	cfg := cgroups.Config{Processes: 10}
	f := newFixture(t, forks, func(c *ExecutorsConfig) { c.Memory = cpuLimited(t, cfg) })
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	end := f.expect(t, fsm.ExecutorExited)
	if !strings.Contains(end.Message, want) || !end.UserFault || end.WorkerFault {
		t.Errorf("executor: %+v", end)
	}
	d := newDrivers(t, forks, func(c *DriversConfig) { c.Memory = cpuLimited(t, cfg) })
	d.Start(driverSpec(t))
	d.expect(fsm.DriverRunning)
	if end := d.expect(fsm.DriverFailed); !strings.Contains(end.Message, want) || end.WorkerFault {
		t.Errorf("driver: %+v", end)
	}
}

// runExecutor runs a script as the java of an executor with two cores, and returns its output.
func runExecutor(t *testing.T, cfg cgroups.Config, script string) string {
	t.Helper()
	f := newFixture(t, script, func(c *ExecutorsConfig) { c.Memory = cpuLimited(t, cfg) })
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	if end := f.expect(t, fsm.ExecutorExited); *end.ExitCode != 0 {
		t.Fatalf("%s: %s", end.Message, workertest.ReadFile(t, filepath.Join(f.work, "app-1", "0", "stderr")))
	}
	return workertest.ReadFile(t, filepath.Join(f.work, "app-1", "0", "stdout"))
}

// The real JVM is that of JAVA_HOME or the PATH, which may be one that derives its processors from CPU weights.
func TestCPULimitsKeepProcessorsAndCollector(t *testing.T) {
	t.Parallel()
	java := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java = filepath.Join(home, "bin", "java")
	}
	script := `for a; do case $a in -XX:ActiveProcessorCount=*) own=$a;; esac; done
		` + java + ` $own -XX:+PrintFlagsFinal -version | awk '$2 ~ /^(Use(Serial|Parallel|G1)GC|ParallelGCThreads)$/ {
			print $2, $4 }'`
	want := runExecutor(t, cgroups.Config{}, script)
	if !strings.Contains(want, "ParallelGCThreads") {
		t.Fatalf("no flags in %q", want)
	}
	got := runExecutor(t, cgroups.Config{Weights: true, Processes: cgroups.DefaultProcesses}, script)
	if got != want {
		t.Errorf("with weights:\n%s\nwithout:\n%s", got, want)
	}
	got = runExecutor(t, cgroups.Config{Weights: true, CPULimit: 0.5}, script)
	_, collector, _ := strings.Cut(want, "\n")
	if !strings.HasSuffix(got, collector) || runtime.NumCPU() == 2 && got != want {
		t.Errorf("with a limit of one CPU:\n%s\nwithout:\n%s", got, want)
	}
}

func TestCPULimitSelectsG1OnlyOnHotSpot(t *testing.T) {
	t.Parallel()
	limits := cpuLimited(t, cgroups.Config{CPULimit: 1})
	for version, selected := range map[string]bool{"25.0.3": runtime.NumCPU() > 1, openJ9: false} {
		e, s := &Executors{cfg: ExecutorsConfig{Config: testConfig(t, t.TempDir(), "")}}, spec(t, 0)
		e.cfg.Memory, s.Cores = limits, 1
		setJavaVersion(t, &e.cfg.Config, version)
		p := (&executorRun{Executors: e, entry: &executorEntry{}, spec: s}).newPreparation()
		err := keepCollector(p)
		if err != nil || slices.Contains(p.command.JavaOpts, "-XX:ActiveProcessorCount=2") != selected {
			t.Errorf("Java %q: got %q, %v", version, p.command.JavaOpts, err)
		}
	}
}
