package supervisor

import (
	"log/slog"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
	"golang.org/x/sys/unix"
)

// exitPoll is the interval at which the supervisor looks for an agent that is blocked in its exit.
// The kernel has no notification for that.
const exitPoll = time.Second

// awaitExit returns when the agent can no longer act. A process that cannot be reaped yet is reaped
// in the background.
func (a *agent) awaitExit(log *slog.Logger) syscall.WaitStatus {
	pid, reaped := a.cmd.Process.Pid, make(chan syscall.WaitStatus, 1)
	go func() {
		_ = a.cmd.Wait() // the error only repeats the exit code
		reaped <- a.cmd.ProcessState.Sys().(syscall.WaitStatus)
	}()
	poll := time.NewTicker(exitPoll)
	defer poll.Stop()
	for wasExiting := false; ; {
		select {
		case status := <-reaped:
			return status
		case <-poll.C:
		}
		if !wasExiting { // an ordinary exit gets one interval to release its locks
			wasExiting = procstat.Exiting(pid)
		} else if status, err := procstat.ExitStatus(pid); err == nil { // otherwise it has just been reaped
			log.Warn("agent has exited but is blocked in the kernel, check for a hung mount", "pid", pid)
			return status
		}
	}
}

// releasePorts frees the ports of an agent that has exited. A shutdown also affects the agent's own
// descriptors.
func (a *agent) releasePorts() {
	for _, fd := range a.ports {
		_ = unix.Shutdown(fd, unix.SHUT_RDWR) // it fails only for a socket that is not listening
	}
	closeAll(a.ports)
}
