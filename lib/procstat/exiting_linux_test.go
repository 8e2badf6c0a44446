package procstat

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"
)

const (
	firstThreadVariable = "PROCSTAT_TEST_END_FIRST_THREAD"
	execVariable        = "PROCSTAT_TEST_EXEC_FOREVER"
)

// init runs on the first thread. The other threads of the runtime keep running without it.
func init() {
	if os.Getenv(firstThreadVariable) != "" {
		runtime.LockOSThread()
		_, _, _ = syscall.Syscall(syscall.SYS_EXIT, 0, 0, 0)
	}
	if os.Getenv(execVariable) != "" {
		go func() { panic(syscall.Exec(os.Args[0], os.Args, os.Environ())) }()
		select {}
	}
}

// In an exec, the kernel kills all other threads, and gives the caller the ID of the first one.
func TestProcessIsNotExitingDuringAnExec(t *testing.T) {
	t.Parallel()
	cmd := exec.Command(os.Args[0])
	cmd.Env = []string{execVariable + "=yes"}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Second); time.Now().Before(end) && !t.Failed(); {
		if Exiting(cmd.Process.Pid) {
			t.Error("a process that replaces its program is exiting")
		}
	}
	_, _ = cmd.Process.Kill(), cmd.Wait() // the status is checked below
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGKILL {
		t.Errorf("the process has ended with %v, want it to run until it is killed", cmd.ProcessState)
	}
}

// await polls, because nothing is notified of a thread's exit, and a wait would reap the process.
func await(t *testing.T, what string, hasHappened func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !hasHappened(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func TestExitingNeedsAllThreads(t *testing.T) {
	t.Parallel()
	cmd := exec.Command(os.Args[0])
	cmd.Env = []string{firstThreadVariable + "=yes"}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid := cmd.Process.Pid
	await(t, "the exit of the first thread", func() bool { return !Alive(pid) })
	if Exiting(pid) || Exiting(os.Getpid()) {
		t.Error("a process with running threads is exiting")
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	await(t, "the exit of all threads", func() bool { return Exiting(pid) })
	if _, exited := errors.AsType[*exec.ExitError](cmd.Wait()); !exited || !Exiting(pid) {
		t.Errorf("after %v, Exiting = %t, want true", cmd.ProcessState, Exiting(pid))
	}
}

func TestExitStatusBeforeTheProcessIsReaped(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("sh", "-c", "exit 7")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	await(t, "the exit", func() bool { return !Alive(cmd.Process.Pid) })
	if status, err := ExitStatus(cmd.Process.Pid); err != nil || status.ExitStatus() != 7 {
		t.Errorf("ExitStatus = %#x, %v, want exit code 7", status, err)
	}
	_ = cmd.Wait() // the error only repeats the exit code
}
