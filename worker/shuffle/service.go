package shuffle

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/worker/logs"
	"github.com/firesteel/firesteel/worker/process"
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
	Logger     *slog.Logger
}

// Service keeps a shuffle service running until Close. (Spark runs the same class inside the JVM of
// its Worker.) While another one answers on the port, that one is used.
type Service struct {
	cfg Config
	log *slog.Logger

	cancel context.CancelFunc
	done   chan struct{}
}

const (
	startTimeout      = 3 * time.Minute // until the port answers; a JVM starts slowly on a busy machine
	killGrace         = 10 * time.Second
	firstRestartDelay = time.Second
	maxRestartDelay   = time.Minute
	// otherCheckInterval is how often another shuffle service is checked.
	otherCheckInterval = 10 * time.Second
)

// Start returns once the port answers: executors that start earlier fail to register.
func Start(ctx context.Context, cfg Config) (*Service, error) {
	s := &Service{cfg: cfg, log: cmp.Or(cfg.Logger, slog.Default()), done: make(chan struct{})}
	run, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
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
// first.
func (s *Service) run(ctx context.Context, first chan<- error) {
	defer close(s.done)
	reported := false
	report := func(err error) {
		if !reported {
			reported = true
			first <- err
		}
	}
	wait := firstRestartDelay
	for {
		began := time.Now()
		err := s.runOnce(ctx, func() { report(nil) })
		if ctx.Err() != nil || !reported {
			report(cmp.Or(err, ctx.Err()))
			return
		}
		if time.Since(began) > maxRestartDelay {
			wait = firstRestartDelay
		}
		s.log.Error("shuffle service ended, restarting it", "error", err, "wait", wait)
		if !delay.For(ctx, wait) {
			return
		}
		wait = min(2*wait, maxRestartDelay)
	}
}

// runOnce runs a shuffle service to its end. It calls ready once the service answers.
func (s *Service) runOnce(ctx context.Context, ready func()) error {
	port := s.cfg.Settings.Port
	holder, err := identifyHolder(ctx, s.cfg.Host, port)
	switch holder {
	case shuffleService:
		s.log.Warn("using another shuffle service of this machine", "port", port)
		ready()
		return s.awaitOther(ctx)
	case otherProgram:
		return fmt.Errorf("port %d (spark.shuffle.service.port) is used by another program, not a shuffle service: %w",
			port, cmp.Or(err, errNotShuffle))
	}
	p, logs, err := s.start()
	if err != nil {
		return err
	}
	defer func() { <-logs }()
	err = s.awaitReady(ctx, p)
	if err == nil {
		s.log.Info("shuffle service ready", "pid", p.PID(), "port", port, "home", s.cfg.Home)
		ready()
		select {
		case <-p.Exited():
		case <-ctx.Done():
		}
	}
	select {
	case <-p.Exited():
		return cmp.Or(err, fmt.Errorf("it exited with code %d", p.ExitCode()))
	default:
		return errors.Join(err, p.Terminate(killGrace))
	}
}

var errNotShuffle = errors.New("unexpected answer")

// awaitOther returns when nothing listens on the port any more. It only connects: a service with
// authentication would log a stack trace for each request.
func (s *Service) awaitOther(ctx context.Context) error {
	for delay.For(ctx, otherCheckInterval) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", config.HostPort(s.cfg.Host, s.cfg.Settings.Port))
		if err == nil {
			conn.Close()
		} else if errors.Is(err, syscall.ECONNREFUSED) {
			return errors.New("the other shuffle service has stopped")
		}
	}
	return nil
}

// awaitReady returns when the port answers, or with an error when the process has ended.
func (s *Service) awaitReady(ctx context.Context, p *process.Process) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		if holder, _ := identifyListener(ctx, s.cfg.Host, s.cfg.Settings.Port); holder == shuffleService {
			return nil
		}
		select {
		case <-p.Exited():
			return fmt.Errorf("it exited with code %d before it was ready; see its log", p.ExitCode())
		case <-ctx.Done():
			return fmt.Errorf("it did not respond on port %d within %s", s.cfg.Settings.Port, startTimeout)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// start starts the process. logs is closed when all of its output has been written.
func (s *Service) start() (p *process.Process, logs <-chan struct{}, err error) {
	dir := filepath.Join(s.cfg.Dir, "shuffle-service")
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, nil, err
	}
	launch, err := commandLine(s.cfg, dir)
	if err != nil {
		return nil, nil, err
	}
	in, out, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	path, args := launch.Exec()
	p, err = process.Start(s.cfg.Launcher, &exec.Cmd{Path: path, Args: args, Env: launch.Env, Dir: dir,
		Stdout: out, Stderr: out})
	out.Close()
	if err != nil {
		in.Close()
		return nil, nil, fmt.Errorf("start it: %w", err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer in.Close()
		s.copyLog(in)
	}()
	return p, done, nil
}

// copyLog writes the output of the shuffle service to a file in SPARK_LOG_DIR, named as by Spark's
// scripts, or else to the worker's own log.
func (s *Service) copyLog(in io.Reader) {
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
			_, _ = io.Copy(struct{ io.Writer }{file}, in)
			_ = file.Close()
			return
		}
		s.log.Warn("log file of the shuffle service not opened, using the worker's log", "file", path, "error", err)
	}
	lines := bufio.NewReaderSize(in, 16<<10)
	for {
		line, _, err := lines.ReadLine() // long lines are split
		if err != nil {
			return
		}
		s.log.Info("shuffle service", "line", string(line))
	}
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
