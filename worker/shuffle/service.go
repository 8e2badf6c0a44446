package shuffle

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/lib/transient"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/supervisor"
)

// ErrUnavailable is returned if the shuffle service cannot be started.
var ErrUnavailable = errors.New("the shuffle service (spark.shuffle.service.enabled) cannot be started")

// Config configures a Service.
type Config struct {
	Settings   config.Shuffle
	Home       string // Spark home with the service's classes
	Host       string // of this machine
	Env        config.Env
	HomeSetups map[string]config.HomeSetup // that of Home replaces Env for the process
	Properties map[string]string           // the worker's spark.* settings
	AuthSecret string
	Dir        string   // parent of its private directory
	LocalDirs  []string // the roots of all executors' directories
	Launcher   *process.Launcher
	Supervisor *supervisor.Client // starts the process in place of Launcher, if there is one
	Logger     *slog.Logger
}

// processKey is the supervisor's key of the service's process.
const processKey = "shuffle-service/process"

// Service keeps a shuffle service running until Close. (Spark runs the same class inside the JVM of
// its Worker.) While another one answers on the port, that one is used.
type Service struct {
	cfg Config
	log *slog.Logger

	cancel context.CancelFunc
	done   chan struct{}

	adopted     *supervisor.Process // from an earlier agent, until the first run takes it
	adoptedLogs <-chan struct{}
}

const (
	startTimeout      = 3 * time.Minute // until the port answers; a JVM starts slowly on a busy machine
	killGrace         = 10 * time.Second
	firstRestartDelay = time.Second
	maxRestartDelay   = time.Minute
	// otherCheckInterval is how often another shuffle service is checked.
	otherCheckInterval = 10 * time.Second
)

// Start returns once the port answers: executors that start earlier fail to register. An agent that
// succeeds another one adopts the running service, and does not wait.
func Start(ctx context.Context, cfg Config) (*Service, error) {
	s := &Service{cfg: cfg, log: cmp.Or(cfg.Logger, slog.Default()), done: make(chan struct{})}
	run, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	if cfg.Supervisor.Resumed() {
		if p, pipes := cfg.Supervisor.Adopt(processKey, nil); p != nil {
			s.adopted, s.adoptedLogs = p, s.copyLogs(pipes...)
		}
		go s.run(run, nil)
		return s, nil
	}
	first := make(chan error, 1)
	go s.run(run, first)
	var err error
	select {
	case err = <-first:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return s, nil
}

// Close stops the shuffle service and waits for its end.
func (s *Service) Close() {
	s.cancel()
	<-s.done
}

// run keeps a shuffle service running until ctx ends. It sends the result of the first start to
// first; if that is nil, the first start is retried like any other.
func (s *Service) run(ctx context.Context, first chan<- error) {
	defer close(s.done)
	reported := first == nil
	report := func(err error) {
		if !reported {
			reported = true
			first <- err
		}
	}
	backoff := delay.Backoff{First: firstRestartDelay, Max: maxRestartDelay}
	for {
		began := time.Now()
		err := s.runOnce(ctx, func() { report(nil) })
		if ctx.Err() != nil || !reported {
			report(cmp.Or(err, ctx.Err()))
			return
		}
		if time.Since(began) > maxRestartDelay {
			backoff.Reset()
		}
		wait := backoff.Next()
		s.log.Error("shuffle service ended, restarting it", "error", err, "wait", wait)
		if !delay.For(ctx, wait) {
			return
		}
	}
}

// runOnce runs a shuffle service to its end. It calls ready once the service answers.
func (s *Service) runOnce(ctx context.Context, ready func()) error {
	if p := s.adopted; p != nil {
		s.adopted = nil
		defer func() { <-s.adoptedLogs }()
		s.log.Info("shuffle service adopted", "pid", p.PID())
		return await(ctx, p)
	}
	port := s.cfg.Settings.Port
	holder, err := identifyHolder(ctx, s.cfg.Host, port)
	switch holder {
	case shuffleService:
		s.log.Warn("using another shuffle service of this machine", "port", port)
		ready()
		return s.awaitOther(ctx)
	case otherProgram:
		return transient.Mark(fmt.Errorf("port %d (spark.shuffle.service.port) is used by another program, not a "+
			"shuffle service: %w", port, cmp.Or(err, errNotShuffle)))
	}
	p, logs, err := s.start()
	if err != nil {
		return err
	}
	defer func() { <-logs }()
	if err := s.awaitReady(ctx, p); err != nil {
		return errors.Join(err, p.Terminate(killGrace))
	}
	s.log.Info("shuffle service ready", "pid", p.PID(), "port", port, "home", s.cfg.Home)
	ready()
	return await(ctx, p)
}

// await returns when the service has exited. It stops the service when ctx ends.
func await(ctx context.Context, p process.Handle) error {
	select {
	case <-p.Exited():
		return fmt.Errorf("it exited with code %d", p.ExitCode())
	case <-ctx.Done():
		return p.Terminate(killGrace)
	}
}

var errNotShuffle = errors.New("unexpected answer")

// awaitOther returns when nothing listens on the port any more. It only connects: a service with
// authentication would log a stack trace for each request.
func (s *Service) awaitOther(ctx context.Context) error {
	for delay.For(ctx, otherCheckInterval) {
		conn, err := resolve.Dial(ctx, config.HostPort(s.cfg.Host, s.cfg.Settings.Port))
		if err == nil {
			conn.Close()
		} else if errors.Is(err, syscall.ECONNREFUSED) {
			return errors.New("the other shuffle service has stopped")
		}
	}
	return nil
}

// awaitReady returns when the port answers, or with an error when the process has ended.
func (s *Service) awaitReady(ctx context.Context, p process.Handle) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		if holder, _ := identifyListener(ctx, s.cfg.Host, s.cfg.Settings.Port); holder == shuffleService {
			return nil
		}
		select {
		case <-p.Exited():
			err := fmt.Errorf("it exited with code %d before it was ready; see its log", p.ExitCode())
			if p.ExitCode() > 128 { // by a signal, such as that of the OOM killer
				return transient.Mark(err)
			}
			return err
		case <-ctx.Done():
			return transient.Mark(fmt.Errorf("it did not respond on port %d within %s", s.cfg.Settings.Port,
				startTimeout))
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// start starts the process. copied is closed when all of its output has been written.
func (s *Service) start() (p process.Handle, copied <-chan struct{}, err error) {
	dir := filepath.Join(s.cfg.Dir, "shuffle-service")
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, nil, err
	}
	launch, err := commandLine(s.cfg, dir)
	if err != nil {
		return nil, nil, err
	}
	in, out, err := logs.Pipe()
	if err != nil {
		return nil, nil, err
	}
	path, args := launch.Exec()
	cmd := &exec.Cmd{Path: path, Args: args, Env: launch.Env, Dir: dir, Stdout: out, Stderr: out}
	if s.cfg.Supervisor != nil {
		p, err = s.cfg.Supervisor.Start(processKey, cmd, supervisor.StartOptions{Pipes: []*os.File{in}})
	} else {
		p, err = process.Start(s.cfg.Launcher, cmd)
	}
	out.Close()
	if err != nil {
		in.Close()
		return nil, nil, fmt.Errorf("start it: %w", err)
	}
	return p, s.copyLogs(in), nil
}

// copyLogs copies the service's output in the background, and closes the channel at its end.
func (s *Service) copyLogs(pipes ...*os.File) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for _, in := range pipes {
			s.copyLog(in)
			in.Close()
		}
	}()
	return done
}

