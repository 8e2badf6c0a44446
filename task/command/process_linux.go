package command

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
	"golang.org/x/sys/unix"
)

const (
	// maxCancelGrace limits that time if the task is cancelled: executors are killed after 10 s then.
	maxCancelGrace = 8 * time.Second
	// groupPoll is the interval at which a terminated process group is checked for survivors.
	groupPoll = 20 * time.Millisecond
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
	// terminated and killed are set once the group has got SIGTERM and SIGKILL.
	terminated, killed bool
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
	if !p.ended && !(sig == syscall.SIGTERM && p.terminated) { // a second one would interrupt the handler
		_ = syscall.Kill(-p.pid, sig) // it may have ended
	}
	p.terminated = p.terminated || sig == syscall.SIGTERM
	p.killed = p.killed || sig == syscall.SIGKILL
}

// terminate ends the process group, at the latest after the grace period. It does not wait.
func (p *program) terminate(grace time.Duration) {
	p.signal(syscall.SIGTERM)
	time.AfterFunc(grace, func() { p.signal(syscall.SIGKILL) })
}

// inGracePeriod reports whether a process that has got SIGTERM is still running and may go on.
func (p *program) inGracePeriod() bool {
	p.mu.Lock()
	waiting := p.terminated && !p.killed
	p.mu.Unlock()
	return waiting && slices.ContainsFunc(descendants(), func(s procstat.Stat) bool {
		group, _ := syscall.Getpgid(s.PID) // -1 if it has ended
		return s.Alive() && group == p.pid
	})
}

// wait returns how the program has ended, after everything that it had started has ended too.
func (p *program) wait() syscall.WaitStatus {
	awaitExit(p.pid)
	for p.inGracePeriod() { // a shell exits at once, while its children save their state
		time.Sleep(groupPoll)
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
