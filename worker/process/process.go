package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"golang.org/x/sys/unix"
)

// Handle is a running or exited child of this process, see [Process], or of its supervisor.
type Handle interface {
	PID() int
	Exited() <-chan struct{}
	ExitCode() int
	Terminate(grace time.Duration) error
}

// Process is a child that leads a session and process group of its own. Its pid cannot be reused
// before wait has reaped it, so signals to its group always reach the right processes.
type Process struct {
	cmd         *exec.Cmd
	pid         int
	reaper      *reaper.Reaper     // nil without one
	descendants reaper.Descendants // without the process itself

	mu     sync.Mutex
	reaped bool

	exited chan struct{} // closed once code is set
	code   int
}

// Start starts cmd in a session of its own, as the user of cmd.SysProcAttr.Credential. The kernel kills
// it if this worker dies; its reaper kills its descendants.
func Start(l *Launcher, cmd *exec.Cmd) (*Process, error) { return start(l, cmd, false) }

// StartSupervised starts a process that has to end when the worker's lease expires, even if the
// worker is frozen then, see [reaper.Reaper.Renew].
func StartSupervised(l *Launcher, cmd *exec.Cmd) (*Process, error) { return start(l, cmd, true) }

// StartExtended is StartSupervised for a process that may outlive the lease for a time.
func StartExtended(l *Launcher, cmd *exec.Cmd, e reaper.Extension) (*Process, error) {
	p, err := StartSupervised(l, cmd)
	if err == nil && p.reaper != nil {
		p.reaper.Extend(p.pid, e)
	}
	return p, err
}

func start(l *Launcher, cmd *exec.Cmd, supervised bool) (*Process, error) {
	if supervised && l.reaper != nil && l.reaper.LeaseExpired() { // the reaper would kill it at once
		return nil, ErrLeaseExpired
	}
	p := &Process{cmd: cmd, reaper: l.reaper, exited: make(chan struct{})}
	if p.descendants.Tag = l.newTag(); p.descendants.Tag != "" {
		cmd.Env = append(cmd.Environ(), p.descendants.Tag.Env()) // the last one counts
	}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setsid, cmd.SysProcAttr.Pdeathsig = true, syscall.SIGKILL
	if err := l.Start(cmd); err != nil {
		return nil, err
	}
	p.pid = cmd.Process.Pid
	p.descendants.Session, p.descendants.Except = p.pid, p.pid
	if s, err := procstat.Read(p.pid); err == nil {
		p.descendants.Since = s.Start
	}
	if p.reaper != nil {
		p.reaper.Watch(p.pid, p.descendants.Tag, supervised)
	}
	go p.wait()
	return p, nil
}

// wait detects the end of the process without reaping it, kills what is left of its session, and
// only then releases the pid.
func (p *Process) wait() {
	awaitExit(p.pid)
	for {
		var info unix.Siginfo
		err := unix.Waitid(unix.P_PID, p.pid, &info, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	p.killRest()
	p.mu.Lock()
	_ = p.cmd.Wait() // the error only repeats the exit code
	p.reaped = true
	p.code = exitCode(p.cmd.ProcessState.Sys().(syscall.WaitStatus))
	p.mu.Unlock()
	close(p.exited)
	if p.reaper != nil {
		p.reaper.Unwatch(p.pid) // last, because it removes a file and the disk may hang
	}
}

// awaitExit waits until a process has exited without occupying a thread, which would cost memory for each
// child. It returns at once if that is not possible.
func awaitExit(pid int) {
	fd, err := unix.PidfdOpen(pid, unix.PIDFD_NONBLOCK)
	if err != nil {
		return
	}
	f := os.NewFile(uintptr(fd), "pidfd")
	defer f.Close()
	if raw, err := f.SyscallConn(); err == nil {
		_ = raw.Read(func(fd uintptr) (done bool) {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
			return n > 0 || err != nil
		})
	}
}

// exitCode returns the same number as java.lang.Process: 128+n after signal n.
func exitCode(ws syscall.WaitStatus) int {
	if ws.Signaled() {
		return 128 + int(ws.Signal())
	}
	return ws.ExitStatus()
}

// signalGroup sends sig to the process group. It does nothing after the process has been reaped.
func (p *Process) signalGroup(sig syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reaped {
		return nil
	}
	if err := syscall.Kill(-p.pid, sig); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("signal %v to process group %d: %w", sig, p.pid, err)
	}
	return nil
}

// Terminate sends SIGTERM to the process group, and SIGKILL after the grace period. It returns when
// the process has ended.
func (p *Process) Terminate(grace time.Duration) error {
	errTerm := p.signalGroup(syscall.SIGTERM)
	timer := time.NewTimer(grace)
	defer timer.Stop()
	select {
	case <-p.exited:
		return errTerm
	case <-timer.C:
	}
	errKill := p.signalGroup(syscall.SIGKILL)
	<-p.exited
	return errors.Join(errTerm, errKill)
}

// killRest kills all processes of the ended process's group and session, and its other descendants:
// PySpark's daemon has a process group of its own, and a user's program may start sessions.
func (p *Process) killRest() {
	_ = syscall.Kill(-p.pid, syscall.SIGKILL)
	const limit = 5 * time.Second // a process that hangs in the kernel must not delay the report
	p.descendants.KillAll(limit)
}

// ErrLeaseExpired is returned for a supervised process after the worker's lease has expired.
var ErrLeaseExpired = errors.New("the worker's lease has expired")

// PID returns the process id.
func (p *Process) PID() int { return p.pid }

// Exited returns a channel that is closed when the process and all of its descendants have ended.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// ExitCode returns 128+n after signal n, as java.lang.Process does. It is valid once Exited is
// closed.
func (p *Process) ExitCode() int { return p.code }
