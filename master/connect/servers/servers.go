package servers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/serverrelay"
	"github.com/firesteel/firesteel/internal/jvm/uifilter"
	"github.com/firesteel/firesteel/lib/hostport"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
)

// Deps is what a Manager needs of its master.
type Deps struct {
	fsm.Replica
	Log        *slog.Logger
	Settings   config.Master
	Scheduling scheduler.Settings
	Secrets    access.Secrets
	Submission *submission.Server

	// Stderr returns the last bytes that a driver has logged, if the caller of the context may read them.
	Stderr func(ctx context.Context, driverID string) (string, error)
}

// Manager starts and finds servers. Its methods can be called on any master.
type Manager struct {
	deps  Deps
	turns turns

	mu     sync.Mutex
	starts map[string]*start // by driver ID
}

// New returns a Manager.
func New(d Deps) *Manager { return &Manager{deps: d, starts: map[string]*start{}} }

// Server is a server at one moment.
type Server struct {
	ID      string // of its driver
	Key     fsm.ServerKey
	Role    fsm.ServerRole
	Version string // of Spark
	Token   string // the bearer token that it requires
	Ready   bool   // it accepts connections
	New     bool   // this call has started it, or has assigned a spare
}

// RequestedKey returns the key by which clients request the server.
func (s Server) RequestedKey() fsm.ServerKey {
	return (&fsm.Server{Key: s.Key, StoredRole: s.Role}).RequestedKey()
}

// LogValue implements slog.LogValuer, so that the token is never logged.
func (s Server) LogValue() slog.Value { return slog.StringValue(s.ID) }

func (m *Manager) serverOf(s *fsm.State, d *fsm.Driver) Server {
	return Server{ID: d.ID, Key: d.Server.Key, Role: d.Server.Role(), Version: submission.VersionOf(s, d),
		Token: uifilter.Token(m.deps.Secrets.OfServer(s, d)), Ready: ready(d)}
}

func ready(d *fsm.Driver) bool {
	return d.State == fsm.DriverRunning && d.Server.Port != 0 && !d.Ending()
}

// Find returns the server with a key from this master's state, which may be behind. It may not be ready.
func (m *Manager) Find(key fsm.ServerKey) (Server, bool) {
	s := m.deps.State()
	d, ok := s.Server(key)
	if !ok {
		return Server{}, false
	}
	return m.serverOf(s, d), true
}

// Ensure returns a ready server that suits a spec, after starting it if necessary. See Start and Await for errors.
func (m *Manager) Ensure(ctx context.Context, spec Spec) (Server, error) {
	start := m.Start
	if spec.Kind == fsm.ConnectServer {
		start = m.startSuitable
	}
	for selections := 1; ; selections++ {
		server, err := start(ctx, spec)
		if err != nil || server.Ready {
			return server, err
		}
		server, err = m.Await(ctx, server)
		// Only a ready server can tell whether it accepts a notebook beside the one that has started it.
		isUnconfirmed := err == nil && !server.New && spec.Kind == fsm.ConnectServer && spec.Job == nil
		choosesAgain := WasReplaced(err) || isUnconfirmed
		if !choosesAgain || selections == maxSelections {
			return server, err
		}
	}
}

// WasReplaced reports whether an error of Await means that another server has taken the place of the awaited one. A
// session that has not begun can then choose again.
func WasReplaced(err error) bool {
	end, ok := errors.AsType[*EndedError](err)
	return ok && end.Withdrawn == fsm.WithdrawnReplaced
}

// ErrNotReady is returned by Dial for a server that is starting or has stopped.
var ErrNotReady = errors.New("the server is not running")

// Dial connects to a ready server. On a cluster with certificates, the connection is encrypted up to the
// server's worker.
func (m *Manager) Dial(ctx context.Context, server Server) (net.Conn, error) {
	d, ok := m.deps.State().Driver(server.ID)
	if !ok || d.Workload() != fsm.WorkloadServer || !ready(d) {
		return nil, fmt.Errorf("connect to %s: %w", server.ID, ErrNotReady)
	}
	return m.dialRelay(ctx, d, d.Server.Port, server.Token)
}

// dialRelay connects to a port on the worker of a running driver.
func (m *Manager) dialRelay(ctx context.Context, d *fsm.Driver, port int, token string) (net.Conn, error) {
	host := d.WorkerAddr[:strings.LastIndexByte(d.WorkerAddr, ':')]
	conn, err := serverrelay.Dial(ctx, m.deps.Secrets.Credentials, hostport.Join(host, port), token)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", d.ID, err)
	}
	return conn, nil
}

// Properties returns the Spark properties that a live server was started with. Callers must not change them.
func (m *Manager) Properties(server Server) map[string]string {
	d, ok := m.deps.State().Driver(server.ID)
	if !ok {
		return nil
	}
	return m.startOf(d).properties
}

// Given returns those of a live server's properties that came from the session that started it. Callers must not
// change them.
func (m *Manager) Given(server Server) map[string]string {
	d, ok := m.deps.State().Driver(server.ID)
	if !ok {
		return nil
	}
	return m.startOf(d).given
}

// Stop kills a server, if the caller of the context may. A server that has ended is no error.
func (m *Manager) Stop(ctx context.Context, server Server) error {
	_, err := m.deps.Submission.Kill(ctx, server.ID)
	return err
}

func now() int64 { return time.Now().UnixMilli() }
