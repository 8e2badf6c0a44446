package worker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/workertest"
	"go.uber.org/goleak"
)

// openedWorkDir returns a worker that has only opened its work directory.
func openedWorkDir(work, local string) (*Worker, error) {
	w := &Worker{id: "worker-1", log: workertest.Silent(), cfg: Config{Spark: config.Worker{
		WorkDir: work, LocalDirs: []string{local}, Cleanup: config.Cleanup{Enabled: true},
	}}}
	w.metrics = metrics.NewWorker(metrics.WorkerDeps{Figures: w.figures})
	w.ctx, w.cancel = context.WithCancelCause(context.Background())
	return w, w.openWorkspace()
}

// runWorker is a worker in dir with one executor, whose java is in JAVA_HOME. It prints the
// reaper's pid and waits to be killed.
func runWorker(dir string) {
	w, err := openedWorkDir(filepath.Join(dir, "work"), filepath.Join(dir, "local"))
	if err == nil {
		running := make(chan bool, 10)
		w.executors, err = launch.NewExecutors(launch.ExecutorsConfig{
			Config: launch.Config{
				WorkDir: w.cfg.Spark.WorkDir, Env: config.OSEnv(), Logger: workertest.Silent(),
				WorkRecords: w.workspace.Records, Launcher: w.workspace.Launcher,
			},
			LocalDirs: w.cfg.Spark.LocalDirs,
			OnReport:  func(r launch.ExecutorReport) { running <- r.State == fsm.ExecutorRunning },
		})
		if err == nil {
			w.executors.Start(launch.ExecutorSpec{AppID: "app-1", Cores: 1, MemoryMiB: 1,
				SparkHome: os.Getenv("FAKE_HOME"), Command: messages.Command{MainClass: "Main"}})
			if !<-running {
				err = errors.New("the executor does not run")
			}
		}
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(w.workspace.Reaper.PID())
	select {}
}

// descendants is an executor with a child in a process group of its own, and an orphan in a session
// of its own.
const descendants = `echo $$ >> $PIDS
perl -e 'setpgrp(0,0); exec @ARGV' -- sh -c 'echo $$ >> $PIDS; exec sleep 1000' &
(setsid sh -c 'echo $$ >> $PIDS; exec sleep 1000' &)
wait`

// startWorkerProcess starts a worker and returns the pids of its reaper, and of its executor with
// all descendants.
func startWorkerProcess(t *testing.T, dir string) (worker *exec.Cmd, reaper int, pids []int) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	path, next := workertest.PIDs(t)
	worker = exec.Command(exe)
	worker.Env = append(os.Environ(), workerVariable+"="+dir, "PIDS="+path,
		"JAVA_HOME="+workertest.FakeJava(t, descendants), "FAKE_HOME="+workertest.FakeHome(t))
	out, err := worker.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := worker.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = worker.Process.Kill(); _ = worker.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	if reaper, err = strconv.Atoi(strings.TrimSpace(line)); err != nil || reaper == 0 {
		t.Fatalf("the worker says %q", line)
	}
	for range 3 {
		pids = append(pids, next())
	}
	return worker, reaper, pids
}

func TestKilledWorkersLeaveNothing(t *testing.T) {
	t.Parallel()
	for _, reaperToo := range []bool{false, true} {
		t.Run(fmt.Sprintf("reaper killed %v", reaperToo), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			work, local := filepath.Join(dir, "work"), filepath.Join(dir, "local")
			worker, reaper, pids := startWorkerProcess(t, dir)
			if reaperToo {
				// Stop it first, or it would be faster than this test.
				if err := errors.Join(syscall.Kill(reaper, syscall.SIGSTOP), worker.Process.Kill(),
					syscall.Kill(reaper, syscall.SIGKILL)); err != nil {
					t.Fatal(err)
				}
			} else if err := worker.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = worker.Wait()
			workertest.AwaitExit(t, reaper)
			if !reaperToo {
				for _, pid := range pids {
					workertest.AwaitExit(t, pid)
				}
			}
			w, err := openedWorkDir(work, local)
			if err != nil {
				t.Fatal(err)
			}
			for _, pid := range pids {
				workertest.AwaitExit(t, pid)
			}
			w.wg.Wait() // scratch directories are removed in the background
			if left, err := filepath.Glob(filepath.Join(local, "*")); err != nil || len(left) > 0 {
				t.Errorf("local directories: %q, %v", left, err)
			}
			if _, err := os.Stat(filepath.Join(work, "app-1", "0", "stderr")); err != nil {
				t.Errorf("the log of the executor: %v", err)
			}
			ended, err := w.workspace.Records.Unused()
			if err != nil || len(ended) != 1 || ended[0].Name != "app-1" {
				t.Errorf("ended: %+v, %v", ended, err)
			}
			if err := w.workspace.Close(); err != nil {
				t.Error(err)
			}
			if left, err := os.ReadDir(filepath.Join(work, ".firesteel", "workers")); err != nil || len(left) > 0 {
				t.Errorf("records of worker processes: %v, %v", left, err)
			}
		})
	}
}

const workerVariable = "FIRESTEEL_TEST_WORKER_DIR"

// TestMain lets the test binary act as a worker that is killed, see runWorker.
func TestMain(m *testing.M) {
	if dir := os.Getenv(workerVariable); dir != "" {
		runWorker(dir)
	}
	if dir := os.Getenv(supervisedVariable); dir != "" {
		code, err := runSupervised(dir)
		if err != nil {
			fmt.Println(err)
		}
		os.Exit(code)
	}
	goleak.VerifyTestMain(m)
}
