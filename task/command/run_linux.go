package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/task/executor"
)

// outputGrace bounds the wait for the end of the output when everything that could write has ended.
const outputGrace = 2 * time.Second

// turn is held by the command that runs.
var turn sync.Mutex

// run runs a command from the beginning to the end.
func run(ctx context.Context, a *executor.Attempt, c *Command) *Outcome {
	turn.Lock()
	defer turn.Unlock()
	o, out := &Outcome{}, newOutput(a, c.Live)
	sendNotice(a, out)
	dir, err := makeDirectory(a, "task-"+strconv.Itoa(a.Index)+"-")
	if err != nil {
		return o.problem(exitFailed, fmt.Errorf("create the task directory on %s: %w", a.Host, err))
	}
	defer os.RemoveAll(dir) // the worker removes what cannot be removed here
	work := workingDirectory(dir, c.Dir)
	if work != c.Dir {
		if err := os.MkdirAll(work, 0o777); err != nil {
			return o.problem(exitFailed, fmt.Errorf("create the working directory on %s: %w", a.Host, err))
		}
	} else if info, err := os.Stat(work); err != nil || !info.IsDir() {
		return o.problem(exitCannotRun, fmt.Errorf("--workdir %s is not a directory on worker %s", c.Dir, a.Host))
	}
	uploads, err := fetch(a, c, work, out.note)
	defer uploads.release()
	if err != nil {
		out.abort(err)
		return o.problem(exitFailed, err)
	}
	o.Sent = uploads.received
	for _, pattern := range c.Collect { // programs expect that they can write there
		if parent := fixedPart(pattern); parent != "" {
			_ = os.MkdirAll(filepath.Join(work, parent), 0o777) // the program will say what is wrong
		}
	}
	limits := newWatchdog(c, dir)
	limits.uploaded = uploads.sharedSize
	execute(ctx, a, c, o, work, out, limits)
	if ctx.Err() != nil {
		out.abort(context.Cause(ctx))
		return o
	}
	if len(c.Collect) > 0 && limits.problem == nil {
		if err := collect(a, c.Collect, uploads, out.note); err != nil && o.Problem == "" {
			o.problem(exitFailed, err)
		}
	}
	if o.Output, err = out.finish(); err != nil && o.Problem == "" {
		o.problem(exitFailed, fmt.Errorf("send the output: %w", err))
	}
	return o
}

// sendNotice tells the user what the worker has found wrong with the storage. It precedes every access to it,
// which may hang. The caller holds turn.
func sendNotice(a *executor.Attempt, out *output) {
	text := os.Getenv(storage.NoticeVariable)
	if text == "" {
		return
	}
	_ = os.Unsetenv(storage.NoticeVariable) // never fails
	stream, err := a.Create(Notice)
	if err == nil {
		_, err = io.WriteString(stream, text)
		err = errors.Join(err, stream.Close())
	}
	if err != nil {
		out.note("warning: %s", text)
	}
}

// problem sets what went wrong. An exit code of the program itself stays.
func (o *Outcome) problem(code int, err error) *Outcome {
	o.Problem = err.Error()
	if o.ExitCode == 0 {
		o.ExitCode = code
	}
	return o
}

// makeDirectory makes a new one in a scratch directory of the application, which the worker removes with
// all that is left in it; without one, where the executor runs.
func makeDirectory(a *executor.Attempt, prefix string) (string, error) {
	scratch := strings.Split(os.Getenv("SPARK_EXECUTOR_DIRS"), ":")
	base, err := filepath.Abs(scratch[a.Executor%len(scratch)])
	if err != nil {
		return "", err
	}
	return os.MkdirTemp(base, prefix)
}

// workingDirectory returns where a program starts. A relative path stays below the task's
// directory.
func workingDirectory(own, dir string) string {
	if filepath.IsAbs(dir) {
		return dir
	}
	return filepath.Join(own, filepath.Join("/", dir))
}

// fixedPart returns the directory of a pattern in which the first special character is.
func fixedPart(pattern string) string {
	if special := strings.IndexAny(pattern, "*?["); special >= 0 {
		pattern = pattern[:special]
	}
	return filepath.Join("/", pattern[:strings.LastIndexByte(pattern, '/')+1])[1:]
}

