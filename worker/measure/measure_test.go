package measure

import (
	"bufio"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
)

// A process is measured with its children, also those that have ended.
func TestMeasure(t *testing.T) {
	t.Parallel()
	// The child that ends uses CPU time; the one that stays takes memory.
	cmd := exec.Command(
		"sh",
		"-c",
		`sh -c 'i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done'; echo; sleep 1000 & wait`,
	)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	}()
	m := New(Config{Log: slog.New(slog.DiscardHandler), WorkDir: t.TempDir(), Running: func() []Process {
		return []Process{{PID: cmd.Process.Pid, AppID: "app-1", ExecutorID: 7}, {PID: 1 << 30, RunID: "ended"}}
	}})
	m.measured = time.Now()
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	u := m.measure()
	if len(u.GetExecutors()) != 1 || len(u.GetDrivers()) != 0 {
		t.Fatalf("got %v", u)
	}
	e := u.GetExecutors()[0]
	if e.GetAppId() != "app-1" || e.GetExecutorId() != 7 || e.GetUsage().GetCores() <= 0 ||
		e.GetUsage().GetMemoryBytes() < 100_000 {
		t.Errorf("got %v", e)
	}
	if d := u.GetDisk(); d.GetFreeBytes() <= 0 || d.GetTotalBytes() < d.GetFreeBytes() {
		t.Errorf("disk: %v", d)
	}
}

func TestTrees(t *testing.T) {
	t.Parallel()
	all := []procstat.Stat{
		{PID: 10, Session: 10, Parent: 1, Resident: 1}, {PID: 11, Session: 10, Parent: 10, Resident: 2},
		{PID: 12, Session: 12, Parent: 11, Resident: 4, CPU: 1}, // a child that leads a session of its own
		{PID: 20, Session: 20, Parent: 1, Resident: 8}, {PID: 30, Session: 30, Parent: 1, Resident: 16},
		{PID: 40, Session: 40, Parent: 41}, {PID: 41, Session: 41, Parent: 40}, // read while a PID was used again
	}
	got := sumTrees(all, []Process{{PID: 10}, {PID: 20}, {PID: 50}})
	if got[0] != (tree{3, 1, 7, 6}) || got[1] != (tree{1, 0, 8, 0}) || got[2] != (tree{}) {
		t.Errorf("got %+v", got)
	}
}

// nvidiaSMI writes a program in place of nvidia-smi, which no machine without such a GPU has.
func nvidiaSMI(t *testing.T, script string) string {
	path := filepath.Join(t.TempDir(), "nvidia-smi")
	syscall.ForkLock.RLock() // a child that inherits the open file would make it "text file busy"
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestGPUs(t *testing.T) {
	t.Parallel()
	program := nvidiaSMI(
		t,
		"echo '0, GPU-a, 37, 1024, 40960'\necho '1, GPU-b, [N/A], 0, 40960'\necho '2, GPU-c, 0, 1, 40960'\n",
	)
	got, err := readGPUs(t.Context(), program, []string{"GPU-c"})
	if err != nil || len(got) != 2 || got[0].GetAddress() != "0" || got[0].GetLoad() != 0.37 ||
		got[0].GetMemoryBytes() != 1<<30 || got[1].GetAddress() != "GPU-c" {
		t.Errorf("got %v, %v", got, err)
	}
	for name, script := range map[string]string{
		"failure": "echo no devices; exit 9", "text": "echo hello", "endless": "yes 0, GPU-a, 1, 2, 3",
	} {
		if got, err := readGPUs(t.Context(), nvidiaSMI(t, script), nil); err == nil {
			t.Errorf("%s: %v", name, got)
		}
	}
	var many strings.Builder
	for range 2 * maxGPUs {
		many.WriteString("0, a, 1, 2, 3\n")
	}
	if got, err := parseGPUs(strings.NewReader(many.String()), nil); err != nil || len(got) != maxGPUs {
		t.Errorf("%d GPUs, %v", len(got), err)
	}
}
