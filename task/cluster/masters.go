package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"
)

// MastersConfig describes a cluster to [NewMasters].
type MastersConfig struct {
	// Addresses of masters' gRPC, host:port. The others are learned from them.
	Addresses []string
	// Open opens a connection to a master; nil: one without encryption and token.
	Open func(address string) (*grpc.ClientConn, error)
	// Run is the credential of a driver in cluster mode, which needs no token; nil for other programs.
	Run *clusterpb.RunCredential
	// Timeout limits a registration; 0: 15 s.
	Timeout time.Duration
	// Log records lost connections; nil: [slog.Default].
	Log *slog.Logger
}

// Masters is the [Source] of a cluster. An application registers with whichever master leads; a
// session goes on when that changes.
type Masters struct {
	config MastersConfig

	mu        sync.Mutex
	addresses []string // the one that answered last first
	conns     map[string]*grpc.ClientConn
}

var _ Source = (*Masters)(nil)

// NewMasters returns the source of a cluster. It connects with the first registration.
func NewMasters(c MastersConfig) *Masters {
	if c.Open == nil {
		c.Open = func(address string) (*grpc.ClientConn, error) { return rpc.NewConn(address) }
	}
	c.Timeout = cmp.Or(c.Timeout, 15*time.Second)
	c.Log = cmp.Or(c.Log, slog.Default())
	return &Masters{config: c, addresses: slices.Clone(c.Addresses), conns: map[string]*grpc.ClientConn{}}
}

// Close ends all connections, and so the sessions that are still open.
func (m *Masters) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.conns {
		c.Close()
	}
	m.conns = nil
}

var errClosed = errors.New("the connections to the masters are closed")

// conn returns the connection to the master at an address.
func (m *Masters) conn(address string) (*grpc.ClientConn, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.conns == nil {
		return nil, errClosed
	}
	c, ok := m.conns[address]
	if !ok {
		var err error
		if c, err = m.config.Open(address); err != nil {
			return nil, err
		}
		m.conns[address] = c
	}
	return c, nil
}

// list returns the addresses of the masters in the order in which they are tried.
func (m *Masters) list() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.addresses)
}

// learn keeps which masters there are, and which one has answered.
func (m *Masters) learn(answered string, all *clusterpb.MasterList) {
	m.mu.Lock()
	defer m.mu.Unlock()
	others := slices.DeleteFunc(m.addresses, func(a string) bool { return a == answered })
	m.addresses = append([]string{answered}, others...)
	for _, a := range all.GetMasters() {
		if a.GetRpc() != "" && !slices.Contains(m.addresses, a.GetRpc()) {
			m.addresses = append(m.addresses, a.GetRpc())
		}
	}
}

// Learn adds the masters that one of them has named.
func (m *Masters) Learn(all *clusterpb.MasterList) { m.learn(m.list()[0], all) }

// ErrUnavailable means that no master has answered, or that none leads.
var ErrUnavailable = errors.New("no master could answer")

// Call calls f for one master after the other until one answers, or until patience has passed. The
// request must be idempotent.
func (m *Masters) Call(ctx context.Context, patience time.Duration, f func(*grpc.ClientConn) error) error {
	for begin, failed := time.Now(), (problems{}); ; {
		for _, address := range m.list() {
			conn, err := m.conn(address)
			if err != nil {
				return err
			}
			if err = f(conn); !m.temporary(err) {
				m.learn(address, nil)
				return err
			}
			failed[address] = err
		}
		if !delay.For(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
		if time.Since(begin) > patience {
			return fmt.Errorf("%w within %s: %w", ErrUnavailable, patience, failed)
		}
	}
}

// temporary reports whether another master, or the same one later, may answer otherwise.
func (m *Masters) temporary(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Aborted, codes.Internal, codes.Unknown:
		return !errors.Is(err, errClosed)
	case codes.Unauthenticated:
		return m.config.Run != nil // a master that is behind does not know the run yet
	}
	_, notLeader := rpc.NotLeader(err)
	return notLeader
}

// unreachable reports whether connecting to each master has failed.
func (m *Masters) unreachable() bool {
	return !slices.ContainsFunc(m.list(), func(address string) bool {
		conn, err := m.conn(address)
		return err == nil && conn.GetState() != connectivity.TransientFailure
	})
}

// hostVariable names this machine to workers, in place of the address from which it reaches the masters.
const hostVariable = "FIRESTEEL_DRIVER_HOST"

// Listen implements [Source].
func (m *Masters) Listen(ctx context.Context) (net.Listener, []string, error) {
	own, err := m.ownHost(ctx)
	if err != nil {
		return nil, nil, err
	}
	host := cmp.Or(os.Getenv(hostVariable), own)
	bind := ""
	if net.ParseIP(own).IsLoopback() && net.ParseIP(host).IsLoopback() {
		bind = own // the whole cluster is on this machine
	}
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(bind, "0"))
	if err != nil {
		return nil, nil, fmt.Errorf("open the driver's port: %w", err)
	}
	_, port, err := net.SplitHostPort(ln.Addr().String())
	if err != nil {
		ln.Close()
		return nil, nil, err
	}
	return ln, []string{net.JoinHostPort(host, port)}, nil
}

// ownHost returns the address from which this machine reaches the masters. Nothing is sent for that.
func (m *Masters) ownHost(ctx context.Context) (string, error) {
	var errs []error
	for _, address := range m.list() {
		conn, err := new(net.Dialer).DialContext(ctx, "udp", address)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		defer conn.Close()
		host, _, err := net.SplitHostPort(conn.LocalAddr().String())
		return host, err
	}
	return "", fmt.Errorf("%w: %w", ErrUnavailable, errors.Join(errs...))
}

// Register implements [Source].
func (m *Masters) Register(ctx context.Context, a Application) (Session, error) {
	r, err := m.registration(a)
	if err != nil {
		return nil, err
	}
	s := newMastersSession(m, r, a.Executable)
	go s.run()
	timeout := time.NewTimer(m.config.Timeout)
	defer timeout.Stop()
	select {
	case <-s.registered:
		return s, nil
	case <-s.ended:
		return nil, s.err
	case <-ctx.Done():
		err = ctx.Err()
	case <-timeout.C:
		err = fmt.Errorf("%w within %s", ErrUnavailable, m.config.Timeout)
	}
	s.cancel()
	<-s.ended
	return nil, fmt.Errorf("%w: %w", err, s.problem)
}

// registration returns the message for an application. Its session is new.
func (m *Masters) registration(a Application) (*clusterpb.RegisterApplication, error) {
	r := &clusterpb.RegisterApplication{
		Session: rand.Text(), Name: a.Name, User: a.User, MaxCores: int32(a.MaxCores), Cores: int32(a.Cores),
		MemoryMb: int32(a.MemoryMiB), Resources: map[string]int32{}, Executors: int32(a.Executors),
		Run: m.config.Run,
		Description: &clusterpb.NativeDescription{Name: a.Name, User: a.User, Driver: a.Addresses,
			CertificateSha256: a.Certificate},
	}
	for name, n := range a.Resources {
		r.Resources[name] = int32(n)
	}
	if x := a.Executable; x != nil {
		digest, size, err := x.Digest()
		if err != nil {
			return nil, err
		}
		r.Description.Executable = &clusterpb.Executable{Sha256: digest, Size: size, Platform: x.Platform}
	}
	return r, nil
}

// problems are what the masters have answered since one of them was connected last.
type problems map[string]error

func (p problems) Error() string {
	var texts []string
	for address, err := range p {
		texts = append(texts, address+": "+err.Error())
	}
	slices.Sort(texts)
	return strings.Join(texts, "; ")
}
