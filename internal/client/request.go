package client

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"
)

const (
	// hedgeAfter is how long a master may take to respond before the request is also sent to the next
	// one. Each step of a connection attempt times out after a second.
	hedgeAfter = 1500 * time.Millisecond
	// eachTimeout limits [Each] once it has a connection. It is longer than a master itself waits
	// for a leader.
	eachTimeout = 3 * time.Second
	// exhaustedPatience limits the retries if all masters are out of a resource: overload passes within
	// that time, a full disk does not.
	exhaustedPatience = 10 * time.Second
	// The pause between two rounds over the masters doubles from firstPause to lastPause.
	firstPause = 20 * time.Millisecond
	lastPause  = 500 * time.Millisecond
)

// Request is one attempt at a request, on the connection to one master.
type Request[R any] func(ctx context.Context, conn *grpc.ClientConn) (R, error)

// Do sends a request to one master after the other until one returns a result or a permanent error. If a
// master is slow, the next one gets the request concurrently, so it must be idempotent; see [Client.Once].
func Do[R any](ctx context.Context, c *Client, request Request[R]) (none R, _ error) {
	bounded, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	attempts := bounded
	if c.persistent {
		attempts = ctx
	}
	began := time.Now()
	unconfirmed := false // if all masters have moved, slow DNS must get the time to report it
	var cause *Failure   // kept across rounds, because the timeout may interrupt the last one
	for backoff := (delay.Backoff{First: firstPause, Max: lastPause}); ; {
		last, failed := round(attempts, c, request)
		if last != nil {
			c.move(last.Address, true)
			return last.value, last.Err
		}
		if err := failed.exhausted(); err != nil && time.Since(began) > exhaustedPatience {
			return none, err
		}
		hopeless := failed.Hopeless()
		if i := slices.IndexFunc(failed, (*Failure).hasCause); i >= 0 {
			cause = failed[i]
		} else if cause != nil && !hopeless {
			failed = append(failed, cause)
		}
		unconfirmed = unconfirmed || hopeless && slices.ContainsFunc(c.Addresses(), resolve.Unconfirmed)
		if hopeless && !unconfirmed && !c.persistent && ctx.Err() == nil {
			return none, c.Unavailable(failed, 0)
		}
		if !backoff.Wait(bounded) {
			if ctx.Err() != nil {
				return none, ctx.Err()
			}
			return none, c.Unavailable(failed, c.timeout)
		}
	}
}

// outcome is the result of one attempt. Its Err is nil after a success.
type outcome[R any] struct {
	Failure
	value R
}

// round tries each master once. It returns the outcome that ends the request, or else all failures.
func round[R any](ctx context.Context, c *Client, request Request[R]) (_ *outcome[R], failed Failures) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	addresses := c.Addresses()
	outcomes := make(chan *outcome[R], len(addresses))
	for started := 0; len(failed) < len(addresses); {
		var hedge <-chan time.Time
		if started < len(addresses) && ctx.Err() == nil {
			go func(address string) { outcomes <- attempt(ctx, c, address, request) }(addresses[started])
			if started++; !c.sequential {
				hedge = time.After(hedgeAfter)
			}
		}
		if started == len(failed) {
			break // ctx has ended
		}
		select {
		case o := <-outcomes:
			if !c.transient(o.Err) {
				return o, nil
			}
			failed = append(failed, &o.Failure)
		case <-hedge:
		}
	}
	return nil, failed
}

// attempt sends a request to one master.
func attempt[R any](ctx context.Context, c *Client, address string, request Request[R]) *outcome[R] {
	o := &outcome[R]{Failure: Failure{Address: address}}
	conn, err := c.conn(address)
	if err != nil {
		o.Err, o.unreachable = err, true
		return o
	}
	o.value, o.Err = request(ctx, conn)
	o.unreachable = status.Code(o.Err) == codes.Unavailable && !ready(ctx, conn) && ctx.Err() == nil
	return o
}

// stateLag is how long the reported state of a connection may lag behind: gRPC uses a new connection
// before it reports it as ready.
const stateLag = 100 * time.Millisecond

func ready(ctx context.Context, conn *grpc.ClientConn) bool {
	ctx, cancel := context.WithTimeout(ctx, stateLag)
	defer cancel()
	for {
		s := conn.GetState()
		if s != connectivity.Connecting || !conn.WaitForStateChange(ctx, s) {
			return s == connectivity.Ready
		}
	}
}

// Reply is the response of one master.
type Reply[R any] struct {
	Address string
	Value   R
}

// Each sends a quick request to all masters concurrently, without retries.
func Each[R any](ctx context.Context, c *Client, request Request[R]) ([]Reply[R], Failures) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	c.awaitConnection(ctx)
	ctx, cancel = context.WithTimeout(ctx, eachTimeout)
	defer cancel()
	return All(ctx, c, request)
}

// awaitConnection connects to all masters, and returns when one is connected or all attempts have failed.
func (c *Client) awaitConnection(ctx context.Context) {
	ctx, connected := context.WithCancel(ctx)
	defer connected()
	All(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (none struct{}, _ error) {
		conn.Connect()
		if conn.WaitForStateChange(ctx, connectivity.Idle) && conn.WaitForStateChange(ctx, connectivity.Connecting) &&
			conn.GetState() == connectivity.Ready {
			connected()
		}
		return none, nil
	})
}

// All is [Each] without a timeout of its own. Results are in the order of [Client.Addresses].
func All[R any](ctx context.Context, c *Client, request Request[R]) (replies []Reply[R], failed Failures) {
	addresses := c.Addresses()
	outcomes := make([]*outcome[R], len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() { outcomes[i] = attempt(ctx, c, address, request) })
	}
	all.Wait()
	for _, o := range outcomes {
		if o.Err != nil {
			failed = append(failed, &o.Failure)
		} else {
			replies = append(replies, Reply[R]{o.Address, o.value})
		}
	}
	return replies, failed
}
