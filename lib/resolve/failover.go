package resolve

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"
)

// The system's resolver waits 5 s for an unresponsive DNS server, and does so again for each search
// domain. So a slow look-up is joined by a second one, which waits briefly and once for each server.

// serverTimeout is how long the second look-up waits for a DNS server.
const serverTimeout = time.Second

func lookUpAddrs(ctx context.Context, network, host string) ([]netip.Addr, error) {
	return withFailover(ctx, func(ctx context.Context, r *net.Resolver) ([]netip.Addr, error) {
		return r.LookupNetIP(ctx, network, host)
	})
}

func lookUpCanonicalName(ctx context.Context, host string) (string, error) {
	return withFailover(ctx, func(ctx context.Context, r *net.Resolver) (string, error) {
		return r.LookupCNAME(ctx, host)
	})
}

// withFailover returns the result of the system's resolver, or an earlier success of the second look-up.
// A failure of the second one means nothing, since a server that it has abandoned may know the name.
func withFailover[T any](ctx context.Context, lookUp func(context.Context, *net.Resolver) (T, error)) (T, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		value T
		err   error
	}
	results := make(chan result, 2)
	go func() {
		value, err := lookUp(ctx, net.DefaultResolver)
		results <- result{value: value, err: err}
	}()
	second := time.AfterFunc(slow, func() {
		servers := &serverDialer{silent: map[string]bool{}}
		if value, err := lookUp(ctx, &net.Resolver{PreferGo: true, Dial: servers.dial}); err == nil {
			results <- result{value: value}
		}
	})
	defer second.Stop()
	r := <-results
	return r.value, r.err
}

// serverDialer connects one look-up to DNS servers.
type serverDialer struct {
	mu     sync.Mutex
	silent map[string]bool // by address
}

var errSilentServer = errors.New("the DNS server does not respond")

// dial returns a connection that breaks after serverTimeout, and fails for a server that has taken so long.
func (d *serverDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	d.mu.Lock()
	silent := d.silent[address]
	d.mu.Unlock()
	if silent {
		return nil, errSilentServer
	}
	conn, err := (&net.Dialer{Timeout: serverTimeout}).DialContext(ctx, network, address)
	if err != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.silent[address] = true
		return nil, err
	}
	time.AfterFunc(serverTimeout, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if conn.Close() == nil { // the resolver closes it when it has a response
			d.silent[address] = true
		}
	})
	return conn, nil
}
