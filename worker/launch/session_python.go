package launch

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/worker/python/pyenv"
	"golang.org/x/sync/errgroup"
)

// A Spark Connect server and its executors ask their worker for the Python environments of their sessions. They use
// files in their own directory, which need no authentication and outlast a reload:
//
//	requests/bell                a pipe, to which session_python.sh writes after a request
//	requests/attempt.*/request   the session's settings in JSON; the worker deletes it after its response
//	requests/attempt.*/log       the installer's output
//	requests/attempt.*/env       shell commands that activate the environment; empty if the process has it already
//	requests/attempt.*/pins      its versions, for the requests of executors
//	requests/attempt.*/error     exists in place of those two after a failure

// sessionPythonVariable has the directory with sessionPythonScript and the requests.
const sessionPythonVariable = "FIRESTEEL_SESSION_PYTHON"

// maxSessionBuilds bounds the requests of one process on which the worker works at the same time.
const maxSessionBuilds = 8

//go:embed session_python.sh
var sessionPythonScript []byte

func (p *preparation) requestsDir() string { return filepath.Join(p.dir, storagePythonDir, "requests") }

func (p *preparation) offerSessionPython() error {
	dir := filepath.Dir(p.requestsDir())
	if err := os.MkdirAll(p.requestsDir(), 0o700); err != nil {
		return err
	}
	err := syscall.Mkfifo(filepath.Join(p.requestsDir(), "bell"), 0o600)
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return p.tell(fmt.Sprintf("Sessions get no Python environments: cannot create a pipe in %s: %v.", dir, err))
	}
	p.command.SetEnv(sessionPythonVariable, dir)
	return os.WriteFile(filepath.Join(dir, "session.sh"), sessionPythonScript, 0o600)
}

// serveSessionPython responds to the requests of a started or adopted process until stop is called. submitted has the
// variables of its command, and use is the name of its top directory in the work directory.
func (p *preparation) serveSessionPython(submitted map[string]string, use string) (stop func()) {
	if p.kind != server && submitted[connectExecutorVariable] == "" {
		return func() {}
	}
	bell, err := p.openBell()
	if err != nil { // such as for a History Server
		p.log.Debug("no Python environments for sessions", "error", err)
		return func() {}
	}
	ctx, cancel := context.WithCancel(p.ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		var builds errgroup.Group
		builds.SetLimit(maxSessionBuilds)
		begun := map[string]bool{}
		for listening := true; listening; {
			pending := map[string]bool{}
			for _, attempt := range p.pendingAttempts() {
				pending[attempt] = true
				if !begun[attempt] && ctx.Err() == nil {
					builds.Go(func() error { p.respond(ctx, attempt, submitted, use); return nil })
				}
			}
			begun = pending
			_, err := bell.Read(make([]byte, 4096))
			listening = err == nil
		}
		_ = builds.Wait() // they return nil
	})
	return func() { cancel(); bell.Close(); watcher.Wait() }
}

// openBell also opens the pipe for writing, so that a read waits while it has no other writer.
func (p *preparation) openBell() (bell *os.File, err error) {
	err = p.runAs.Do(func() error {
		const flags = os.O_RDWR | syscall.O_NONBLOCK | syscall.O_NOFOLLOW
		bell, err = os.OpenFile(filepath.Join(p.requestsDir(), "bell"), flags, 0)
		return err
	})
	return bell, err
}

func (p *preparation) pendingAttempts() (dirs []string) {
	_ = p.runAs.Do(func() error { // the process may have deleted the directory
		requests, err := fs.Glob(os.DirFS(p.requestsDir()), "attempt.*/request")
		for _, request := range requests {
			dirs = append(dirs, filepath.Join(p.requestsDir(), filepath.Dir(request)))
		}
		return err
	})
	return dirs
}

// respond leaves the request for the next agent if ctx ends.
func (p *preparation) respond(ctx context.Context, attempt string, submitted map[string]string, use string) {
	write := func(name, text string) error {
		return atomicfile.WriteUnsynced(filepath.Join(attempt, name), []byte(text), 0o600)
	}
	err := p.runAs.Do(func() error {
		env, err := p.sessionEnvironment(ctx, attempt, submitted, use)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			err = write("error", err.Error()+"\n")
		default:
			err = cmp.Or(write("pins", env.Pins), write("env", activation(env)))
		}
		return errors.Join(err, os.Remove(filepath.Join(attempt, "request")))
	})
	if err != nil {
		p.log.Warn("request for a Python environment not answered", "error", err)
	}
}

func (p *preparation) sessionEnvironment(ctx context.Context, attempt string, submitted map[string]string, use string) (
	env pyenv.Environment, err error) {
	var settings map[string]string
	if err := readJSON(filepath.Join(attempt, "request"), &settings); err != nil {
		return env, err
	}
	log, _, err := openRegular(filepath.Join(attempt, "log"), os.O_WRONLY|os.O_APPEND|os.O_CREATE)
	if err != nil {
		return env, err
	}
	defer log.Close()
	var output io.Writer = log
	if stderr, _, err := openRegular(filepath.Join(p.dir, "stderr"), os.O_WRONLY|os.O_APPEND); err == nil {
		defer stderr.Close()
		output = io.MultiWriter(log, stderr)
	}
	need := needOf(settings)
	need.Version = cmp.Or(settings[serverjar.ClientPythonProperty], need.Version) // functions run in no other
	need.ForConnect, need.Pins = true, settings[serverjar.PythonPinsProperty]
	need.Default = settings[serverjar.ServerPythonProperty]
	return p.selectPython(ctx, need, submitted, use, output)
}

// activation returns the commands with which session_python.sh enters an environment.
func activation(env pyenv.Environment) string {
	if env.Dir == "" {
		return ""
	}
	return strings.Join([]string{
		"export VIRTUAL_ENV=" + shell.Quote(env.Dir),
		`export PATH="$VIRTUAL_ENV/bin:$PATH" PYSPARK_PYTHON="$VIRTUAL_ENV/bin/python3"`,
		"fs_python=$PYSPARK_PYTHON",
		"fs_packages=" + shell.Quote(env.AheadOfPythonPath) + "\n",
	}, "\n")
}
