package rpc

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
)

// DialFirst connects to the first of one or more addresses that accepts, and returns that address.
// The next address is tried when an attempt fails or is slow. dial may be nil.
func DialFirst(ctx context.Context, dial Dial, addrs ...string) (net.Conn, string, error) {
	if dial == nil {
		dial = resolve.Dial
	}
	conn, reached, errs := resolve.DialFirst(ctx, dial, addrs)
	if len(errs) == 0 {
		return conn, reached, nil
	}
	failed := errs[0]
	for _, err := range errs[1:] {
		failed = fmt.Errorf("%w; %w", failed, err)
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
