// Package serverrelay is the hop from a master to an on-demand server. Servers listen on loopback, behind a
// relay in their worker: they have no TLS, and the Python processes of a Connect server dial localhost.
//
// On a cluster with certificates, both ends authenticate with those of their machines. The relay then proves that
// it has the server's token, so that no other worker can stand in for it. After that, bytes are copied unchanged.
package serverrelay

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/authority"
)

const (
	handshakeTimeout = 10 * time.Second
	// maxHandshakes bounds the connections that have not authenticated yet.
	maxHandshakes = 64
	acceptPause   = 100 * time.Millisecond
)

// Relay forwards the connections of masters to one server.
type Relay struct {
	Log         *slog.Logger
	Credentials *authority.Credentials // of the worker; nil for plain connections
	Token       string                 // of the server
	Server      string                 // host:port
}

// Serve accepts connections until ctx ends. It then closes the listener and all connections.
func (r Relay) Serve(ctx context.Context, ln net.Listener) {
	if r.Credentials != nil {
		ln = r.Credentials.Listen(ln, nil)
	}
	context.AfterFunc(ctx, func() { ln.Close() })
	var conns sync.WaitGroup
	defer conns.Wait()
	handshakes := make(chan struct{}, maxHandshakes)
	for {
		handshakes <- struct{}{}
		conn, err := ln.Accept()
		if err != nil { // such as too many open files
			<-handshakes
			if errors.Is(err, net.ErrClosed) || !delay.For(ctx, acceptPause) {
				return
			}
			continue
		}
		conns.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			server, err := r.admit(ctx, conn)
			<-handshakes
			if err != nil {
				r.Log.Debug("connection to server rejected", "from", conn.RemoteAddr().String(), "error", err)
				return
			}
			Join(conn, server)
		})
	}
}

// admit authenticates a master and returns a connection to the server.
func (r Relay) admit(ctx context.Context, conn net.Conn) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	if r.Credentials != nil {
		if err := r.authenticate(ctx, conn.(*authority.Conn)); err != nil {
			return nil, err
		}
	}
	return new(net.Dialer).DialContext(ctx, "tcp", r.Server)
}

func (r Relay) authenticate(ctx context.Context, conn *authority.Conn) error {
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	if err := authority.AdmitMaster(conn); err != nil {
		return err
	}
	sum, err := proof(conn, r.Token)
	if err == nil {
		_, err = conn.Write(sum)
	}
	return err
}

// proof returns what only a holder of the token can compute for this connection.
func proof(conn *authority.Conn, token string) ([]byte, error) {
	state := conn.ConnectionState()
	binding, err := state.ExportKeyingMaterial("firesteel service relay", nil, sha256.Size)
	mac := hmac.New(sha256.New, []byte(token))
	mac.Write(binding)
	return mac.Sum(nil), err
}

// Join copies in both directions until either ends, and closes both connections.
func Join(a, b net.Conn) {
	var copies sync.WaitGroup
	for _, pair := range [][2]net.Conn{{a, b}, {b, a}} {
		copies.Go(func() {
			_, _ = io.Copy(pair[0], pair[1]) // both peers see the end
			a.Close()
			b.Close()
		})
	}
	copies.Wait()
}

// ErrOtherServer means that the relay at an address is not that of the server with the token.
var ErrOtherServer = errors.New("the relay belongs to another server")

// Dial connects to the server with a token through its relay at addr. Without credentials, addr can
// also be that of the server itself.
func Dial(ctx context.Context, credentials *authority.Credentials, addr, token string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	plain, err := resolve.Dial(ctx, addr)
	if err != nil || credentials == nil {
		return plain, err
	}
	conn, err := credentials.ClientOfWorker(ctx, plain)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	if err = checkProof(conn, token); !stop() {
		err = ctx.Err()
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("authenticate the relay at %s: %w", addr, err)
	}
	return conn, nil
}

func checkProof(conn *authority.Conn, token string) error {
	want, err := proof(conn, token)
	if err != nil {
		return err
	}
	got := make([]byte, len(want))
	if _, err := io.ReadFull(conn, got); err != nil {
		return err
	}
	if !hmac.Equal(got, want) {
		return ErrOtherServer
	}
	return nil
}
