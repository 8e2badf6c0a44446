package process

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/firesteel/firesteel/internal/job/processtag"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"github.com/firesteel/firesteel/worker/workertest"
)

func newLauncher(t *testing.T) *Launcher {
	s := NewLauncher(nil)
	t.Cleanup(s.Close)
	return s
}

// The tree is a leader, a child in its group, and one with a group of its own, as PySpark's daemon
// has. All must end with the leader.
const tree = `
sleep 1000 & echo $! > $PIDS
perl -e 'setpgrp(0,0); open F,">>$ENV{PIDS}"; print F "$$\n"; close F; $SIG{TERM}="IGNORE"; sleep 1000' &
wait_for_it() { %s; }
wait_for_it`

func startTree(t *testing.T, end string) (p *Process, child, loner func() int) {
	t.Helper()
	fifo, next := workertest.PIDs(t)
	cmd := exec.Command("sh", "-c", strings.Replace(tree, "%s", end, 1))
	cmd.Env = append(os.Environ(), "PIDS="+fifo)
	p, err := Start(newLauncher(t), cmd)
	if err != nil {
		t.Fatal(err)
	}
	return p, next, next
}

func TestNothingOutlivesTheLeader(t *testing.T) {
	t.Parallel()
	fifo := "read line < $PIDS.go; exit 7"
	p, child, loner := startTree(t, "mkfifo $PIDS.go; echo 0 > $PIDS; "+fifo)
	a, b, c := child(), loner(), child()
	pids := []int{a, b, c} // one of them is the 0 that says that the pipe is there
	path := ""
	for _, kv := range p.cmd.Env {
		if v, ok := strings.CutPrefix(kv, "PIDS="); ok {
			path = v
		}
	}
	if err := os.WriteFile(path+".go", []byte("go\n"), 0); err != nil {
		t.Fatal(err)
	}
	waitExit(t, p)
	if p.code != 7 {
		t.Errorf("exit code %d, want 7", p.code)
	}
	for _, pid := range pids {
		if pid != 0 {
			workertest.AwaitExit(t, pid)
		}
	}
}

func TestTerminateEndsTheWholeTree(t *testing.T) {
	t.Parallel()
	p, child, loner := startTree(t, "wait")
	pids := []int{child(), loner()}
	if err := p.Terminate(workertest.Patience); err != nil {
		t.Error(err)
	}
	if p.code != 128+int(syscall.SIGTERM) {
		t.Errorf("exit code %d, want 143", p.code)
	}
	for _, pid := range pids {
		workertest.AwaitExit(t, pid)
	}
	if err := p.signalGroup(syscall.SIGTERM); err != nil {
		t.Errorf("signal after the end: %v", err)
	}
}

func TestTerminateKillsAfterGracePeriod(t *testing.T) {
	t.Parallel()
	fifo, next := workertest.PIDs(t)
	cmd := exec.Command("sh", "-c", `trap "" TERM; echo $$ > $PIDS; while :; do sleep 1000; done`)
	cmd.Env = append(os.Environ(), "PIDS="+fifo)
	p, err := Start(newLauncher(t), cmd)
	if err != nil {
		t.Fatal(err)
	}
	next()
	if err := p.Terminate(10 * time.Millisecond); err != nil {
		t.Error(err)
	}
	if p.code != 128+int(syscall.SIGKILL) {
		t.Errorf("exit code %d, want 137", p.code)
	}
}

func waitExit(t *testing.T, p *Process) {
	t.Helper()
	select {
	case <-p.exited:
	case <-time.After(workertest.Patience):
		t.Fatal("process did not end")
	}
}

func TestExecutorEndsWithItsWorker(t *testing.T) {
	t.Parallel()
	for _, user := range []string{"0", "70001"} {
		if user == "0" || os.Geteuid() == 0 {
			t.Run("as user "+user, func(t *testing.T) { t.Parallel(); executorEndsWithItsWorker(t, user) })
		}
	}
}

func executorEndsWithItsWorker(t *testing.T, user string) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	worker := exec.Command(exe)
	worker.Env = append(os.Environ(), helperVariable+"="+user)
	out, err := worker.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := worker.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		t.Fatalf("helper says %q", line)
	}
	if err := syscall.Kill(pid, 0); err != nil {
		t.Fatalf("the executor should live: %v", err)
	}
	if err := worker.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = worker.Wait()
	workertest.AwaitExit(t, pid)
}

// A child must survive the thread that asked for it: only the launcher's thread may be its parent.
func TestChildSurvivesTheCallersThread(t *testing.T) {
	t.Parallel()
	s := newLauncher(t)
	cmd := exec.Command("cat")
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var startErr error
	tid := onDyingThread(func() {
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		startErr = s.Start(cmd)
	})
	if startErr != nil {
		t.Fatal(startErr)
	}
	threadGone(t, tid)
	if _, err := io.WriteString(in, "alive\n"); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "alive\n" {
		t.Errorf("got %q, %v: the child died with the caller's thread", line, err)
	}
	in.Close()
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}

// onDyingThread runs f on a thread that ends afterwards, and returns the thread's id. It skips the
// process's first thread, which never ends.
func onDyingThread(f func()) int {
	tid := make(chan int)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() {
			tid <- onDyingThread(f) // on another thread, as this one is taken
			runtime.UnlockOSThread()
			return
		}
		f()
		tid <- unix.Gettid() // returning locked ends the thread
	}()
	return <-tid
}

// threadGone polls until the thread has ended. There is no event for that.
func threadGone(t *testing.T, tid int) {
	t.Helper()
	deadline := time.Now().Add(workertest.Patience)
	for unix.Tgkill(os.Getpid(), tid, 0) == nil {
		if time.Now().After(deadline) {
			t.Fatal("the caller's thread is still there")
		}
		runtime.Gosched()
	}
}

func TestLauncherAfterClose(t *testing.T) {
	t.Parallel()
	s := NewLauncher(nil)
	s.Close()
	s.Close()
	if err := s.Start(exec.Command("true")); err != errLauncherClosed {
		t.Errorf("got %v", err)
	}
}

// A driver that submits another one passes on its whole environment. The submitted driver must
// still have a tag of its own, so that it survives its submitter.
func TestSubmittedDriverSurvivesItsSubmitter(t *testing.T) {
	t.Parallel()
	g, err := reaper.New(reaper.Config{Logger: workertest.Silent()})
	if err != nil {
		t.Fatal(err)
	}
	s := NewLauncher(g)
	t.Cleanup(func() { s.Close(); _ = g.Close() })
	start := func(env []string) *Process {
		cmd := exec.Command("sleep", "1000")
		cmd.Env = env
		p, err := Start(s, cmd)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = p.Terminate(workertest.Patience) })
		return p
	}
	submitter := start(nil)
	submitted := start(submitter.cmd.Env)
	var tags []string
	for v := range strings.SplitSeq(workertest.ReadFile(t, fmt.Sprintf("/proc/%d/environ", submitted.pid)), "\x00") {
		if strings.HasPrefix(v, processtag.Variable+"=") {
			tags = append(tags, v)
		}
	}
	if want := submitted.descendants.Tag.Env(); !slices.Equal(tags, []string{want}) {
		t.Errorf("the submitted driver is known by %q, want %q alone", tags, want)
	}
	if err := submitter.Terminate(workertest.Patience); err != nil {
		t.Fatal(err)
	}
	if err := submitted.signalGroup(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	waitExit(t, submitted)
	if submitted.code != 128+int(syscall.SIGTERM) {
		t.Errorf("the submitted driver ended with %d, not by our signal", submitted.code)
	}
}
