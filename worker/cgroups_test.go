package worker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/lib/cgroup"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/workertest"
)

// cgroupOf returns the directory of a process's group with a controller.
func cgroupOf(t *testing.T, pid int, controller string) (dir string) {
	t.Helper()
	for line := range strings.Lines(workertest.ReadFile(t, fmt.Sprintf("/proc/%d/cgroup", pid))) {
		switch f := strings.SplitN(strings.TrimSpace(line), ":", 3); {
		case strings.Contains(","+f[1]+",", ","+controller+","):
			return filepath.Join(cgroup.UnifiedMount, controller, f[2])
		case f[1] == "":
			dir = filepath.Join(cgroup.UnifiedMount, f[2])
		}
	}
	return dir
}

func TestCgroupsByDefaultThroughCrashes(t *testing.T) {
	limits := cgroups.OpenAvailable(cgroups.Config{Weights: true, Processes: cgroups.DefaultProcesses})
	err := errors.Join(limits.Problem(cgroups.CPU), limits.Problem(cgroups.Processes), limits.Close())
	if err != nil {
		t.Skip(err)
	}
	w := startSupervised(t)
	s := w.session(first)
	ending, staying := w.launchExecutor(s, 0), w.launchExecutor(s, 1)
	groups := func(pid int) []string { return []string{cgroupOf(t, pid, "cpu"), cgroupOf(t, pid, "pids")} }
	wantRemoved := func(dirs []string, above string) {
		t.Helper()
		for _, dir := range dirs {
			if _, err := os.Stat(filepath.Join(dir, above)); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s is left: %v", filepath.Join(dir, above), err)
			}
		}
	}
	ofEnding, ofStaying := groups(ending), groups(staying)
	if ofEnding[0] == ofStaying[0] || cgroup.Number(ofEnding[1]+"/pids.max") == 0 {
		t.Fatalf("the executors are in %q and %q", ofEnding, ofStaying)
	}
	abandoned := []string{filepath.Join(ofEnding[0], "../../helper-9")}
	w.must(os.Mkdir(abandoned[0], 0o755))

	w.killAgent()
	s = w.session(crashed)
	wantRemoved(abandoned, ".")
	w.exit7(ending)
	s.executor(0, exited)
	wantRemoved(ofEnding, "..")
	w.wantAlive(staying)

	var children []int // the reaper is one of them
	for _, p := range procstat.All() {
		if p.Parent == w.cmd.Process.Pid {
			children = append(children, p.PID)
		}
	}
	w.signal(syscall.SIGKILL)
	workertest.AwaitExit(t, children...)
	wantRemoved(ofStaying, "../..")
}
