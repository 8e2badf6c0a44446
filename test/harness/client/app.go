package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// DiscardLog is the logger of simulated processes.
var DiscardLog = slog.New(slog.DiscardHandler)

// App is the driver of an application without Spark: it registers over spark:// as a driver's
// AppClient does, and unregisters. It is cheap enough to measure when an answer arrives.
type App struct {
	env   *rpcenv.Env
	addr  wire.Address
	table *releases.Table

	user        string
	cores       int
	environment map[string]string
	observe     func(*rpcenv.Peer, messages.Message)

	mu      sync.Mutex
	closed  bool
	dialled []*rpcenv.Peer
	placed  []Placement
	started int // reports of RUNNING executors
	answer  *messages.RegisteredApplication
	others  []string     // ids of later answers that are not the first one's
	master  *rpcenv.Peer // the connection that the last answer or MasterChanged came on
	arrived chan struct{}
	running chan struct{}
	runOnce sync.Once
}

// AppConfig configures an App. The zero value wants no executor and speaks as the newest release in
// spark/releases does.
type AppConfig struct {
	Table *releases.Table
	Cores int // the most executors it wants, of one core each
	// User is the name that it gives; "" is "nobody".
	User string
	// Environment is the executors'.
	Environment map[string]string
	// Host is the address to listen on and to announce; "" is 127.0.0.1. Announce is what is
	// announced instead, as by a driver with a wrong spark.driver.host.
	Host, Announce string
	// Port is where to listen; 0 is any free port.
	Port int
	// Auth is how it authenticates; the zero value: not at all.
	Auth auth.Settings
	// Observe, if set, is called with every message of a master, in order, before the App handles
	// it. It must not block, and must not call the App.
	Observe func(from *rpcenv.Peer, m messages.Message)
}

// Placement is one executor that a master has placed for the application.
type Placement struct {
	WorkerID string
	At       time.Time // when the driver was told
}

// NewApp starts a driver: it listens, and has not registered yet.
func NewApp(c AppConfig) (*App, error) {
	if c.Host == "" {
		c.Host = "127.0.0.1"
	}
	ln, err := net.Listen("tcp", net.JoinHostPort(c.Host, strconv.Itoa(c.Port)))
	if err != nil {
		return nil, fmt.Errorf("start a simulated driver: %w", err)
	}
	if tables := releases.Tables(); c.Table == nil {
		c.Table = tables[len(tables)-1]
	}
	a := &App{
		addr:  wire.Address{Host: cmp.Or(c.Announce, c.Host), Port: ln.Addr().(*net.TCPAddr).Port},
		table: c.Table, cores: c.Cores, user: c.User, environment: c.Environment, observe: c.Observe,
		arrived: make(chan struct{}),
		running: make(chan struct{}),
	}
	a.env = rpcenv.New(rpcenv.Config{
		Address: a.addr, Endpoints: map[string]rpcenv.Endpoint{"AppClient": endpoint{a}},
		ProbeSUID: c.Table.Newest().ProbeSUID, Logger: DiscardLog, Auth: auth.New(c.Auth),
	})
	a.env.Serve(ln)
	return a, nil
}

// Register asks all masters at once, and again every retry until one answers. It returns the
// application's id and when the answer came. A real driver retries after 20 s; a short retry
// measures how soon a master answers.
func (a *App) Register(ctx context.Context, name string, masters []string, retry time.Duration) (id string,
	at time.Time, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	// All masters are sent the same bytes, so they are encoded once: the masters under test share
	// our CPU.
	registration, err := a.registration(name)
	if err != nil {
		return "", time.Time{}, err
	}
	for _, m := range masters {
		wg.Go(func() { a.ask(ctx, registration, m, retry) })
	}
	select {
	case <-a.arrived:
		at = time.Now()
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.answer.AppID, at, nil
	case <-ctx.Done():
		return "", time.Time{}, fmt.Errorf("no master of %v took the application: %w", masters, ctx.Err())
	}
}

func (a *App) ask(ctx context.Context, registration []byte, master string, retry time.Duration) {
	addr, err := ParseAddress(master)
	if err != nil {
		return
	}
	for ctx.Err() == nil {
		if p, err := a.dial(ctx, addr); err == nil {
			if err := a.register(ctx, p, registration); err == nil {
				select {
				case <-ctx.Done():
					return
				case <-p.Done(): // the connection is lost: register again
				}
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(retry):
		}
	}
}

// dial opens a connection that Close closes, as the end of a driver's process does.
func (a *App) dial(ctx context.Context, addr wire.Address) (*rpcenv.Peer, error) {
	p, err := a.env.Dial(ctx, addr, rpcenv.Dialect{Table: a.table})
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		p.Close()
		return nil, net.ErrClosed
	}
	a.dialled = append(a.dialled, p)
	return p, nil
}

