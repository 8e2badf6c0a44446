package launch

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/sandbox/oomrank"
)

// limited returns limits for tests, where the kernel has them.
func limited(t *testing.T, all int64, overhead config.MemorySize) MemoryLimits {
	t.Helper()
	groups, err := cgroups.Open(all)
	if errors.Is(err, cgroups.ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := groups.Close(); err != nil {
			t.Error(err)
		}
	})
	return MemoryLimits{Groups: groups, All: all, Overhead: overhead, Ranker: oomrank.New(all, slog.Default())}
}

// The end of an executor or driver says which limit ended it. The heap of the tests' executors and
// drivers is 64 MiB.
func TestMemoryLimitIsNamed(t *testing.T) {
	t.Parallel()
	const useMemory = `exec perl -e 'my $x = "x" x (600 << 20)'`
	for _, c := range []struct {
		all      int64
		overhead config.MemorySize
		want     string // of the message
	}{
		{0, config.MemorySize{Bytes: 100 * config.MiB}, "the limit of 164 MiB, 64 MiB of heap plus 100"},
		{0, config.MemorySize{Share: 0.1}, "the limit of 448 MiB, 64 MiB of heap plus 384"},
		{200 * config.MiB, config.MemorySize{}, "drivers together reached the limit of 200 MiB"},
		{0, config.MemorySize{Bytes: 2 * config.GiB}, ""},
	} {
		f := newFixture(t, useMemory, func(cfg *ExecutorsConfig) { cfg.Memory = limited(t, c.all, c.overhead) })
		f.Start(spec(t, 0))
		f.expect(t, fsm.ExecutorRunning)
		end := f.expect(t, fsm.ExecutorExited)
		if !strings.Contains(end.Message, c.want) || (*end.ExitCode == killedCode) != (c.want != "") {
			t.Errorf("executor: %d, %q, want %q", *end.ExitCode, end.Message, c.want)
		}
		d := newDrivers(t, useMemory, func(cfg *DriversConfig) { cfg.Memory = limited(t, c.all, c.overhead) })
		d.Start(driverSpec(t))
		d.expect(fsm.DriverRunning)
		want := fsm.DriverFailed
		if c.want == "" {
			want = fsm.DriverFinished
		}
		if end := d.expect(want); !strings.Contains(end.Message, c.want) {
			t.Errorf("driver: %q, want %q", end.Message, c.want)
		}
	}
}

// An executor whose worker of Python is killed ends as well, so that its driver learns the reason.
func TestProcessOfAnExecutorWithoutMemory(t *testing.T) {
	t.Parallel()
	f := newFixture(t, `perl -e 'my $x = "x" x (600 << 20)'; exec sleep 1000`, func(cfg *ExecutorsConfig) {
		cfg.Memory = limited(t, 0, config.MemorySize{Bytes: 100 * config.MiB})
	})
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	if r := f.expect(t, fsm.ExecutorExited); !strings.Contains(r.Message, "the limit of 164 MiB") {
		t.Errorf("got %q", r.Message)
	}
}

// An application can fail of a killed process, and have its executor killed, before the worker looks.
func TestKilledExecutorNamesTheMemoryLimit(t *testing.T) {
	t.Parallel()
	fifo := filepath.Join(t.TempDir(), "killed")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	script := `perl -e 'my $x = "x" x (600 << 20)' >` + fifo + `; exec sleep 1000`
	f := newFixture(t, script, func(cfg *ExecutorsConfig) {
		cfg.Memory = limited(t, 0, config.MemorySize{Bytes: 100 * config.MiB})
	})
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	if _, err := os.ReadFile(fifo); err != nil { // returns when perl has ended
		t.Fatal(err)
	}
	f.Kill(fsm.ExecutorKey{AppID: "app-1"}, "application FAILED")
	if r := f.next(t); !strings.Contains(r.Message, "the limit of 164 MiB") {
		t.Errorf("got %q", r.Message)
	}
}
