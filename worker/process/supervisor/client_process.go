package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/reaper"
)

// Process is a child of the supervisor. It implements process.Handle.
type Process struct {
	client *Client
	key    string
	pid    int
	exited chan struct{} // closed once code is set
	code   int
}

// newProcess registers a process to receive its exit code. The caller holds mu.
func (c *Client) newProcess(key string) *Process {
	p := &Process{client: c, key: key, exited: make(chan struct{})}
	c.running[key] = p
	return p
}

// PID returns the process id.
func (p *Process) PID() int { return p.pid }

// Exited returns a channel that is closed when the process and all of its descendants have exited.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// ExitCode returns 128+n after signal n. It is valid once Exited is closed.
func (p *Process) ExitCode() int { return p.code }

// Terminate sends SIGTERM to the process group, and SIGKILL after the grace period. It returns when the
// process has exited. The supervisor logs errors.
func (p *Process) Terminate(grace time.Duration) error {
	select {
	case <-p.exited: // its key may belong to another process by now
	default:
		p.client.tell(message{Kind: kindTerminate, Key: p.key, Number: int64(grace)})
		<-p.exited
	}
	return nil
}

// StartOptions are what a supervisor needs in addition to a command.
type StartOptions struct {
	// Supervised has the process killed when the lease expires, see process.StartSupervised.
	Supervised bool
	Extension  reaper.Extension
	// Note is stored together with the process, for Adopt.
	Note any
	// Pipes are the read ends of its output. They stay open while there is no agent.
	Pipes []*os.File
	// Namespace is its mount namespace; nil for the supervisor's.
	Namespace *os.File
	// Cgroups are its control groups of version 1.
	Cgroups process.Cgroups
}

// Start has the supervisor start a process as process.Start does. It replaces an exited process with the
// same key. The command has no stdin, and its stdout and stderr must be files.
func (c *Client) Start(key string, cmd *exec.Cmd, o StartOptions) (*Process, error) {
	stdout, isFile := cmd.Stdout.(*os.File)
	stderr, alsoFile := cmd.Stderr.(*os.File)
	if !isFile || !alsoFile || cmd.Stdin != nil || len(cmd.ExtraFiles) > 0 {
		return nil, errors.New("a child of the supervisor can only have files as stdout and stderr")
	}
	m := message{Kind: kindStart, Key: key, Value: Encode(o.Note),
		Command: &command{Path: cmd.Path, Args: cmd.Args, Env: cmd.Env, Dir: cmd.Dir, Supervised: o.Supervised},
		files:   []int{int(stdout.Fd()), int(stderr.Fd())}} // in blocking mode, as programs expect
	m.Command.Extension = o.Extension
	m.Command.EnterCgroups, m.Command.LeaveCgroups = o.Cgroups.Enter, o.Cgroups.Leave
	if attr := cmd.SysProcAttr; attr != nil {
		if m.Command.Credential, m.Command.Cgroup = attr.Credential, attr.UseCgroupFD; attr.UseCgroupFD {
			m.files = append(m.files, attr.CgroupFD)
		}
	}
	var pipes []int
	defer func() { closeAll(pipes) }()
	for _, pipe := range o.Pipes {
		fd, err := duplicate(pipe)
		if err != nil {
			return nil, err
		}
		pipes = append(pipes, fd)
	}
	m.files = append(m.files, pipes...)
	if o.Namespace != nil {
		m.Command.Namespace, m.files = true, append(m.files, int(o.Namespace.Fd()))
	}
	m.Number = int64(len(m.files))
	return c.start(m)
}

func (c *Client) start(m message) (*Process, error) {
	c.mu.Lock()
	if c.running[m.Key] != nil {
		c.mu.Unlock()
		return nil, fmt.Errorf("process %q is already running", m.Key)
	}
	p := c.newProcess(m.Key)
	c.mu.Unlock()
	reply, err := c.request(context.Background(), m)
	if err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.running, m.Key)
		return nil, err
	}
	p.pid = int(reply.Number)
	return p, nil
}

// Adopt returns the process that an earlier agent has started under a key, once; otherwise nil. It may
// have exited. Its note is read into note, unless that is nil. The caller closes the pipes.
func (c *Client) Adopt(key string, note any) (p *Process, pipes []*os.File) {
	if c == nil {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.inherited[key]
	if e == nil || e.process == nil || note != nil && Decode(e.value, note) != nil {
		return nil, nil
	}
	delete(c.inherited, key)
	return e.process, e.files
}

// killUnadopted kills and deletes the inherited processes that have not been adopted.
func (c *Client) killUnadopted() {
	for _, key := range c.Keys("") {
		p, pipes := c.Adopt(key, nil)
		if p == nil {
			continue
		}
		_ = p.Terminate(0) // it never fails
		for _, pipe := range pipes {
			pipe.Close()
		}
		c.Delete(key)
	}
}
