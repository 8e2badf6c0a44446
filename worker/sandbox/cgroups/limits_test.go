package cgroups

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
)

const mib = 1 << 20

func open(t *testing.T, bytes int64) *Limits {
	t.Helper()
	l, err := Open(bytes)
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

// run runs a script in a group to its end. The script waits until it is in the group: with cgroup v1 and
// without TaskFiles, a process is added after its start.
func run(t *testing.T, g *Group, script string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command("perl", "-e", "<STDIN>; "+script)
	hold, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	err = g.Start(cmd.SysProcAttr, func() (int, error) {
		if err := cmd.Start(); err != nil {
			return 0, err
		}
		return cmd.Process.Pid, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	hold.Close()
	_ = cmd.Wait() // the test looks at its state
	return cmd
}

func newGroup(t *testing.T, l *Limits, bytes int64) *Group {
	t.Helper()
	g, err := l.New("app-1/0", bytes)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

const useMemory = `my $x = "x" x (200 << 20); exit 0`

func TestLimits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name       string
		all, one   int64
		killed     bool
		ownReached bool
	}{
		{"no limit is reached", 1000 * mib, 1000 * mib, false, false},
		{"its own limit", 1000 * mib, 50 * mib, true, true},
		{"the limit of all", 50 * mib, 0, true, false},
		{"the limit of all, below its own", 50 * mib, 1000 * mib, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			g := newGroup(t, open(t, c.all), c.one)
			cmd := run(t, g, useMemory)
			n, own := g.Exceeded()
			status := cmd.ProcessState.Sys().(syscall.WaitStatus)
			if (n > 0) != c.killed || own != c.ownReached || (status.Signal() == syscall.SIGKILL) != c.killed {
				t.Errorf("%s, %d kills, its own limit: %v", cmd.ProcessState, n, own)
			}
			if err := g.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// Nothing leaves its group, whatever it does to its environment and session.
func TestCloseKillsWhatIsLeft(t *testing.T) {
	t.Parallel()
	g := newGroup(t, open(t, 0), 0)
	run(t, g, `use POSIX; if (!fork) { setsid(); if (!fork) { %ENV = (); exec "sleep", "1000" } } exit 0`)
	pids, err := g.group.processes()
	if err != nil || len(pids) == 0 {
		t.Fatalf("%v run in the group: %v", pids, err)
	}
	if err := g.Close(); err != nil {
		t.Error(err)
	}
	for _, pid := range pids {
		if procstat.Alive(pid) {
			t.Errorf("process %d lives", pid)
		}
	}
}

// The workers of one process start and stop independently.
func TestLimitsOfSeveralWorkers(t *testing.T) {
	t.Parallel()
	open(t, 0)
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			for range 25 {
				l, err := Open(100 * mib)
				if err = errors.Join(err, l.Close()); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	workers.Wait()
}

// The next worker removes what a killed one has left.
func TestLeftovers(t *testing.T) {
	t.Parallel()
	// The parent replaces the test's own group, where other tests open Limits.
	parent := open(t, 0).group
	left := parent.below(groupName(procstat.Stat{PID: 4194304, Start: 1}, 1)) // above every pid
	foreign := parent.below(namePrefix + "4194304-1-1" + namespaceInfix + "1")
	if err := errors.Join(parent.create(), left.create(), foreign.create()); err != nil {
		t.Fatal(err)
	}
	sleeper := exec.Command("sleep", "1000")
	g := &Group{&treeGroups{group: left}}
	sleeper.SysProcAttr = &syscall.SysProcAttr{}
	if err := g.Start(sleeper.SysProcAttr, func() (int, error) {
		if err := sleeper.Start(); err != nil {
			return 0, err
		}
		return sleeper.Process.Pid, nil
	}); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- sleeper.Wait() }()
	next := openIn(parent, Config{})
	if _, err := foreign.processes(); err != nil {
		t.Errorf("the group of a worker in another PID namespace was removed: %v", err)
	}
	select {
	case <-ended:
	case <-time.After(time.Minute):
		t.Error("a process of a killed worker lives")
	}
	if _, err := left.processes(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("its group is still there: %v", err)
	}
	if err := next.Close(); err != nil {
		t.Error(err)
	}
}

// A machine with version 1 often has a hierarchy of version 2 beside it, without the memory controller. All
// but the limits is tested there.
func TestVersion2WithoutLimits(t *testing.T) {
	t.Parallel()
	const unified = "/sys/fs/cgroup/unified"
	if _, err := os.Stat(unified + "/cgroup.procs"); err != nil || os.Geteuid() != 0 {
		t.Skip("no hierarchy of version 2 beside version 1")
	}
	dir, err := os.MkdirTemp(unified, "memlimit-test-")
	if err != nil {
		t.Skip(err)
	}
	defer func() {
		if err := errors.Join(os.Remove(dir+"/"+leafV2), os.Remove(dir)); err != nil {
			t.Error(err)
		}
	}()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	const script = `echo $$ >"$1/cgroup.procs" && mount --bind ` + unified + ` /sys/fs/cgroup && shift && exec "$@"`
	out, err := exec.Command("unshare", "--mount", "sh", "-c", script, "sh", dir, self, "-test.v",
		"-test.run=^(TestCloseKillsWhatIsLeft|TestLeftovers|TestOnlyADelegatedGroupIsRearranged)$").CombinedOutput()
	if err != nil || strings.Contains(string(out), "SKIP") || strings.Count(string(out), "--- PASS") != 3 {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestWithoutLimits(t *testing.T) {
	t.Parallel()
	var l *Limits
	g, err := l.New("x", 1)
	if g != nil || err != nil {
		t.Fatalf("got %v, %v", g, err)
	}
	if cmd := run(t, g, "exit 0"); !cmd.ProcessState.Success() {
		t.Error(cmd.ProcessState)
	}
	if n, own := g.Exceeded(); n != 0 || own {
		t.Error(n, own)
	}
	if err := errors.Join(g.Close(), l.Close()); err != nil {
		t.Error(err)
	}
}

// A container has read-only cgroups, in which removing a missing group fails with EROFS.
func TestCloseWithReadOnlyGroups(t *testing.T) {
	t.Parallel()
	const inside = "MEMLIMIT_TEST_READ_ONLY"
	if os.Getenv(inside) != "" {
		if err := OpenAvailable(Config{}).Close(); err != nil {
			t.Error(err)
		}
		return
	}
	if exec.Command("unshare", "--mount", "true").Run() != nil {
		t.Skip("mount namespaces need root")
	}
	const script = `findmnt -nlo TARGET -t cgroup,cgroup2 | xargs -rn1 mount -o remount,bind,ro; exec "$@"`
	cmd := exec.Command("unshare", "--mount", "sh", "-ec", script, "sh", os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), inside+"=yes")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
