package rpc

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
	"google.golang.org/grpc/credentials"
)

const (
	// stepTimeout bounds each round trip of a new connection: TCP, TLS and HTTP/2. A master that is down or
	// hung therefore delays a client by a second, and a distant one is still reached.
	stepTimeout = time.Second
	// connectTimeout bounds all steps and the look-up of the name.
	connectTimeout = resolve.Patient + 4*stepTimeout
)

// patient reports whether a caller of [NewConnTo] has allowed a connection attempt more than connectTimeout,
// with grpc.WithConnectParams. That limit then replaces stepTimeout.
func patient(attempt context.Context) bool {
	deadline, _ := attempt.Deadline()
	return time.Until(deadline) > connectTimeout
}

// inSteps applies stepTimeout to a dial, which may be nil.
func inSteps(dial Dial) Dial {
	if dial == nil {
		dial = resolve.Dial
	}
	return func(ctx context.Context, target string) (net.Conn, error) {
		if patient(ctx) {
			return dial(ctx, target)
		}
		ctx, cancel := resolve.WithStepTimeout(ctx, stepTimeout)
		defer cancel()
		conn, err := dial(ctx, target)
		if err != nil && ctx.Err() != nil {
			err = fmt.Errorf("%w (%w)", context.Cause(ctx), err)
		}
		return conn, err
	}
}

// prefaceTimeout applies stepTimeout to the server's HTTP/2 preface. The dialer cannot wrap the connection,
// because gRPC sets TCP_USER_TIMEOUT only on a bare one.
type prefaceTimeout struct {
	credentials.TransportCredentials
}

// ClientHandshake implements credentials.TransportCredentials.
func (p prefaceTimeout) ClientHandshake(
	ctx context.Context, authority string, conn net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	if !patient(ctx) {
		_ = conn.SetReadDeadline(time.Now().Add(stepTimeout)) // fails only on a closed connection
	}
	return p.TransportCredentials.ClientHandshake(ctx, authority, &prefaceConn{Conn: conn})
}

// Clone implements credentials.TransportCredentials.
func (p prefaceTimeout) Clone() credentials.TransportCredentials { return p }

// prefaceConn clears its read deadline after the first read.
type prefaceConn struct {
	net.Conn
	first sync.Once
}

func (c *prefaceConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.first.Do(func() { _ = c.SetReadDeadline(time.Time{}) }) // fails only on a closed connection
	return n, err
}
