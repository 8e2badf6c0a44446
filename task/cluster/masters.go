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
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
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
	client *client.Client
}

var _ Source = (*Masters)(nil)

// NewMasters returns the source of a cluster. It connects with the first registration.
func NewMasters(c MastersConfig) *Masters {
	c.Timeout = cmp.Or(c.Timeout, 15*time.Second)
	c.Log = cmp.Or(c.Log, slog.Default())
	failover := client.Config{Addresses: c.Addresses, Open: c.Open, Timeout: c.Timeout}
	if c.Run == nil {
		failover.Advice = "check the masters' address (--address or " + userlogin.AddressVariable + ")"
	} else {
		failover.AlsoRetry = []codes.Code{codes.Unauthenticated} // a master that is behind does not know the run yet
	}
	return &Masters{config: c, client: client.New(failover)}
}

// Close ends all connections, and so the sessions that are still open.
func (m *Masters) Close() { m.client.Close() }

// Learn adds the masters that one of them has named.
func (m *Masters) Learn(all *clusterpb.MasterList) {
	for _, a := range all.GetMasters() {
		m.client.Add(a.GetRpc())
	}
}

// ErrUnavailable means that no master has responded, or that there is no leader.
var ErrUnavailable = client.ErrUnavailable

// Call calls f for one master after the other until one responds, or until patience has passed. The
// request must be idempotent.
func (m *Masters) Call(ctx context.Context, patience time.Duration, f func(*grpc.ClientConn) error) error {
	_, err := client.Do(ctx, m.client.Within(patience).Persistent(),
		func(_ context.Context, conn *grpc.ClientConn) (struct{}, error) { return struct{}{}, f(conn) })
	return err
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
	ctx, cancel := context.WithTimeout(ctx, m.config.Timeout)
	defer cancel()
	conn, _, err := rpc.DialFirst(ctx, func(ctx context.Context, address string) (net.Conn, error) {
		return new(resolve.Dialer).DialContext(ctx, "udp", address)
	}, m.client.Addresses()...)
	if conn == nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, cmp.Or(err, errors.New("no master address given")))
	}
	defer conn.Close()
	host, _, err := net.SplitHostPort(conn.LocalAddr().String())
	return host, err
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
	return nil, s.withFailures(err)
}

// registration returns the message for an application. Its session is new.
func (m *Masters) registration(a Application) (*clusterpb.RegisterApplication, error) {
	r := &clusterpb.RegisterApplication{
		Session: rand.Text(), Name: a.Name, User: a.User, MaxCores: int32(a.MaxCores), Cores: int32(a.Cores),
		MemoryMb: int32(a.MemoryMiB), Resources: map[string]int32{}, Executors: int32(a.Executors),
		Run: m.config.Run, Admission: a.Admission.Proto(),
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
