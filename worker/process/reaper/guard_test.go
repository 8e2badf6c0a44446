package reaper

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/worker/workertest"
)

const helperVariable = "FIRESTEEL_GUARD_TEST_WORKER"

// TestMain lets the test binary act as a worker that is killed or frozen.
func TestMain(m *testing.M) {
	if dir := os.Getenv(helperVariable); dir != "" {
		runWorker(dir)
	}
	goleak.VerifyTestMain(m)
}

// runWorker starts children on commands from stdin and prints the reaper's pid for each. The
// scripts write the pids of their processes into the test's pipe.
func runWorker(dir string) {
	_ = os.Unsetenv(helperVariable)
	g, err := New(Config{Incarnation: filepath.Base(dir), Records: dir,
		Logger: slog.New(slog.NewTextHandler(os.Stderr, nil))})
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		verb, rest, _ := strings.Cut(in.Text(), " ")
		switch verb {
		case "lease":
			d, _ := time.ParseDuration(rest)
			g.Renew(d)
			fmt.Println(g.PID())
		case "extend":
			d, _ := time.ParseDuration(rest)
			for pid := range g.watched {
				g.Extend(pid, Extension{Until: Now().Add(d), Max: time.Hour})
			}
			fmt.Println(g.PID())
		case "run", "supervise":
			runChild(g, rest, verb == "supervise")
		}
	}
	g.Close()
	os.Exit(0)
}

func runChild(g *Reaper, script string, supervised bool) {
	tag := g.NewTag()
	cmd := exec.Command("sh", "-c", script)
	cmd.Env = append(os.Environ(), tag.Env())
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // no parent death signal: this tests the reaper alone
	if err := cmd.Start(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	g.Watch(cmd.Process.Pid, tag, supervised)
	fmt.Println(g.PID())
	go func() {
		_ = cmd.Wait()
		fmt.Println("ended")
	}()
}

// worker is a helper process.
type worker struct {
	*exec.Cmd
	in      io.WriteCloser
	out     *bufio.Scanner
	records string
}

func newWorker(t *testing.T) *worker {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	records := filepath.Join(dir, rand.Text())
	if err := os.Mkdir(records, 0o700); err != nil {
		t.Fatal(err)
	}
	w := &worker{Cmd: exec.Command(exe), records: records}
	w.Env = append(os.Environ(), helperVariable+"="+records)
	w.Stderr = os.Stderr
	if w.in, err = w.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := w.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	w.out = bufio.NewScanner(out)
	if err := w.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = w.Process.Kill()
		_ = w.Wait()
		_, _ = Sweep(records, filepath.Base(records))
	})
	return w
}

// tell sends a command to the worker and returns the reaper's pid.
func (w *worker) tell(t *testing.T, command string) int {
	t.Helper()
	if _, err := io.WriteString(w.in, command+"\n"); err != nil {
		t.Fatal(err)
	}
	if !w.out.Scan() {
		t.Fatal("no answer from the worker")
	}
	pid, err := strconv.Atoi(w.out.Text())
	if err != nil {
		t.Fatalf("the worker answers %q", w.out.Text())
	}
	return pid
}

// treeScript starts a tree of processes: a child, one of its group, one in a group of its own, one
// in a session of its own whose parent has ended, and one that removed its environment.
func treeScript(path string) string {
	say := " 'echo $$ >> " + path + "; exec sleep 1000' "
	return strings.Join([]string{
		"echo $$ >> " + path,
		"sh -c" + say + "&",
		"perl -e 'setpgrp(0,0); exec @ARGV' -- sh -c" + say + "&",
		"(setsid sh -c" + say + "&)",
		"env -i PATH=$PATH sh -c" + say + "&",
		"trap '' TERM INT HUP; wait",
	}, "\n")
}

const treeSize = 5

func startTree(t *testing.T, w *worker, verb string) (reaper int, pids []int) {
	t.Helper()
	path, next := workertest.PIDs(t)
	reaper = w.tell(t, verb+" "+oneLine(t, treeScript(path)))
	for range treeSize {
		pids = append(pids, next())
	}
	return reaper, pids
}

