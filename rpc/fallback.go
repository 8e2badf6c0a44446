package rpc

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"
)

// fallbackDelay is how long a connection attempt may take before the next address is tried too, as
// RFC 8305 recommends.
const fallbackDelay = 250 * time.Millisecond

// DialFirst connects to the first of one or more addresses that accepts, and returns that address.
// The next address is tried when an attempt fails or is slow. dial may be nil.
func DialFirst(ctx context.Context, dial Dial, addrs ...string) (net.Conn, string, error) {
	if dial == nil {
		dial = func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		}
	}
	type attempt struct {
		conn net.Conn
		addr string
		err  error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	attempts, returned := make(chan attempt), make(chan struct{})
	defer close(returned)
	var failed error
	for started, ended := 0, 0; ended < len(addrs); {
		var slow <-chan time.Time
		if started < len(addrs) {
			addr := addrs[started]
			started, slow = started+1, time.After(fallbackDelay)
			go func() {
				conn, err := dial(ctx, addr)
				select {
				case attempts <- attempt{conn, addr, err}:
				case <-returned:
					if err == nil {
						conn.Close()
					}
				}
			}()
		}
		select {
		case a := <-attempts:
			switch ended++; {
			case a.err == nil:
				return a.conn, a.addr, nil
			case failed == nil:
				failed = a.err
			default:
				failed = fmt.Errorf("%w; %w", failed, a.err)
			}
		case <-slow:
		}
	}
	return nil, "", failed
}

// reachTimeout bounds [ReachableFirst].
const reachTimeout = 2 * time.Second

// ReachableFirst returns the addresses with one that accepts connections in front, so that a caller that
// must try them in turn does not wait for a host that is down or a name that resolves slowly.
func ReachableFirst(ctx context.Context, addrs []string) []string {
	if len(addrs) < 2 {
		return addrs
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	conn, reached, err := DialFirst(ctx, nil, addrs...)
	if err != nil {
		return addrs
	}
	conn.Close()
	i := slices.Index(addrs, reached)
	return slices.Concat(addrs[i:], addrs[:i])
}
