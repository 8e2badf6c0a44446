package cgroups

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// asOtherAccount calls f as a worker that is not root, on a thread that ends afterwards. Only its
// file permissions are those of fileUID.
func asOtherAccount(fileUID int, f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() { // the main thread cannot end
			defer runtime.UnlockOSThread()
			result <- asOtherAccount(fileUID, f)
			return
		}
		const unchanged = ^uintptr(0)
		if _, _, errno := unix.RawSyscall(unix.SYS_SETRESUID, unchanged, 70001, unchanged); errno != 0 {
			result <- errno
			return
		}
		result <- errors.Join(unix.Setfsuid(fileUID), f())
	}()
	return <-result
}

// The kernel denies these changes to a process of another account, even if it has exited.
func TestOnlyALiveProcessMustBeLimited(t *testing.T) {
	t.Parallel()
	l := OpenAvailable(Config{Processes: DefaultProcesses})
	defer l.Close()
	if l.Problem(Processes) != nil || l.group.v2 || os.Geteuid() != 0 {
		t.Skip("needs root and cgroup v1")
	}
	g := newGroup(t, l, 0)
	cmd := exec.Command("sh", "-c", "read line; exit 7")
	hold, err := cmd.StdinPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	defer hold.Close()
	pid := cmd.Process.Pid
	check := func(state string, want error) {
		t.Helper()
		for name, err := range map[string]error{
			"Start": asOtherAccount(0, func() error {
				return g.Start(&syscall.SysProcAttr{}, func() (int, error) { return pid, nil })
			}),
			"Reopen":         asOtherAccount(0, func() error { _, err := l.Reopen(g.Name(), 0, pid); return err }),
			"SetOOMScoreAdj": asOtherAccount(70001, func() error { return g.SetOOMScoreAdj(pid, 500) }),
		} {
			if !errors.Is(err, want) {
				t.Errorf("%s of a process that is %s = %v, want %v", name, state, err, want)
			}
		}
	}
	check("running", fs.ErrPermission)

	hold.Close()
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		err = unix.Waitid(unix.P_PID, pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil)
	}
	check("a zombie", nil)

	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 7 {
		t.Errorf("the process has ended with %v, want exit code 7", err)
	}
	check("reaped", nil)
}