// oneLine writes a script to a file and returns the command that runs it.
func oneLine(t *testing.T, script string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(path, []byte(script+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return "exec sh " + path
}

func checkAlive(t *testing.T, pids ...int) {
	t.Helper()
	for _, pid := range pids {
		if s, err := procstat.Read(pid); err != nil || !s.Alive() {
			t.Errorf("process %d should be running: %v", pid, err)
		}
	}
}

func send(t *testing.T, pid int, sig syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(pid, sig); err != nil {
		t.Fatal(err)
	}
}

// awaitStopped polls until a process is stopped. There is no event for that except for its parent.
func awaitStopped(t *testing.T, pid int) {
	t.Helper()
	for deadline := time.Now().Add(workertest.Patience); ; runtime.Gosched() {
		s, err := procstat.Read(pid)
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("process %d does not stop: %v", pid, err)
		}
		if s.State == 'T' {
			return
		}
	}
}

// awaitSignalsIgnored polls until a process ignores SIGTERM, as a reaper does once it has started.
func awaitSignalsIgnored(t *testing.T, pid int) {
	t.Helper()
	for deadline := time.Now().Add(workertest.Patience); ; runtime.Gosched() {
		raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("process %d does not ignore SIGTERM: %v", pid, err)
		}
		_, mask, _ := strings.Cut(string(raw), "SigIgn:\t")
		mask, _, _ = strings.Cut(mask, "\n")
		if bits, err := strconv.ParseUint(mask, 16, 64); err == nil && bits&(1<<(syscall.SIGTERM-1)) != 0 {
			return
		}
	}
}

func TestKilledWorkerLeavesNothing(t *testing.T) {
	t.Parallel()
	w := newWorker(t)
	reaper, pids := startTree(t, w, "run")
	checkAlive(t, pids...)
	awaitSignalsIgnored(t, reaper)
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP} {
		send(t, reaper, sig) // these are meant for the worker
	}
	send(t, w.Process.Pid, syscall.SIGKILL)
	workertest.AwaitExit(t, append(pids, reaper)...)
}

func TestReaperEndsWithItsWorker(t *testing.T) {
	t.Parallel()
	w := newWorker(t)
	reaper := w.tell(t, "run exec sleep 1000")
	if reaper == 0 {
		t.Fatal("no reaper")
	}
	w.in.Close() // the worker closes its reaper and ends
	workertest.AwaitExit(t, reaper)
	if err := w.Wait(); err != nil {
		t.Error(err)
	}
}

func TestKilledReaperIsReplaced(t *testing.T) {
	t.Parallel()
	w := newWorker(t)
	first, pids := startTree(t, w, "run")
	send(t, first, syscall.SIGKILL)
	workertest.AwaitExit(t, first)
	second := first
	for deadline := time.Now().Add(workertest.Patience); second == first ||
		second == 0; second = w.tell(t, "lease 1h") {
		if time.Now().After(deadline) {
			t.Fatal("no new reaper")
		}
	}
	checkAlive(t, pids...)
	send(t, w.Process.Pid, syscall.SIGKILL)
	workertest.AwaitExit(t, append(pids, second)...)
}

func TestFrozenWorkerLosesItsSupervisedChildren(t *testing.T) {
	t.Parallel()
	w := newWorker(t)
	_, kept := startTree(t, w, "run")
	reaper, leased := startTree(t, w, "supervise") // before the first lease, so that their start has time
	w.tell(t, "lease 1s")
	send(t, w.Process.Pid, syscall.SIGSTOP)
	workertest.AwaitExit(t, leased...)
	checkAlive(t, append(kept, reaper)...)
	send(t, w.Process.Pid, syscall.SIGCONT)
	if !w.out.Scan() || w.out.Text() != "ended" {
		t.Errorf("the worker reports %q, want the end of its child", w.out.Text())
	}
	// A child started after the lease has expired would be killed as well, so renew first.
	w.tell(t, "lease 1h")
	_, later := startTree(t, w, "supervise")
	checkAlive(t, later...)
}

func TestExtendedChildOutlivesTheLease(t *testing.T) {
	t.Parallel()
	w := newWorker(t)
	_, extended := startTree(t, w, "supervise")
	w.tell(t, "extend 1h")
	_, ordinary := startTree(t, w, "supervise")
	w.tell(t, "lease 1s")
	workertest.AwaitExit(t, ordinary...)
	w.out.Scan() // "ended"
	checkAlive(t, extended...)
	w.tell(t, "extend 1s")
	send(t, w.Process.Pid, syscall.SIGSTOP)
	workertest.AwaitExit(t, extended...)
}