func (a *App) register(ctx context.Context, p *rpcenv.Peer, registration []byte) error {
	if err := VerifyMaster(ctx, p); err != nil {
		return err
	}
	return p.SendPayload("Master", registration)
}

// registration encodes a RegisterApplication.
func (a *App) registration(name string) ([]byte, error) {
	executor := map[string]messages.ExecutorResourceRequest{messages.ResourceMemory: {Amount: 512},
		messages.ResourceCores: {Amount: 1}}
	return rpcenv.Encode(&messages.RegisterApplication{
		App: &messages.ApplicationDescription{
			Name: name, User: cmp.Or(a.user, "nobody"), MaxCores: &a.cores,
			Command:        messages.Command{MainClass: "none", Environment: a.environment},
			DefaultProfile: messages.ResourceProfile{Executor: executor},
		},
		Driver: messages.Ref{Name: "AppClient", Host: a.addr.Host, Port: a.addr.Port},
	}, rpcenv.Dialect{Table: a.table})
}

// WaitRunning waits until an executor is RUNNING.
func (a *App) WaitRunning(ctx context.Context) error {
	select {
	case <-a.running:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("no executor is running: %w", ctx.Err())
	}
}

// Placements returns the executors placed for the application so far.
func (a *App) Placements() []Placement {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.placed)
}

// Started returns how often an executor was reported as RUNNING. A new leader repeats these reports.
func (a *App) Started() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.started
}

var errNotRegistered = errors.New("the application is not registered")

// Unregister ends the application.
func (a *App) Unregister() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.answer == nil {
		return errNotRegistered
	}
	return a.master.Send("Master", &messages.UnregisterApplication{AppID: a.answer.AppID})
}

// Address returns where the driver listens. Masters identify a driver by it.
func (a *App) Address() string { return a.addr.String() }

// OtherIDs returns ids that later answers had instead of the first one's: a correct cluster sends
// none.
func (a *App) OtherIDs() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.others)
}

// Close closes the driver's connections.
func (a *App) Close() error {
	a.mu.Lock()
	a.closed = true
	dialled := a.dialled
	a.dialled = nil
	a.mu.Unlock()
	for _, p := range dialled {
		p.Close()
	}
	return a.env.Close()
}

// endpoint is the driver's AppClient.
type endpoint struct{ a *App }

func (e endpoint) Receive(p *rpcenv.Peer, m messages.Message) {
	e.a.mu.Lock()
	defer e.a.mu.Unlock()
	if e.a.observe != nil {
		e.a.observe(p, m)
	}
	switch m := m.(type) {
	case *messages.RegisteredApplication:
		e.a.master = p
		if e.a.answer == nil {
			e.a.answer = m
			close(e.a.arrived)
		} else if m.AppID != e.a.answer.AppID {
			e.a.others = append(e.a.others, m.AppID)
		}
	case *messages.MasterChanged:
		e.a.master = p
	case *messages.ExecutorAdded:
		e.a.placed = append(e.a.placed, Placement{WorkerID: m.WorkerID, At: time.Now()})
	case *messages.ExecutorUpdated:
		if m.State == messages.ExecutorRunning {
			e.a.started++
			e.a.runOnce.Do(func() { close(e.a.running) })
		}
	}
}

// ErrNoReply is what a simulated process answers to a request.
var ErrNoReply = errors.New("a simulated process answers no requests")

func (endpoint) ReceiveAndReply(*rpcenv.Peer, messages.Message) (messages.Message, error) {
	return nil, ErrNoReply
}

// DialMaster connects to the master at host:port and verifies that it is one, as every Spark
// process does first.
func DialMaster(ctx context.Context, env *rpcenv.Env, table *releases.Table, master string) (*rpcenv.Peer, error) {
	addr, err := ParseAddress(master)
	if err != nil {
		return nil, err
	}
	p, err := env.Dial(ctx, addr, rpcenv.Dialect{Table: table})
	if err != nil {
		return nil, err
	}
	if err := VerifyMaster(ctx, p); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// VerifyMaster returns an error unless the peer has the endpoint of a master.
func VerifyMaster(ctx context.Context, p *rpcenv.Peer) error {
	_, err := p.Ask(ctx, rpcenv.Verifier, &messages.CheckExistence{Name: "Master"})
	return err
}

// ParseAddress parses host:port and resolves the host.
func ParseAddress(addr string) (wire.Address, error) {
	a, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return wire.Address{}, fmt.Errorf("address %q: %w", addr, err)
	}
	return wire.Address{Host: a.IP.String(), Port: a.Port}, nil
}
