package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// RPCClient acts as one process of Spark's submission client (org.apache.spark.deploy.Client).
// Masters recognise a repeated submission by its address.
type RPCClient struct {
	env   *rpcenv.Env
	table *releases.Table

	mu    sync.Mutex
	peers map[string]*rpcenv.Peer // open connections, by the address of the master
}

// endpointName is what Spark calls the client's endpoint. Masters ask it for its release.
const endpointName = "client"

// NewRPCClient returns a client that speaks as a Spark build does; nil is the newest in
// spark/releases.
func NewRPCClient(table *releases.Table) (*RPCClient, error) {
	return NewSecureRPCClient(table, auth.Settings{})
}

// NewSecureRPCClient is NewRPCClient for a client that authenticates.
func NewSecureRPCClient(table *releases.Table, settings auth.Settings) (*RPCClient, error) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start a submission client: %w", err)
	}
	if tables := releases.Tables(); table == nil {
		table = tables[len(tables)-1]
	}
	c := &RPCClient{table: table, peers: map[string]*rpcenv.Peer{}}
	c.env = rpcenv.New(rpcenv.Config{
		Address:   wire.Address{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port},
		Endpoints: map[string]rpcenv.Endpoint{endpointName: NoEndpoint{}}, ProbeSUID: table.Newest().ProbeSUID,
		Logger: DiscardLog, Auth: auth.New(settings),
	})
	c.env.Serve(ln)
	return c, nil
}

// Close closes its connections.
func (c *RPCClient) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.peers {
		p.Close()
	}
	return c.env.Close()
}

// NoEndpoint is an endpoint that ignores messages and answers no requests.
type NoEndpoint struct{}

// Receive does nothing.
func (NoEndpoint) Receive(*rpcenv.Peer, messages.Message) {}

// ReceiveAndReply returns [ErrNoReply].
func (NoEndpoint) ReceiveAndReply(*rpcenv.Peer, messages.Message) (messages.Message, error) {
	return nil, ErrNoReply
}

// Accepted is the answer of a master that accepted a submission.
type Accepted struct {
	ID     string // of the driver
	Master int    // index in the list that was given
	At     time.Time
}

// Submit sends a driver to all masters, host:port, at once, as Spark's client does, and waits for
// all answers. It returns those of the masters that accepted it, the first one first, and the
// errors of the others. Connections are kept.
func (c *RPCClient) Submit(ctx context.Context, masters []string, d Submission) ([]Accepted, error) {
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	request, err := rpcenv.Encode(&messages.RequestSubmitDriver{Driver: d.description()},
		rpcenv.Dialect{Table: c.table})
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var all sync.WaitGroup
	var accepted []Accepted
	var errs []error
	for i, m := range masters {
		all.Go(func() {
			id, err := c.ask(ctx, m, request)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", m, err))
				return
			}
			accepted = append(accepted, Accepted{ID: id, Master: i, At: time.Now()})
		})
	}
	all.Wait()
	for _, a := range accepted {
		if a.ID != accepted[0].ID {
			errs = append(errs, fmt.Errorf("%w: %s and %s", ErrTwoDrivers, accepted[0].ID, a.ID))
		}
	}
	return accepted, errors.Join(errs...)
}

// ErrTwoDrivers means that masters made two drivers of one submission.
var ErrTwoDrivers = errors.New("two drivers were made of one submission")

func (c *RPCClient) ask(ctx context.Context, master string, request []byte) (id string, err error) {
	p, err := c.connect(ctx, master)
	if err != nil {
		return "", err
	}
	answer, err := p.AskPayload(ctx, "Master", request)
	if err != nil {
		return "", err
	}
	a, ok := answer.(*messages.SubmitDriverResponse)
	if !ok {
		return "", fmt.Errorf("unexpected answer to a submission: %s", answer.ClassName())
	}
	if !a.Success {
		return "", SubmissionResponse{Message: a.Message}.failure("submit")
	}
	return a.DriverID, nil
}

// connect returns the open connection to a master, or a new one. It must not be called twice at a
// time for one master.
func (c *RPCClient) connect(ctx context.Context, master string) (*rpcenv.Peer, error) {
	c.mu.Lock()
	p := c.peers[master]
	c.mu.Unlock()
	if p != nil && !delay.Closed(p.Done()) {
		return p, nil
	}
	p, err := DialMaster(ctx, c.env, c.table, master)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.peers[master] = p
	return p, nil
}

// SubmitRPCWithRetry submits a driver with one client until a master accepts it or all that answer
// refuse it. It returns [ErrTwoDrivers] if the masters disagree about its id.
func SubmitRPCWithRetry(ctx context.Context, masters []string, d Submission) (id string, attempts int, err error) {
	c, err := NewRPCClient(nil)
	if err != nil {
		return "", 0, err
	}
	defer c.Close()
	return c.SubmitWithRetry(ctx, masters, d)
}

// SubmitWithRetry is [SubmitRPCWithRetry] with this client.
func (c *RPCClient) SubmitWithRetry(ctx context.Context, masters []string, d Submission) (id string, attempts int,
	err error) {
	for attempts = 1; ; attempts++ {
		accepted, err := c.Submit(ctx, masters, d)
		switch {
		case errors.Is(err, ErrTwoDrivers):
			return "", attempts, err
		case len(accepted) > 0:
			return accepted[0].ID, attempts, nil
		case errors.Is(err, ErrRefused):
			return "", attempts, err
		case !delay.For(ctx, retryDelay):
			return "", attempts, fmt.Errorf("%w; last: %w", context.Cause(ctx), err)
		}
	}
}
