package command

import (
	"os"

	"golang.org/x/sys/unix"
)

// awaitExit returns when a child has exited, without reaping it.
func awaitExit(pid int) {
	if pollExit(pid) {
		return
	}
	for {
		var info unix.Siginfo
		if err := unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOWAIT, nil); err != unix.EINTR {
			return
		}
	}
}

// pollExit waits in Go's network poller, and reports whether it could. While a thread blocks in a system call
// instead, the runtime checks on it every 20 microseconds, which is a large part of the cost of a short task.
func pollExit(pid int) bool {
	pidfd, err := unix.PidfdOpen(pid, unix.PIDFD_NONBLOCK)
	if err != nil { // it needs Linux 5.10
		return false
	}
	f := os.NewFile(uintptr(pidfd), "pidfd")
	defer f.Close()
	raw, err := f.SyscallConn()
	if err != nil {
		return false
	}
	var waitErr error
	err = raw.Read(func(uintptr) (done bool) {
		var info unix.Siginfo
		waitErr = unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOWAIT|unix.WNOHANG, nil)
		return waitErr != nil || info.Signo != 0
	})
	return err == nil && waitErr == nil
}
