package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"golang.org/x/sys/unix"
)

// agent is the supervisor's side of one agent process.
type agent struct {
	hello   Hello
	program *program
	cmd     *exec.Cmd
	conn    *conn

	queue  *mailbox.Box[message] // to be sent; a hung agent must not block the supervisor
	exited chan struct{}         // closed once status is set, when the process can no longer act
	status syscall.WaitStatus

	ports []int // its listening sockets, see ReleaseAtExit; they belong to the goroutine of serve

	// The rest belongs to the supervisor's loop.
	takeOver  uint64 // id of its request; 0 before it
	ready     bool
	detaching bool // it has been told to make way for the next one
	stopSent  bool
	drainSent bool   // and not confirmed yet
	exiting   bool   // the worker exits with it
	problem   string // why it failed, if that is known
}

// startAgent must be called on a thread that lives as long as the supervisor, see process.Launcher.
func startAgent(p *program, hello Hello) (*agent, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("create the agent's socket: %w", err)
	}
	defer unix.Close(fds[1])
	c, err := newConn(os.NewFile(uintptr(fds[0]), "agent"))
	if err != nil {
		return nil, err
	}
	theirs, err := p.above(fds[1])
	if err != nil {
		return nil, errors.Join(err, c.socket.Close())
	}
	defer theirs.Close()
	cmd := &exec.Cmd{
		Path: p.execPath(), Args: []string{AgentName}, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
		ExtraFiles: []*os.File{theirs}, Env: agentEnvironment(),
		// In a process group of its own, it gets Ctrl-C only once: through the supervisor.
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL},
	}
	if err := cmd.Start(); err != nil {
		if errno, ok := errors.AsType[syscall.Errno](err); ok {
			err = errno // without the path of the descriptor
		}
		return nil, errors.Join(fmt.Errorf("start %s: %w", p.path, err), c.socket.Close())
	}
	a := &agent{hello: hello, program: p, cmd: cmd, conn: c, queue: mailbox.New[message](),
		exited: make(chan struct{})}
	a.send(message{Kind: kindHello, Hello: &hello})
	go a.write()
	return a, nil
}

// send queues a message. It never blocks.
func (a *agent) send(m message) { a.queue.Put(m) }

func (a *agent) notify(e EventType, detail string) {
	a.send(message{Kind: kindEvent, Number: int64(e), Key: detail})
}

func (a *agent) write() {
	for {
		batch, ok := a.queue.Take(context.Background(), a.exited)
		if !ok {
			return
		}
		for _, m := range batch {
			if err := a.conn.send(m); err != nil {
				if !errors.Is(err, syscall.EPIPE) { // otherwise it is exiting, and its exit code counts
					a.kill()
				}
				return
			}
		}
	}
}

func (a *agent) kill() { _ = a.cmd.Process.Kill() } // it may have exited

// exitCode returns 128+n after signal n. It is valid after the agent has exited.
func (a *agent) exitCode() int {
	if a.status.Signaled() {
		return 128 + int(a.status.Signal())
	}
	return a.status.ExitStatus()
}

// outcome describes how the agent has exited.
func (a *agent) outcome() string {
	switch {
	case a.problem != "":
		return a.problem
	case a.status.Signaled():
		return fmt.Sprintf("signal: %s", a.status.Signal())
	}
	return fmt.Sprintf("exit status %d", a.status.ExitStatus())
}

// helperKillLimit bounds the wait for an agent's own children if they hang in the kernel.
const helperKillLimit = 2 * time.Second

// serve carries out an agent's requests. It reports the agent's end to the loop after the last of them,
// so that the next agent finds every process that this one has asked for.
func (s *supervisor) serve(a *agent) {
	go func() {
		a.status = a.awaitExit(s.log)
		s.post(func() { s.agentExited(a) })
		close(a.exited)
		_ = a.conn.socket.CloseRead() // what it has sent is still received
	}()
	var starts sync.WaitGroup
	for {
		m, err := a.conn.receive()
		if err != nil {
			break
		}
		s.handle(a, m, &starts)
	}
	// An agent that has lost its connection exits. One that cannot is killed.
	hung := time.AfterFunc(detachTimeout, a.kill)
	_ = a.conn.socket.CloseWrite()
	<-a.exited
	hung.Stop()
	_ = a.conn.socket.Close()
	a.releasePorts()
	starts.Wait()
	if s.state.owns(a) {
		reaper.Descendants{Tag: s.state.helperTag(a.hello.Generation), Since: s.started}.KillAll(helperKillLimit)
	}
	s.post(func() { s.agentEnded(a) })
}

func (s *supervisor) handle(a *agent, m message, starts *sync.WaitGroup) {
	switch m.Kind {
	case kindPing:
		a.send(message{Kind: kindReply, ID: m.ID})
	case kindPort:
		a.ports = append(a.ports, m.files...)
	case kindTakeOver, kindReady, kindReload, kindExiting, kindFailed, kindDrained:
		s.post(func() { s.agentSent(a, m) })
	default:
		reply, err := s.change(a, m, starts)
		if err != nil {
			closeAll(m.files)
		}
		if m.ID != 0 && (err != nil || m.Kind != kindStart) {
			a.send(message{Kind: kindReply, ID: m.ID, Key: reply, Failure: failureOf(err)})
		}
	}
}

// change carries out a request that changes the state.
func (s *supervisor) change(a *agent, m message, starts *sync.WaitGroup) (reply string, err error) {
	if !s.state.owns(a) {
		return "", errors.New("this agent has not taken over")
	}
	switch m.Kind {
	case kindOpenReaper:
		err := s.state.openReaper(m.Key, string(m.Value))
		return string(s.state.helperTag(a.hello.Generation)), err
	case kindPut:
		if len(m.files) < int(m.Number) {
			return "", fmt.Errorf("receive file %q: %w", m.Key, syscall.EMFILE)
		}
		s.state.put(m.Key, &entry{value: m.Value, files: m.files})
	case kindDelete:
		s.state.delete(m.Key)
	case kindStart:
		starts.Go(func() { s.state.start(a, m) }) // it blocks if the working directory's disk hangs
	case kindTerminate:
		s.state.terminate(m.Key, time.Duration(m.Number))
	case kindReaper:
		s.state.startReaper()
	case kindRenew:
		s.state.renew(reaper.Instant(m.Number))
	default:
		return "", fmt.Errorf("request %d is not supported by the running supervisor: restart the worker", m.Kind)
	}
	return "", nil
}
