package rpc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// metering limits the memory that the clients of a server can use. grpc-go calls it as the
// "handshake" of each connection; it does not encrypt.
//
// grpc-go bounds the size of a message and the calls on one connection, but not their product, nor
// the number of connections. It has no hook between the length of a message and its bytes, so the
// bytes of each connection are parsed here as well (receiving).
type metering struct {
	credentials.TransportCredentials
	memory   *limits.Memory
	sparkURL string
}

func newMetering(cfg ServerConfig) metering {
	return metering{insecure.NewCredentials(), cfg.Memory, cfg.SparkURL}
}

// ServerHandshake implements credentials.TransportCredentials. The calls of the connection find its
// credentials.AuthInfo by meterOf.
func (m metering) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	begin := make([]byte, len(http2Start))
	if _, err := io.ReadFull(conn, begin); err != nil {
		return nil, nil, fmt.Errorf("read the start of a connection: %w", err)
	}
	if string(begin) != http2Start {
		m.redirect(conn)
		return nil, nil, errNotGRPC
	}
	c := &meteredConn{Conn: conn, begin: begin, share: m.memory.Share(conn.RemoteAddr(), func() { conn.Close() }),
		receiving: newReceiving()}
	return c, c, nil
}

// http2Start is the start of every HTTP/2 connection, and of no request of HTTP/1.
const http2Start = "PRI "

var errNotGRPC = errors.New("the client does not speak gRPC")

// redirect answers a client that speaks HTTP/1 with the right port: workers may look for the
// cluster here, and people with a browser.
func (m metering) redirect(conn net.Conn) {
	text := "This port is for gRPC and Raft: use " + cmp.Or(m.sparkURL, "the port of the spark:// URL") + "\n"
	answerHTTP(conn, "421 Misdirected Request", text)
}

// answerHTTP answers a request whose first bytes have been read, and waits until the client has the
// answer.
func answerHTTP(conn net.Conn, status, text string) {
	_, err := fmt.Fprintf(conn, "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: "+
		"%d\r\nConnection: close\r\n\r\n%s", status, len(text), text)
	if err != nil {
		return
	}
	// Closing a connection with unread bytes resets it, and the client may not see the answer.
	_ = conn.SetReadDeadline(time.Now().Add(time.Second))
	_, _ = io.CopyN(io.Discard, conn, 64<<10)
}

// Clone implements credentials.TransportCredentials.
func (m metering) Clone() credentials.TransportCredentials { return m }

// meteredConn is a connection whose incomplete messages count as memory in use.
type meteredConn struct {
	net.Conn
	begin []byte // was read in the handshake, and is returned by the first Read
	share *limits.Share

	mu        sync.Mutex
	receiving receiving
	taken     int64       // bytes of share that incomplete messages take
	timer     *time.Timer // runs while a message is incomplete
	closed    bool
}

// AuthType implements credentials.AuthInfo.
func (c *meteredConn) AuthType() string { return "insecure" }

func (c *meteredConn) Read(p []byte) (int, error) {
	n, err := copy(p, c.begin), error(nil)
	if c.begin = c.begin[n:]; n == 0 {
		n, err = c.Conn.Read(p)
	}
	if n > 0 {
		if refused := c.received(p[:n]); refused != nil {
			return 0, refused
		}
	}
	return n, err
}

func (c *meteredConn) received(b []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	if err := c.receiving.pass(b, time.Now()); err != nil {
		return err
	}
	more := c.receiving.held - c.taken
	c.taken += more
	if len(c.receiving.calls) > 0 && c.timer == nil {
		c.timer = time.AfterFunc(callTime, c.checkTime)
	}
	if more <= 0 {
		c.share.Give(-more)
		return nil
	}
	return c.share.Take(more)
}

// checkTime closes the connection if a message is not complete in time.
func (c *meteredConn) checkTime() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timer = nil
	if c.closed || len(c.receiving.calls) == 0 {
		return
	}
	if c.receiving.late(time.Now()) != nil {
		c.Conn.Close() // the reader gets an error, and grpc-go closes c
		return
	}
	c.timer = time.AfterFunc(callTime, c.checkTime)
}

func (c *meteredConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.closed = true
		c.share.Give(c.taken)
		if c.timer != nil {
			c.timer.Stop()
		}
	}
	return c.Conn.Close()
}

// meterOf returns the share of the connection that a call came on.
func meterOf(ctx context.Context) *limits.Share {
	if p, ok := peer.FromContext(ctx); ok {
		if c, ok := p.AuthInfo.(*meteredConn); ok {
			return c.share
		}
	}
	return nil
}

// take counts a call and its request as memory in use until release is called.
func take(ctx context.Context, request int) (release func(), err error) {
	share, n := meterOf(ctx), int64(callCost+request)
	if err := share.Take(n); err != nil {
		return nil, status.Errorf(codes.ResourceExhausted, "%s: try again in a moment", err)
	}
	return func() { share.Give(n) }, nil
}

// takeUnary is a server interceptor that counts the memory of calls.
func takeUnary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	m, _ := req.(proto.Message)
	release, err := take(ctx, proto.Size(m))
	if err != nil {
		return nil, err
	}
	defer release()
	return handle(ctx, req)
}

// takeStream is takeUnary for streams.
func takeStream(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	release, err := take(stream.Context(), 0)
	if err != nil {
		return err
	}
	defer release()
	return handle(srv, stream)
}
