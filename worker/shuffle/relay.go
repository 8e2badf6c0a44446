package shuffle

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/job/serverrelay"
	"github.com/firesteel/firesteel/spark/auth"
)

// Relay lets programs with different secrets use one shuffle service, which knows only one. It
// authenticates each connection by the secret of the application's owner, and goes on to the service
// with that of the service.
type Relay struct {
	deps   RelayDeps
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
}

// RelayDeps is what a Relay needs.
type RelayDeps struct {
	Listener net.Listener        // where applications expect the shuffle service
	Auth     *auth.Authenticator // of the applications
	// Owner returns the user to whom an application belongs that has run on this worker.
	Owner   func(appID string) (user string, known bool)
	Service string // host:port of the shuffle service
	Secret  string // of the shuffle service
	Log     *slog.Logger
}

// StartRelay begins to accept connections.
func StartRelay(d RelayDeps) *Relay {
	r := &Relay{deps: d}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	ln := d.Auth.Listen(d.Listener)
	r.wg.Go(func() {
		for {
			conn, err := ln.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil { // such as no more files
				select {
				case <-time.After(acceptPause):
					continue
				case <-r.ctx.Done():
					return
				}
			}
			r.wg.Go(func() { r.serve(conn) })
		}
	})
	return r
}

const (
	acceptPause      = 10 * time.Millisecond
	relayDialTimeout = 10 * time.Second
)

// Close closes all connections and waits for their end.
func (r *Relay) Close() {
	r.cancel()
	_ = r.deps.Listener.Close()
	r.wg.Wait()
}

func (r *Relay) serve(conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(r.ctx, func() { conn.Close() })()
	client, by, err := r.deps.Auth.Accept(conn)
	if err == nil {
		err = r.check(by)
	}
	if err != nil {
		r.deps.Log.Warn("connection to the shuffle service refused", "from", conn.RemoteAddr().String(), "error", err)
		return
	}
	service, err := r.dial(by.Name)
	if err != nil {
		r.deps.Log.Warn("shuffle service not reached", "error", err)
		return
	}
	defer context.AfterFunc(r.ctx, func() { service.Close() })()
	serverrelay.Join(client, service)
}

// check refuses a user who asks for the shuffle files of another one's application. The name that a
// client gives is the application's id.
func (r *Relay) check(by auth.Credential) error {
	owner, known := r.deps.Owner(by.Name)
	if !known || owner != by.User {
		return fmt.Errorf("user %q has no application %q here", by.User, by.Name)
	}
	return nil
}

func (r *Relay) dial(app string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(r.ctx, relayDialTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", r.deps.Service)
	if err != nil {
		return nil, err
	}
	safe, err := auth.Login(ctx, conn, auth.Digest, r.deps.Secret, app)
	if err != nil {
		conn.Close()
	}
	return safe, err
}
