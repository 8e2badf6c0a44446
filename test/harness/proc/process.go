package proc

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Config configures a [Process].
type Config struct {
	// Name is used in messages and for the log file. Several processes may have the same.
	Name string
	// Path and Args are the command; Path is looked up in $PATH if it has no slash.
	Path string
	Args []string
	// Env overrides variables of the inherited environment. A variable without "=" is removed.
	Env []string
	// Dir is the working directory; "" is the run's.
	Dir string
	// Outlive keeps the process running after the end of this one. Otherwise the kernel sends it
	// SIGTERM then.
	Outlive bool
	// Namespace is the network namespace to start in, an open /proc/PID/ns/net; nil is the present
	// one. See package netns.
	Namespace *os.File
	// Piped puts a pipe between the process and its log file; see [Process.BlockOutput].
	Piped bool
}

// Process is a process that was started. Its methods may be called after its end.
type Process struct {
	Name    string
	LogPath string
	Started time.Time

	cmd   *exec.Cmd
	log   *follower
	pipe  *logPipe // nil without Config.Piped
	watch *crashWatch
	done  chan struct{}
	end   time.Time // set before done is closed
}

// Line is one line of a process's output.
type Line struct {
	At   time.Time // when it was read, about a millisecond after it was written
	Text string
	N    int // 0 for the first line of the process

	Match []string // the groups of the regular expression
}

// ErrEnded means that a process ended before it printed what was waited for.
var ErrEnded = errors.New("the process ended")

// Start starts a process of the run.
func (r *Run) Start(c Config) (*Process, error) { return r.start(c, &crashWatch{}) }

func (r *Run) start(c Config, watch *crashWatch) (*Process, error) {
	path := r.logPath(c.Name)
	out, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", c.Name, err)
	}
	defer out.Close()
	p := &Process{Name: c.Name, LogPath: path, watch: watch, done: make(chan struct{})}
	if c.Piped {
		if p.pipe, out, err = newLogPipe(path); err != nil {
			return nil, fmt.Errorf("start %s: %w", c.Name, err)
		}
		defer out.Close()
	}
	p.cmd = exec.Command(c.Path, c.Args...)
	p.cmd.Stdout, p.cmd.Stderr = out, out
	p.cmd.Env = environment(append(c.Env, Marker+"="+r.ID))
	p.cmd.Dir = c.Dir
	if c.Dir == "" {
		p.cmd.Dir = r.Dir
	}
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if !c.Outlive {
		p.cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM
	}
	if p.log, err = follow(path); err != nil {
		p.pipe.remove()
		return nil, fmt.Errorf("start %s: %w", c.Name, err)
	}
	p.Started = time.Now()
	if err := startOnPermanentThread(p.cmd, c.Namespace); err != nil {
		p.pipe.remove()
		p.log.finish()
		return nil, fmt.Errorf("start %s: %w", c.Name, err)
	}
	go func() {
		_ = p.cmd.Wait() // the state is read from cmd.ProcessState
		p.end = time.Now()
		p.pipe.remove()
		p.log.finish()
		close(p.done)
	}()
	r.mu.Lock()
	r.procs = append(r.procs, p)
	r.mu.Unlock()
	return p, nil
}

// environment returns the environment of this process with changes, of which the last one of a
// variable counts.
func environment(changes []string) []string {
	var env []string
	drop := map[string]bool{}
	for _, c := range changes {
		name, _, _ := strings.Cut(c, "=")
		drop[name] = true
	}
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); !drop[name] {
			env = append(env, v)
		}
	}
	last := map[string]string{}
	var order []string
	for _, c := range changes {
		if name, _, set := strings.Cut(c, "="); set {
			if _, seen := last[name]; !seen {
				order = append(order, name)
			}
			last[name] = c
		}
	}
	for _, name := range order {
		env = append(env, last[name])
	}
	return env
}

// starts runs functions on one thread that never ends. Linux sends the parent-death signal of a
// child when the thread that forked it ends.
var starts = sync.OnceValue(func() chan<- func() {
	ch := make(chan func())
	go func() {
		runtime.LockOSThread()
		for f := range ch {
			f()
		}
	}()
	return ch
})

func startOnPermanentThread(cmd *exec.Cmd, namespace *os.File) error {
	result := make(chan error, 1)
	starts() <- func() {
		if namespace == nil {
			result <- cmd.Start()
		} else {
			result <- startIn(cmd, namespace)
		}
	}
	return <-result
}

// PID returns the process id, which another process may have after the end.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed when the process has ended and its log has been read.
func (p *Process) Done() <-chan struct{} { return p.done }

// Running reports whether the process has not ended yet.
func (p *Process) Running() bool {
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// Signal sends a signal to the process, not to its children. It does nothing after the end.
func (p *Process) Signal(s syscall.Signal) error {
	p.beforeSignal(s)
	if err := p.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("send %v to %s (pid %d): %w", s, p.Name, p.PID(), err)
	}
	return nil
}

// SignalGroup sends a signal to the process group.
func (p *Process) SignalGroup(s syscall.Signal) error {
	p.beforeSignal(s)
	if err := syscall.Kill(-p.PID(), s); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("send %v to the group of %s (pid %d): %w", s, p.Name, p.PID(), err)
	}
	return nil
}

// Wait waits for the end and returns the exit code, which is 128 + N for a process that signal N
// ended.
func (p *Process) Wait(ctx context.Context) (int, error) {
	p.ExpectExit()
	select {
	case <-p.done:
	case <-ctx.Done():
		return 0, fmt.Errorf("wait for the end of %s: %w", p.Name, p.explain(ctx.Err()))
	}
	if ws, ok := p.cmd.ProcessState.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return 128 + int(ws.Signal()), nil
	}
	return p.cmd.ProcessState.ExitCode(), nil
}

// Ended returns when the process ended, or the zero time while it runs.
func (p *Process) Ended() time.Time {
	if p.Running() {
		return time.Time{}
	}
	return p.end
}

// WaitFor waits for the first line that matches, including earlier lines.
func (p *Process) WaitFor(ctx context.Context, re *regexp.Regexp) (Line, error) {
	return p.WaitNext(ctx, 0, re)
}

// WaitNext is WaitFor without the lines before number from; see [Process.Mark].
func (p *Process) WaitNext(ctx context.Context, from int, re *regexp.Regexp) (Line, error) {
	line, err := p.log.wait(ctx, from, re)
	if err != nil {
		return line, fmt.Errorf("%s: wait for a line like %q: %w", p.Name, re, p.explain(err))
	}
	return line, nil
}

// Find returns all lines so far that match.
func (p *Process) Find(re *regexp.Regexp) []Line {
	var found []Line
	for _, l := range p.log.since(0) {
		if l.Match = re.FindStringSubmatch(l.Text); l.Match != nil {
			found = append(found, l)
		}
	}
	return found
}

// Mark returns the number of the next line. WaitNext takes it to ignore all earlier lines.
func (p *Process) Mark() int { return len(p.log.since(0)) }

// Tail returns the last n lines, for messages.
func (p *Process) Tail(n int) string {
	lines := p.log.since(0)
	var b strings.Builder
	for _, l := range lines[max(0, len(lines)-n):] {
		b.WriteString("    " + l.Text + "\n")
	}
	return b.String()
}

// explain adds the last lines of the log to an error.
func (p *Process) explain(err error) error {
	return fmt.Errorf("%w\n  log %s ends with\n%s", err, p.LogPath, p.Tail(15))
}