func TestNothingSupervisedWithoutALease(t *testing.T) {
	t.Parallel()
	w := newWorker(t)
	w.tell(t, "lease 1ns")
	// The child may be killed before it writes anything, so only its end can be observed.
	w.tell(t, "supervise exec sleep 1000")
	if !w.out.Scan() || w.out.Text() != "ended" {
		t.Errorf("got %q", w.out.Text())
	}
}

func TestSweepAfterWorkerAndReaperWereKilled(t *testing.T) {
	t.Parallel()
	w := newWorker(t)
	reaper, pids := startTree(t, w, "run")
	other := newWorker(t)
	_, others := startTree(t, other, "run")
	send(t, reaper, syscall.SIGSTOP) // so that it cannot act
	awaitStopped(t, reaper)
	send(t, w.Process.Pid, syscall.SIGKILL)
	_ = w.Wait()
	send(t, reaper, syscall.SIGKILL)
	workertest.AwaitExit(t, reaper)
	checkAlive(t, pids...)
	n, err := Sweep(w.records, filepath.Base(w.records))
	if err != nil || n < treeSize {
		t.Errorf("killed %d of %d, %v", n, treeSize, err)
	}
	workertest.AwaitExit(t, pids...)
	checkAlive(t, others...)
}

func TestRecordsOfAnEmptiedWorkDirectory(t *testing.T) {
	t.Parallel()
	g := &Reaper{cfg: Config{Records: filepath.Join(t.TempDir(), "workers", "w", "processes")}, log: slog.Default()}
	w := child{start: 5, number: 1}
	g.writeRecord(7, w)
	if _, err := os.Stat(recordPath(g.cfg.Records, 7, w)); err != nil {
		t.Errorf("the process is not recorded: %v", err)
	}
}

func TestSweepKeepsOtherProcesses(t *testing.T) {
	t.Parallel()
	path, next := workertest.PIDs(t)
	other := exec.Command("sh", "-c", "echo $$ > "+path+"; exec sleep 1000")
	other.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Process.Kill(); _ = other.Wait() }()
	pid := next()
	stat, err := procstat.Read(pid)
	if err != nil {
		t.Fatal(err)
	}
	start := stat.Start
	dir := t.TempDir()
	for _, name := range []string{recordPath(dir, pid, child{number: 1, start: start - 1}),
		filepath.Join(dir, "junk")} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if n, err := Sweep(dir, "no-such-incarnation"); n != 0 || err != nil {
		t.Errorf("killed %d, %v", n, err)
	}
	checkAlive(t, pid)
	if ownSession(pid, start-1) != 0 || ownSession(pid, start) != pid {
		t.Error("a session must be identified by its leader's start time")
	}
}

func TestDescendantsOnly(t *testing.T) {
	t.Parallel()
	g, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	start := func(m Tag) *exec.Cmd {
		c := exec.Command("sleep", "1000")
		c.Env = []string{m.Env()}
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Process.Kill(); _ = c.Wait() })
		return c
	}
	one, twelve := g.NewTag(), Tag(g.cfg.Incarnation+"/12")
	a, b, c := start(one), start(one), start(twelve)
	got := Descendants{Tag: one, Except: a.Process.Pid}.Kill()
	if len(got) != 1 || got[0] != b.Process.Pid {
		t.Errorf("killed %v, want only %d", got, b.Process.Pid)
	}
	workertest.AwaitExit(t, b.Process.Pid)
	checkAlive(t, a.Process.Pid, c.Process.Pid) // the tag of child 12 begins with that of child 1
}

func TestLeaseExpired(t *testing.T) {
	t.Parallel()
	g, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	if g.LeaseExpired() {
		t.Error("expired before the first lease")
	}
	g.RenewUntil(Now().Add(-time.Second))
	if !g.LeaseExpired() {
		t.Error("an expired lease counts as valid")
	}
	g.Renew(time.Hour)
	g.Renew(time.Minute)
	if g.LeaseExpired() {
		t.Error("expired after it was renewed")
	}
	if g.PID() != 0 {
		t.Error("a reaper was started without a child")
	}
	if err := g.Close(); err != nil {
		t.Error(err)
	}
}
