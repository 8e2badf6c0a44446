package dial

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

// Driver is the driver of a task application, as executors and workers need it to connect.
type Driver struct {
	// App is the id of the application.
	App string
	// Addresses of the driver, host:port, each to be tried.
	Addresses []string
	// Certificate is the SHA-256 of its certificate.
	Certificate []byte
	// Secret proves that the caller belongs to the application.
	Secret []byte
	// Masters are the way to a driver that cannot be dialed.
	Masters Masters
}

const (
	// MaxMessage is the size of the largest message between drivers and executors.
	MaxMessage = 8 << 20
	// timeout limits one attempt to connect.
	timeout = 5 * time.Second
	// headStart is how long one way to the driver may take before the next one is tried too.
	headStart = 500 * time.Millisecond
)

// Conn is a connection to a driver.
type Conn struct {
	*grpc.ClientConn
	driver  Driver
	masters *rpc.Pool
	direct  atomic.Pointer[string] // the address at which the driver was reached; nil if never
}

// Close ends the connection.
func (c *Conn) Close() error {
	defer c.masters.Close()
	return c.ClientConn.Close()
}

// Connect returns a connection for the service taskpb.Driver. It is made when it is first used, and
// again when it breaks.
func (d Driver) Connect() (c *Conn, err error) {
	c = &Conn{driver: d, masters: rpc.NewPoolTo(d.Masters.Dial())}
	retry := backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.5, Jitter: 0.2, MaxDelay: time.Second}
	c.ClientConn, err = grpc.NewClient("passthrough:///driver",
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return c.dial(ctx) }),
		grpc.WithTransportCredentials(insecure.NewCredentials()), // dial encrypts
		grpc.WithPerRPCCredentials(secret(d.Secret)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: retry, MinConnectTimeout: timeout}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(MaxMessage)),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
	)
	return c, err
}

// Gone reports whether the driver's process has ended, as far as that can be seen from here: the
// address at which it was reached refuses connections.
func (c *Conn) Gone(ctx context.Context) bool {
	address := c.direct.Load()
	if address == nil {
		return false
	}
	conn, err := (&resolve.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", *address)
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// dial tries the driver's addresses, then each master, and takes the first connection that shows the
// certificate: an address may mean something else on this machine.
func (c *Conn) dial(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	addresses := slices.Concat(c.driver.Addresses, c.driver.Masters.Addresses)
	connected, failed := make(chan net.Conn), make(chan error, len(addresses))
	try := func(open func(context.Context, string) (net.Conn, error), address string) {
		conn, err := open(ctx, address)
		if err != nil {
			failed <- err
			return
		}
		select {
		case connected <- conn:
		case <-ctx.Done():
			conn.Close()
			failed <- ctx.Err()
		}
	}
	var problems []string
	for next := 0; len(problems) < len(addresses); next++ {
		if next < len(c.driver.Addresses) {
			go try(c.dialDirectly, addresses[next])
		} else if next < len(addresses) {
			go try(c.dialThrough, addresses[next])
		}
		select {
		case conn := <-connected:
			return conn, nil
		case err := <-failed:
			problems = append(problems, err.Error())
		case <-time.After(headStart):
		}
	}
	return nil, fmt.Errorf("connect to the driver of application %s: %s", c.driver.App, strings.Join(problems, "; "))
}

func (c *Conn) dialDirectly(ctx context.Context, address string) (net.Conn, error) {
	conn, err := resolve.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	if conn, err = c.driver.encrypt(ctx, conn); err == nil {
		c.direct.Store(&address)
	}
	return conn, err
}

func (c *Conn) dialThrough(ctx context.Context, master string) (net.Conn, error) {
	client, err := c.masters.Conn(master)
	if err != nil {
		return nil, err
	}
	conn, err := Tunnel(ctx, clusterpb.NewApplicationsClient(client),
		&clusterpb.TunnelData{AppId: c.driver.App, Secret: c.driver.Secret})
	if err != nil {
		return nil, err
	}
	return c.driver.encrypt(ctx, conn)
}

// encrypt begins TLS and checks the driver's certificate.
func (d Driver) encrypt(ctx context.Context, conn net.Conn) (net.Conn, error) {
	encrypted := tls.Client(conn, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"},
		InsecureSkipVerify: true, // the certificate is self-signed, so it is compared
		VerifyPeerCertificate: func(certificates [][]byte, _ [][]*x509.Certificate) error {
			if len(certificates) > 0 {
				sum := sha256.Sum256(certificates[0])
				if subtle.ConstantTimeCompare(sum[:], d.Certificate) == 1 {
					return nil
				}
			}
			return fmt.Errorf("certificate mismatch: %s is not the driver of this application", conn.RemoteAddr())
		},
	})
	if err := encrypted.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return encrypted, nil
}

// secret is the metadata of each call.
type secret []byte

func (s secret) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"secret-bin": string(s)}, nil
}

// RequireTransportSecurity returns false, since gRPC does not know of the encryption by dial.
func (s secret) RequireTransportSecurity() bool { return false }