// copyLog writes the output of the shuffle service to a file in SPARK_LOG_DIR, named as by Spark's
// scripts, or else to the worker's own log.
func (s *Service) copyLog(in *os.File) {
	if dir := s.cfg.Env.Get("SPARK_LOG_DIR"); dir != "" {
		const maxSize = 16 << 20
		keep := 5
		if n, err := strconv.Atoi(s.cfg.Env.Get("SPARK_LOG_MAX_FILES")); err == nil && n > 0 {
			keep = n
		}
		path := filepath.Join(dir, fmt.Sprintf("spark-%s-%s-1-%s.out", s.ident(), serviceClass, hostname()))
		file, err := logs.OpenRolling(path, config.LogRolling{Strategy: config.RollBySize, MaxSize: maxSize,
			MaxRetainedFiles: keep}, true, time.Now, s.log)
		if err == nil {
			logs.Copy(file, in)
			_ = file.Close()
			return
		}
		s.log.Warn("log file of the shuffle service not opened, using the worker's log", "file", path, "error", err)
	}
	lines := &lineLogger{log: s.log}
	logs.Copy(lines, in)
	if len(lines.partial) > 0 {
		lines.emit(lines.partial)
	}
}

// lineLogger logs each line that is written to it. Long lines are split.
type lineLogger struct {
	log     *slog.Logger
	partial []byte
}

func (l *lineLogger) Write(p []byte) (int, error) {
	const maxLine = 16 << 10
	text := append(l.partial, p...)
	for {
		line, _, whole := bytes.Cut(text[:min(len(text), maxLine)], []byte("\n"))
		switch {
		case whole:
			text = text[len(line)+1:]
		case len(line) == maxLine:
			text = text[maxLine:]
		default:
			l.partial = bytes.Clone(text)
			return len(p), nil
		}
		l.emit(line)
	}
}

func (l *lineLogger) emit(line []byte) {
	l.log.Info("shuffle service", "line", string(bytes.TrimSuffix(line, []byte("\r"))))
}

func (s *Service) ident() string {
	if id := cmp.Or(s.cfg.Env.Get("SPARK_IDENT_STRING"), s.cfg.Env.Get("USER")); id != "" {
		return id
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return strconv.Itoa(os.Getuid())
}

func hostname() string {
	name, err := os.Hostname()
	if err != nil {
		return "localhost"
	}
	return name
}
