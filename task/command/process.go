package command

import (
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/procstat"
	"golang.org/x/sys/unix"
)

const (
	// killGrace is the time between SIGTERM and SIGKILL. Ctrl-C ends everything within a second.
	killGrace = 300 * time.Millisecond
	// orphanLimit bounds the wait for processes that do not die: they may hang in the kernel.
	orphanLimit = 5 * time.Second
)

type startRequest struct {
	cmd   *exec.Cmd
	reply chan error
}

// starter starts programs from one thread that never ends: the kernel kills them when the thread that
// forked them does. Their orphans become children of this process, so that they can be found.
var starter = sync.OnceValue(func() chan<- startRequest {
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // known to every kernel since 3.4
	requests := make(chan startRequest)
	go func() {
		runtime.LockOSThread()
		for s := range requests {
			s.reply <- s.cmd.Start()
		}
	}()
	return requests
})

// program is a running process that leads a session of its own.
type program struct {
	cmd *exec.Cmd
	pid int

	mu    sync.Mutex
	ended bool // and reaped: the pid may be another one's
}

func startProgram(cmd *exec.Cmd) (*program, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	s := startRequest{cmd, make(chan error, 1)}
	starter() <- s
	if err := <-s.reply; err != nil {
		return nil, err
	}
	return &program{cmd: cmd, pid: cmd.Process.Pid}, nil
}

// signal sends a signal to the process group.
func (p *program) signal(sig syscall.Signal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended {
		_ = syscall.Kill(-p.pid, sig) // it may have ended
	}
}

// terminate ends the process group, at the latest after killGrace. It does not wait.
func (p *program) terminate() {
	p.signal(syscall.SIGTERM)
	time.AfterFunc(killGrace, func() { p.signal(syscall.SIGKILL) })
}

// wait returns how the program has ended, after everything that it had started has ended too.
func (p *program) wait() syscall.WaitStatus {
	for {
		var info unix.Siginfo
		if err := unix.Waitid(unix.P_PID, p.pid, &info, unix.WEXITED|unix.WNOWAIT, nil); err != unix.EINTR {
			break
		}
	}
	p.signal(syscall.SIGKILL) // before the process is reaped, since its group has its number
	p.mu.Lock()
	state, err := p.cmd.Process.Wait() // cmd.Wait would close the pipes, which may be full
	p.ended = true
	p.mu.Unlock()
	for begin := time.Now(); !childless() && time.Since(begin) < orphanLimit; {
		killOrphans()
		time.Sleep(time.Millisecond) // for the kernel to end them
	}
	if err != nil { // it was reaped elsewhere
		return syscall.WaitStatus(1 << 8)
	}
	return state.Sys().(syscall.WaitStatus)
}

// killOrphans kills what a program has left, and reaps what has ended.
func killOrphans() {
	for _, s := range descendants() {
		_ = syscall.Kill(-s.PID, syscall.SIGKILL) // if it leads a group, that cannot fork faster than it is killed
		_ = syscall.Kill(s.PID, syscall.SIGKILL)  // a zombie ignores it
	}
	for pid := 1; pid > 0; {
		pid, _ = syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
	}
}

// descendants returns all processes below this one.
func descendants() []procstat.Stat {
	children := map[int][]procstat.Stat{}
	for _, s := range procstat.All() {
		children[s.Parent] = append(children[s.Parent], s)
	}
	all := children[os.Getpid()]
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i].PID]...)
	}
	return all
}

// childless reports whether this process has no children at all, which is much faster than to look
// for them.
func childless() bool {
	var info unix.Siginfo
	return unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == unix.ECHILD
}
