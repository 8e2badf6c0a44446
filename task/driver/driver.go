package driver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/schedule"
	"google.golang.org/grpc"
)

// Config of a [Driver].
type Config struct {
	// Application without addresses and certificate.
	Application cluster.Application
	Source      cluster.Source
	// OnEvent is called when an executor is added or ends; may be nil. It must return soon.
	OnEvent func(cluster.Event)
	// Log receives warnings and errors; nil: nowhere.
	Log *slog.Logger
	// IdleTimeout is described at task.Config.
	IdleTimeout time.Duration
	// Heartbeat is how often executors report. One that is silent for Timeout is lost. Zero: 1 s
	// and 2 min, as spark.network.timeout. A longer spark.worker.timeout of the masters replaces it.
	Heartbeat, Timeout time.Duration
}

// Driver runs the tasks of an application.
type Driver struct {
	cfg     Config
	log     *slog.Logger
	server  *grpc.Server
	session cluster.Session
	// registered is closed once session is set.
	registered chan struct{}
	ctx        context.Context
	cancel     context.CancelFunc
	background sync.WaitGroup

	mu        sync.Mutex
	scheduler *schedule.Scheduler
	executors map[int]*executor
	gone      map[int]string // why executors were given up
	failure   error          // of the application
	unstarted int            // executors in sequence, see notStarted
	requested int            // executors, see allocate
	allocated time.Time      // when that has changed
}

// ErrClosed is the error of task sets after Close.
var ErrClosed = errors.New("the application has ended")

// Open registers an application. The context is that of the registration.
func Open(ctx context.Context, cfg Config) (*Driver, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Heartbeat == 0 {
		cfg.Heartbeat, cfg.Timeout = time.Second, 2*time.Minute
	}
	d := &Driver{
		cfg: cfg, log: cfg.Log, registered: make(chan struct{}), scheduler: schedule.New(schedule.Defaults),
		executors: map[int]*executor{}, gone: map[int]string{},
		requested: cfg.Application.Executors, allocated: time.Now(),
	}
	certificate, digest, err := newCertificate()
	if err != nil {
		return nil, fmt.Errorf("create a certificate for the driver: %w", err)
	}
	ln, addresses, err := cfg.Source.Listen(ctx)
	if err != nil {
		return nil, fmt.Errorf("listen for executors: %w", err)
	}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.server = newServer(d, certificate)
	ln = limits.ListenAuthenticated(ln, limits.Connections(0.5, maxConnections), "driver", d.log)
	d.background.Go(func() { d.serve(ln) })
	app := cfg.Application
	app.Addresses, app.Certificate = addresses, digest
	if d.session, err = cfg.Source.Register(ctx, app); err != nil {
		d.cancel()
		d.server.Stop()
		d.background.Wait()
		return nil, err
	}
	close(d.registered)
	d.background.Go(d.watchSession)
	d.background.Go(d.watchExecutors)
	d.background.Go(func() { d.serve(&tunnels{Driver: d, address: addresses[0]}) })
	return d, nil
}

// executorTimeout returns the silence after which driver and executor give each other up. The session must be
// registered.
func (d *Driver) executorTimeout() time.Duration {
	if s, ok := d.session.(interface{ WorkerTimeout() time.Duration }); ok {
		return max(d.cfg.Timeout, s.WorkerTimeout())
	}
	return d.cfg.Timeout
}

// ID returns the id of the application.
func (d *Driver) ID() string { return d.session.ID() }

// Close ends the application and its executors. A failure other than nil is why it failed.
func (d *Driver) Close(failure error) error {
	d.mu.Lock()
	if d.failure == nil {
		d.fail(ErrClosed)
	}
	d.mu.Unlock()
	var message string
	if failure != nil {
		message = failure.Error()
	}
	// Executors stay connected until then: the masters would replace one that ends.
	err := d.session.Close(failure != nil, message)
	d.cancel()
	d.server.Stop()
	d.background.Wait()
	return err
}

// fail ends all task sets, now and later. The caller holds mu.
func (d *Driver) fail(err error) {
	d.failure = err
	for _, set := range d.scheduler.Sets() {
		set.Data.(*TaskSet).failure = err
		d.scheduler.Cancel(time.Now(), set, err.Error())
	}
	d.carryOut()
}

// ErrRemoved is the error of task sets whose application was killed, or cannot run.
var ErrRemoved = errors.New("the application was removed")

func removal(e cluster.Removed) error {
	if e.Disconnected {
		return fmt.Errorf("disconnected from the masters: %s", e.Message)
	}
	return fmt.Errorf("%w: %s", ErrRemoved, e.Message)
}

// watchSession follows what the source says of the executors.
func (d *Driver) watchSession() {
	for {
		event, err := d.session.Next(d.ctx)
		if d.ctx.Err() != nil {
			return
		}
		if err != nil {
			event = cluster.Removed{Message: err.Error(), Disconnected: true}
		}
		switch e := event.(type) {
		case cluster.ExecutorEnded:
			d.executorEnded(e)
		case cluster.Renewed:
			d.log.Warn("this process was away for too long, registering again")
			d.forgetExecutors()
		case cluster.Waiting:
			d.log.Warn("waiting for executors", "reason", e.Reason)
		case cluster.Removed:
			d.mu.Lock()
			if d.failure == nil {
				d.fail(removal(e))
			}
			d.mu.Unlock()
		}
		if d.cfg.OnEvent != nil {
			d.cfg.OnEvent(event)
		}
		if err != nil {
			return
		}
	}
}