// execute runs the program until it and all that it has started have ended.
func execute(
	ctx context.Context, a *executor.Attempt, c *Command, o *Outcome, dir string, out *output, limits *watchdog,
) {
	outOfMemory, processLimit := watchMemory(), watchProcesses()
	r, err := start(a, c, dir)
	if err != nil {
		if limit := processLimit(); limit != nil {
			err = fmt.Errorf("%w: %w", err, limit)
		}
		o.problem(exitCodeOf(err), fmt.Errorf("%w (worker %s)", err, a.Host))
		return
	}
	o.started = true
	grace := min(limits.killAfter, maxCancelGrace)
	executor.SetCloseGrace(grace + time.Second)
	terminate := sync.OnceFunc(func() { r.terminate(grace) })
	defer context.AfterFunc(ctx, terminate)()
	out.onError(terminate)
	stop := limits.watch(r.program, out)
	var copies sync.WaitGroup
	copies.Go(func() { out.copy(stdoutFrame, r.stdout) })
	copies.Go(func() { out.copy(stderrFrame, r.stderr) })
	if c.Stdin {
		in, err := a.Open(Stdin)
		if err != nil {
			terminate()
			r.stdin.Close()
			o.problem(exitFailed, fmt.Errorf("read the standard input: %w", err))
		} else {
			defer in.Close()
			go r.feed(in)
		}
	}
	status := r.wait()
	stop()
	r.stdout.expectEnd()
	r.stderr.expectEnd()
	copies.Wait()
	r.closeOutput()
	if o.ExitCode = status.ExitStatus(); status.Signaled() {
		o.Signal = int(status.Signal())
		o.ExitCode = 128 + o.Signal
	}
	if o.ExitCode != 0 && limits.problem == nil {
		limits.problem = limits.checkDisk() // it may have been faster than the watchdog
	}
	problem := limits.problem
	if problem == nil && o.ExitCode != 0 && outOfMemory() {
		problem = fmt.Errorf("%v: %w", o, errMemory)
	}
	if problem == nil && o.ExitCode != 0 {
		if limit := processLimit(); limit != nil {
			problem = fmt.Errorf("%v: %w", o, limit)
		}
	}
	if problem != nil {
		o.problem(exitFailed, fmt.Errorf("%w (worker %s)", problem, a.Host))
	}
	if limits.late {
		o.TimedOut, o.ExitCode = true, exitTimeout
		o.problem(exitTimeout, fmt.Errorf("timed out after %v (--timeout)", c.Timeout))
	}
}

// running is a program with the pipes that lead to it.
type running struct {
	*program
	stdin          io.WriteCloser // nil without Command.Stdin
	stdout, stderr *pipe
}

func start(a *executor.Attempt, c *Command, dir string) (*running, error) {
	env := environment(a, c, dir)
	path, err := find(c.Args[0], env, dir)
	if err != nil {
		return nil, err
	}
	if err := checkLineEndings(c.Args[0], path); err != nil {
		return nil, err
	}
	r, err := startFile(path, c.Args, env, dir, c.Stdin)
	if errors.Is(err, syscall.ENOEXEC) && isScript(path) { // as execvp and all shells do
		r, err = startFile("/bin/sh", append([]string{"sh", path}, c.Args[1:]...), env, dir, c.Stdin)
	}
	if err != nil {
		return nil, explain(c.Args[0], path, err)
	}
	return r, nil
}

func startFile(path string, args, env []string, dir string, stdin bool) (_ *running, err error) {
	r, cmd := &running{}, &exec.Cmd{Path: path, Args: args, Env: env, Dir: dir}
	if r.stdout, err = asPipe(cmd.StdoutPipe()); err != nil {
		return nil, err
	}
	if r.stderr, err = asPipe(cmd.StderrPipe()); err != nil {
		r.stdout.Close()
		return nil, err
	}
	if stdin {
		if r.stdin, err = cmd.StdinPipe(); err != nil {
			r.closeOutput()
			return nil, err
		}
	}
	r.program, err = startProgram(cmd) // closes the pipes if it fails
	return r, err
}

// feed copies the standard input to the program.
func (r *running) feed(in io.Reader) {
	_, _ = io.Copy(r.stdin, in) // a program need not read all of it
	r.stdin.Close()
}

func (r *running) closeOutput() {
	r.stdout.Close()
	r.stderr.Close()
}

// pipe is the reading end of a program's output.
type pipe struct {
	*os.File
	ending atomic.Bool
}

func asPipe(r io.ReadCloser, err error) (*pipe, error) {
	if err != nil {
		return nil, err
	}
	return &pipe{File: r.(*os.File)}, nil
}

// expectEnd bounds each wait for more output from now on. The time that the driver needs to take it
// does not count.
func (p *pipe) expectEnd() {
	p.ending.Store(true)
	_ = p.SetReadDeadline(time.Now().Add(outputGrace)) // pipes have deadlines
}

func (p *pipe) Read(b []byte) (int, error) {
	if p.ending.Load() {
		p.expectEnd()
	}
	return p.File.Read(b)
}
