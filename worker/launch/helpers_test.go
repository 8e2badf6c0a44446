package launch

import (
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/test/harness/diskfault"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/workertest"
	"go.uber.org/goleak"
)

type fixture struct {
	*Executors
	reports chan ExecutorReport
	work    string
	local   string
}

func newFixture(t *testing.T, script string, change func(*ExecutorsConfig)) *fixture {
	t.Helper()
	f := &fixture{reports: make(chan ExecutorReport, 100), work: t.TempDir(), local: t.TempDir()}
	cfg := ExecutorsConfig{
		Config: testConfig(t, f.work, script), LocalDirs: []string{f.local},
		OnReport: func(r ExecutorReport) { f.reports <- r },
	}
	if change != nil {
		change(&cfg)
	}
	var err error
	if f.Executors, err = NewExecutors(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func (f *fixture) next(t *testing.T) ExecutorReport {
	t.Helper()
	select {
	case r := <-f.reports:
		return r
	case <-time.After(workertest.Patience):
		t.Fatal("no report came")
		return ExecutorReport{}
	}
}

func (f *fixture) expect(t *testing.T, state fsm.ExecutorState) ExecutorReport {
	t.Helper()
	r := f.next(t)
	if r.State != state {
		t.Fatalf("got %s %q, want %s", r.State, r.Message, state)
	}
	return r
}

// wait waits until all executors have ended and are cleaned up after.
func (f *fixture) wait() {
	f.mu.Lock()
	entries := slices.Collect(maps.Values(f.entries))
	f.mu.Unlock()
	for _, e := range entries {
		<-e.done
	}
}

func spec(t *testing.T, id int) ExecutorSpec {
	t.Helper()
	return ExecutorSpec{
		AppID: "app-1", ExecID: id, Cores: 2, MemoryMiB: 64, SparkHome: workertest.FakeHome(t),
		Command: messages.Command{MainClass: "Main", Arguments: []string{"{{EXECUTOR_ID}}"}},
	}
}

// testConfig returns a Config whose java is a script.
func testConfig(t *testing.T, work, script string) Config {
	t.Helper()
	return Config{
		WorkDir: work, Launcher: newLauncher(t), Logger: workertest.Silent(),
		Identity: Identity{WorkerURL: WorkerURL("w1", 4000), Host: "w1", PublicHost: "w1.example", WebUIPort: 8081},
		Env:      config.Env{"PATH": os.Getenv("PATH"), "JAVA_HOME": workertest.FakeJava(t, script)},
	}
}

func newLauncher(t *testing.T) *process.Launcher {
	s := process.NewLauncher(nil)
	t.Cleanup(s.Close)
	return s
}

func TestMain(m *testing.M) {
	diskfault.ServeIfAsked()
	goleak.VerifyTestMain(m)
}
