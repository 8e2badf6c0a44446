package worker

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/worker/sandbox/hostview"
	"github.com/firesteel/firesteel/worker/workertest"
)

// temporaryDirs returns the temporary directories of processes.
func (w *supervisedWorker) temporaryDirs() []string {
	dirs, _ := filepath.Glob(filepath.Join(w.dir, "local", "spark-??????", "*"))
	return dirs
}

func (w *supervisedWorker) hasPrivateView(pid int) bool {
	w.Helper()
	own, err := os.Stat("/tmp")
	w.must(err)
	its, err := os.Stat(fmt.Sprintf("/proc/%d/root/tmp", pid))
	w.must(err)
	return !os.SameFile(own, its)
}

// A reload turns the view on. Later agents restart a driver in its view, and delete what earlier ones have made.
func TestTemporaryDirectoriesAcrossAgents(t *testing.T) {
	if err := hostview.Check(t.TempDir()); err != nil {
		t.Skip(err)
	}
	w := startSupervised(t)
	s := w.session(first)
	before := w.launchExecutor(s, 0)
	w.configure("spark.firesteel.worker.privateView=true")
	s.reload()
	s = w.session(reloaded)
	after := w.launchExecutor(s, 1)
	w.launchDriver(s, "driver-1", "", true)
	driver := w.nextPID()
	if w.hasPrivateView(before) || !w.hasPrivateView(after) || !w.hasPrivateView(driver) {
		t.Error("only the processes after the reload must have a private view")
	}
	if dirs := w.temporaryDirs(); len(dirs) != 3 {
		t.Errorf("three processes have the temporary directories %q", dirs)
	}

	checkpoint := func() string { return fmt.Sprintf("/proc/%d/root/tmp/checkpoint", driver) }
	w.must(os.WriteFile(checkpoint(), nil, 0o600))

	release := w.holdAgents()
	w.killAgent()
	w.exit7(before)
	release()
	s = w.session(crashed)
	s.executor(0, exited)
	w.must(syscall.Kill(after, syscall.SIGKILL))
	s.executor(1, exited)
	w.exit7(driver)
	if driver = w.nextPID(); !w.hasPrivateView(driver) {
		t.Error("a restarted driver has no private view")
	}
	workertest.ReadFile(t, checkpoint())
	dirs := w.temporaryDirs()
	if len(dirs) != 1 {
		t.Fatalf("one process has the temporary directories %q", dirs)
	}

	w.signal(syscall.SIGKILL)
	workertest.AwaitExit(t, driver)
	w.exitCode()
	w.restart()
	w.session(first)
	for deadline := time.Now().Add(workertest.Patience); len(w.temporaryDirs()) > 0; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s has outlasted the killed worker", dirs[0])
		}
	}
	if found, _ := filepath.Glob(filepath.Join(w.dir, "local", "tmp-*", "tmp", "checkpoint")); len(found) != 1 {
		t.Error("the user's /tmp has not outlasted the worker")
	}
}

// restart starts the supervisor again after it has exited.
func (w *supervisedWorker) restart() {
	next := exec.Command(w.cmd.Path, w.cmd.Args[1:]...)
	next.Env = w.cmd.Env
	w.must(next.Start())
	exited := make(chan struct{})
	w.cmd, w.exited = next, exited
	go func() { _ = next.Wait(); close(exited) }()
}
