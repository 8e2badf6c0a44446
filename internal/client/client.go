// Package client sends gRPC requests to the masters of a cluster, and fails over between them. It is
// shared by clusterctl and package task.
//
// A [Client] is a [grpc.ClientConnInterface], so any generated service client works on top of it:
//
//	reply, err := clusterpb.NewAccessClient(c).WhoAmI(ctx, request)
//
// [Do] runs several calls or a finite stream on one master, [Each] queries all masters, and [Watch]
// and [Client.Reconnect] resume a long-lived stream on another master.
package client

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"
)

// Config describes a cluster to [New].
type Config struct {
	// Addresses are the masters' gRPC addresses, as host:port.
	Addresses []string
	// Open connects to a master. If it is nil, connections have neither TLS nor a token.
	Open func(address string) (*grpc.ClientConn, error)
	// Timeout limits one request, including all retries.
	Timeout time.Duration
	// AlsoRetry lists status codes that are retried in addition to the usual transient errors.
	AlsoRetry []codes.Code
	// Advice ends the error message if no master is available and the cause is unknown.
	Advice string
}

// Client sends requests to whichever master can serve them. It is safe for concurrent use.
type Client struct {
	*pool
	timeout    time.Duration
	sequential bool // never send a request to two masters at the same time
	persistent bool // keep retrying even if no master accepts connections
}

// pool is the state that a client shares with the clients derived from it.
type pool struct {
	config Config

	mu        sync.Mutex
	addresses []string                    // in the order in which they are tried
	conns     map[string]*grpc.ClientConn // nil after Close
}

// New returns a client. It connects with the first request.
func New(c Config) *Client {
	if c.Open == nil {
		c.Open = func(address string) (*grpc.ClientConn, error) { return rpc.NewConn(address) }
	}
	return &Client{timeout: c.Timeout,
		pool: &pool{config: c, addresses: slices.Clone(c.Addresses), conns: map[string]*grpc.ClientConn{}}}
}

// Config returns the configuration of c, with its current timeout and addresses.
func (c *Client) Config() Config {
	config := c.config
	config.Addresses, config.Timeout = c.Addresses(), c.timeout
	return config
}

// Within returns a client with the same connections and another timeout.
func (c *Client) Within(timeout time.Duration) *Client {
	derived := *c
	derived.timeout = timeout
	return &derived
}

// Once returns a client that waits for a slow master instead of sending the request to a second master
// too. It is for large transfers, and for changes that must not be applied twice.
func (c *Client) Once() *Client {
	derived := *c
	derived.sequential = true
	return &derived
}

// Persistent returns a client that waits out an outage of all masters instead of failing at once. Its
// timeout is checked only between rounds over the masters, so each attempt needs its own deadline.
func (c *Client) Persistent() *Client {
	derived := c.Once()
	derived.persistent = true
	return derived
}

// Admin returns the Admin service, with failover.
func (c *Client) Admin() clusterpb.AdminClient { return clusterpb.NewAdminClient(c) }

// Quorum returns the Quorum service, with failover.
func (c *Client) Quorum() clusterpb.QuorumClient { return clusterpb.NewQuorumClient(c) }

// Invoke implements [grpc.ClientConnInterface] with [Do]. All attempts carry one idempotency key, so a
// change takes effect once.
func (c *Client) Invoke(ctx context.Context, method string, request, reply any, options ...grpc.CallOption) error {
	ctx = rpc.WithIdempotencyKey(ctx, rand.Text())
	into := reply.(proto.Message)
	kind := into.ProtoReflect().Type()
	var sent atomic.Bool
	got, err := Do(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (proto.Message, error) {
		own := kind.New().Interface() // attempts may overlap
		var master peer.Peer          // gRPC sets it only if it has opened a stream
		err := conn.Invoke(ctx, method, request, own, append(slices.Clip(options), grpc.Peer(&master))...)
		if master.Addr != nil {
			sent.Store(true)
		}
		return own, err
	})
	if err == nil {
		proto.Merge(into, got)
	} else if errors.Is(err, ErrUnavailable) && !sent.Load() {
		return notSentError{err}
	}
	return err
}

// NewStream implements [grpc.ClientConnInterface]. The stream stays on the first master that accepts
// it; use [Do] or [Watch] for a stream that must survive a failover.
func (c *Client) NewStream(
	ctx context.Context, desc *grpc.StreamDesc, method string, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	return Do(ctx, c.Once(), func(_ context.Context, conn *grpc.ClientConn) (grpc.ClientStream, error) {
		return conn.NewStream(ctx, desc, method, options...)
	})
}

// Discover adds the other masters of the cluster. Call it before a long operation, during which the
// configured masters may fail. A failure is left for the next request to report.
func (c *Client) Discover(ctx context.Context) {
	s, _ := c.Admin().Status(ctx, &clusterpb.ClusterStatusRequest{Stale: true})
	for _, m := range s.GetMasters() {
		// The responding master is already known, possibly by another address than it advertises.
		if m.GetMember() && m.GetId() != s.GetAnsweredBy() {
			c.Add(m.GetRpc())
		}
	}
}

// AwaitLeader returns an error unless the cluster has a leader within the timeout.
func (c *Client) AwaitLeader(ctx context.Context) error {
	_, err := Do(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*clusterpb.ClusterStatusReply, error) {
		s, err := clusterpb.NewAdminClient(conn).Status(ctx, &clusterpb.ClusterStatusRequest{})
		if err == nil && s.GetStale() {
			err = ErrNoLeader
		}
		return s, err
	})
	return err
}

// Close closes all connections, including those of derived clients.
func (p *pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.conns {
		conn.Close()
	}
	p.conns = nil
}

// Addresses returns the masters in the order in which they are tried.
func (p *pool) Addresses() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.addresses)
}

// Add appends a master, unless it is already known or the address is empty.
func (p *pool) Add(address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if address != "" && !slices.Contains(p.addresses, address) {
		p.addresses = append(p.addresses, address)
	}
}

// move puts a master at the front of the list, or else at its end.
func (p *pool) move(address string, front bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	others := slices.DeleteFunc(p.addresses, func(a string) bool { return a == address })
	if front {
		p.addresses = slices.Insert(others, 0, address)
	} else {
		p.addresses = append(others, address)
	}
}

// conn returns the connection to a master.
func (p *pool) conn(address string) (conn *grpc.ClientConn, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		return nil, errClosed
	}
	if conn = p.conns[address]; conn == nil {
		if conn, err = p.config.Open(address); err != nil {
			return nil, err
		}
		p.conns[address] = conn
	}
	return conn, nil
}
