package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/grpc/codes"
)

const (
	// streamWindow is how many bytes of a response the gateway buffers for a slow client.
	streamWindow = 1 << 20
	// exitDelay is how long the state may take to show that a server whose connection broke has exited.
	exitDelay = 2 * time.Second
	// dialTimeout bounds one attempt to connect to a server.
	dialTimeout = 5 * time.Second
)

var errDial = errors.New("connection failed")

// backend has the connections to one server.
type backend struct {
	transport *http.Transport
	// alive ends when the server has exited, with the error for its clients as the cause.
	alive context.Context
}

// backendOf returns the backend of a server. It is dropped when the server exits.
func (g *Gateway) backendOf(server servers.Server) (*backend, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.ctx.Err(); err != nil {
		return nil, err
	}
	if b, ok := g.backends[server.ID]; ok {
		return b, nil
	}
	alive, exited := context.WithCancelCause(g.ctx)
	b := &backend{alive: alive, transport: g.transport(server)}
	g.backends[server.ID] = b
	g.watchers.Go(func() {
		if err := g.deps.Servers.Ended(g.ctx, server); g.ctx.Err() == nil {
			exited(sessionLost(err))
		}
		exited(nil)
		g.mu.Lock()
		delete(g.backends, server.ID)
		g.mu.Unlock()
		b.transport.CloseIdleConnections()
	})
	return b, nil
}

func (g *Gateway) transport(server servers.Server) *http.Transport {
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true) // Dial encrypts the connection on a secured cluster
	return &http.Transport{
		Protocols: &protocols, DisableCompression: true, IdleConnTimeout: time.Minute,
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: streamWindow, MaxReadFrameSize: 64 << 10},
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			conn, err := g.deps.Servers.Dial(ctx, server)
			if err != nil {
				return nil, fmt.Errorf("%w: %w", errDial, err)
			}
			return conn, nil
		},
	}
}

// forward proxies a call to its server.
func (g *Gateway) forward(
	ctx context.Context, out *response, r *http.Request, body io.Reader, req request, server servers.Server,
) error {
	b, err := g.backendOf(server)
	if err != nil {
		return err
	}
	edits, err := g.prepare(ctx, req, server)
	if err != nil {
		return err
	}
	call, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(b.alive, cancel)()
	reply, err := g.send(call, b, r, body, server)
	if err == nil {
		defer reply.Body.Close()
		err = out.copy(reply, edits)
	}
	if _, explained := errors.AsType[explanation](err); err == nil || explained {
		return err
	}
	delay.For(call, exitDelay)
	if b.alive.Err() != nil {
		return context.Cause(b.alive)
	}
	return err // a broken connection to a running server is UNAVAILABLE, and the client reattaches
}

// send sends a call to its server, and returns when the response begins. It repeats only attempts to
// connect, which have read nothing of the body.
func (g *Gateway) send(
	ctx context.Context, b *backend, r *http.Request, body io.Reader, server servers.Server,
) (*http.Response, error) {
	out, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://server"+r.URL.EscapedPath(), nil)
	if err != nil {
		return nil, failure(codes.Unimplemented, "invalid method name")
	}
	out.Header = r.Header.Clone()
	out.Header.Set("Authorization", "Bearer "+server.Token) // the user's token never reaches the server
	out.Header.Del("Grpc-Accept-Encoding")
	length := int64(-1)
	if whole, ok := body.(*bytes.Reader); ok {
		length = whole.Size()
	}
	for deadline := time.Now().Add(g.patience); ; {
		attempt := out.Clone(ctx)
		attempt.Body, attempt.ContentLength = &requestBody{Reader: body, client: r.Body}, length
		reply, err := b.transport.RoundTrip(attempt)
		if !errors.Is(err, errDial) || !delay.For(ctx, retryPause) {
			return reply, err
		}
		if time.Now().After(deadline) {
			g.deps.Log.Warn("Spark Connect server unreachable", "driver", server.ID, "error", err)
			return nil, outage("Spark Connect server %s is unreachable from this master: %v", server.ID, err)
		}
	}
}

// requestBody is the body of a client's request, as the transport reads it.
type requestBody struct {
	io.Reader
	client  io.Closer
	started atomic.Bool
}

func (b *requestBody) Read(p []byte) (int, error) {
	b.started.Store(true)
	return b.Reader.Read(p)
}

// Close interrupts a pending Read. A body that has not been read stays open for the next attempt.
func (b *requestBody) Close() error {
	if !b.started.Load() {
		return nil
	}
	return b.client.Close()
}
