package launch

import (
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/worker/account"
	"github.com/firesteel/firesteel/worker/internal/supervisor"
	"github.com/firesteel/firesteel/worker/logs"
	"github.com/firesteel/firesteel/worker/process"
)

// launchRequest is a process to start, and what its logs begin with.
type launchRequest struct {
	name    string // for people
	line    CommandLine
	heapMiB int
	dir     string // working directory, where its log files are
	header  string // of stderr
	keep    bool   // append to existing log files
	runAs   *account.Account
	start   func(*process.Launcher, *exec.Cmd) (*process.Process, error) // process.Start or process.StartSupervised

	// With a key, the supervisor starts the process if there is one. Without a key it exits with the agent.
	key        string // see ExecutorKey
	supervised bool   // start is process.StartSupervised
	driver     driverNote
	kept       bool // set by Config.start, after helpers have been derived from the request
}

// child is a process of an executor or driver.
type child struct {
	process.Handle
	note   processNote // only of an adopted one
	files  *logs.Files
	memory *memoryLimit
}

func (c *Config) start(r launchRequest, log *slog.Logger) (*child, error) {
	if hasSecretArguments(r.line, c.Redaction) && c.hasArgumentFiles(r, log) {
		err := r.runAs.Do(func() (err error) {
			r.line.Args, err = hideArguments(r.line, c.Redaction, r.dir)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("write the arguments with secrets: %w", err)
		}
	}
	files, err := logs.Open(r.dir, r.header, c.Logs, r.keep, r.runAs.Do, log)
	if err != nil {
		return nil, err
	}
	r.kept = r.key != ""
	p, memory, err := c.startLimited(r, files)
	files.CloseChildEnds() // otherwise Drain would wait for more text
	if err != nil {
		files.Drain()
		return nil, err
	}
	return &child{Handle: p, files: files, memory: memory}, nil
}

func (c *Config) startLimited(r launchRequest, files *logs.Files) (p process.Handle, memory *memoryLimit, err error) {
	if memory, err = c.Memory.of(r.name, r.heapMiB); err != nil {
		return nil, nil, err
	}
	attr := &syscall.SysProcAttr{Credential: r.runAs.Credential()}
	path, args := r.line.Exec()
	err = memory.group.Start(attr, func() (int, error) {
		started, err := c.spawn(r, files, memory, &exec.Cmd{
			Path: path, Args: args, Env: r.line.Env, Dir: r.dir,
			Stdout: files.Stdout, Stderr: files.Stderr, SysProcAttr: attr,
		})
		if err != nil {
			return 0, err
		}
		p = started
		return p.PID(), nil
	})
	if err == nil {
		return p, memory, nil
	}
	if p != nil {
		err = errors.Join(err, p.Terminate(0))
	}
	return nil, nil, errors.Join(err, memory.group.Close())
}

// spawn starts the process of a request. Only an executor or driver itself writes to its log files and is
// kept by the supervisor, not a helper such as java -version.
func (c *Config) spawn(r launchRequest, files *logs.Files, m *memoryLimit, cmd *exec.Cmd) (process.Handle, error) {
	if c.Supervisor == nil || !r.kept {
		return r.start(c.Launcher, cmd)
	}
	return c.Supervisor.Start(r.key+processKey, cmd, supervisor.StartOptions{
		Supervised: r.supervised, Pipes: files.Pipes(),
		Note: processNote{Dir: r.dir, Account: r.runAs, Group: m.group.Name(), Heap: m.heap, Overhead: m.overhead,
			Driver: r.driver},
	})
}

// ended is called after the process has ended. It returns why the kernel killed one of its processes;
// "" if it did not.
func (c *child) ended(log *slog.Logger) (memoryProblem string) {
	memoryProblem = c.memory.problem()
	if err := c.memory.group.Close(); err != nil {
		log.Warn("control group not removed", "error", err)
	}
	c.files.Drain()
	return memoryProblem
}

// launchHeader returns what Spark writes at the beginning of stderr.
func launchHeader(title, quoted string) string {
	return fmt.Sprintf("%s: %s\n%s\n\n", title, quoted, strings.Repeat("=", 40))
}
