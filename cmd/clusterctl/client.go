package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/userlogin"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/access"
	"github.com/firesteel/firesteel/security/authority"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
)

const (
	// hedgeAfter is how long a master may take to answer before the next one is asked too. Attempts
	// to connect time out after a second.
	hedgeAfter = 1500 * time.Millisecond
	// roundPause is the time between two rounds over all masters.
	roundPause = 250 * time.Millisecond
)

var (
	errNoMaster = errors.New("no master could answer")
	errNoLeader = errors.New("no master leads")
)

// client sends requests to the masters of a cluster.
type client struct {
	timeout time.Duration

	mu      sync.Mutex
	masters []string // host:port, the one that answered last first
	conns   map[string]*grpc.ClientConn
	open    func(addr string) (*grpc.ClientConn, error)
}

// connect returns a client for a command's flags. It dials with the first request.
func connect(c *cli.Context) (*client, error) {
	return connectWithin(c, usage.GivenIn(c, "timeout").Duration("timeout"))
}

// connectWithin is connect with another timeout than that of the flags.
func connectWithin(c *cli.Context, timeout time.Duration) (*client, error) {
	if timeout <= 0 {
		return nil, usage.Errorf(c, "--timeout %s: give a time above 0, such as 15s", timeout)
	}
	masters, err := userlogin.ParseAddresses(usage.GivenIn(c, "address").String("address"))
	if err != nil {
		return nil, usage.Errorf(c, "--address: %v", err)
	}
	open, masters, err := dialing(c, masters)
	if err != nil {
		return nil, err
	}
	return &client{timeout: timeout, masters: masters, conns: map[string]*grpc.ClientConn{}, open: open}, nil
}

// dialer returns the function that opens connections to masters.
func dialer(c *cli.Context) (rpc.Dial, error) {
	dir := usage.GivenIn(c, "credentials").String("credentials")
	if dir == "" {
		return nil, nil
	}
	credentials, err := authority.Load(dir)
	if err != nil {
		return nil, fmt.Errorf("--credentials: %w", err)
	}
	return credentials.Dial, nil
}

// patientTimeout is for requests that may take long: a large state over a slow network.
const patientTimeout = 10 * time.Minute

// patient raises the client's timeout to patientTimeout, unless the command line has set it.
func (c *client) patient(cc *cli.Context) {
	if from := usage.GivenIn(cc, "timeout"); !from.IsSet("timeout") {
		c.timeout = patientTimeout
	}
}

// findLeader returns an error unless there is a leader within the client's timeout. Call it before
// patient, or the command would wait for a leader as long as for its result.
func (c *client) findLeader(ctx context.Context) error {
	_, err := ask(ctx, c, func(ctx context.Context, m master) (*clusterpb.ClusterStatusReply, error) {
		s, err := m.admin.Status(ctx, &clusterpb.ClusterStatusRequest{})
		if err == nil && s.GetStale() {
			err = errNoLeader
		}
		return s, err
	})
	return err
}

func (c *client) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		conn.Close()
	}
}

func (c *client) list() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.masters)
}

// prefer moves a master to the front of the list.
func (c *client) prefer(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.masters = append([]string{addr}, slices.DeleteFunc(c.masters, func(m string) bool { return m == addr })...)
}

// avoid moves a master to the end of the list.
func (c *client) avoid(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.masters = append(slices.DeleteFunc(c.masters, func(m string) bool { return m == addr }), addr)
}

// learn adds the other masters of the cluster, for requests that take long: those of --address may
// fail meanwhile.
func (c *client) learn(ctx context.Context) {
	s, err := ask(ctx, c, func(ctx context.Context, m master) (*clusterpb.ClusterStatusReply, error) {
		return m.admin.Status(ctx, &clusterpb.ClusterStatusRequest{Stale: true})
	})
	if err != nil {
		return // the next request will report it
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range s.GetMasters() {
		// The master that has answered is reached already, perhaps only by another address than it advertises.
		if m.GetId() == s.GetAnsweredBy() {
			continue
		}
		if m.GetRpc() != "" && m.GetMember() && !slices.Contains(c.masters, m.GetRpc()) {
			c.masters = append(c.masters, m.GetRpc())
		}
	}
}

// master is a connection to one master.
type master struct {
	addr   string
	conn   *grpc.ClientConn
	admin  clusterpb.AdminClient
	quorum clusterpb.QuorumClient
}

func (c *client) master(addr string) (master, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn, ok := c.conns[addr]
	if !ok {
		var err error
		if conn, err = c.open(addr); err != nil {
			return master{}, err
		}
		c.conns[addr] = conn
	}
	return master{addr, conn, clusterpb.NewAdminClient(conn), clusterpb.NewQuorumClient(conn)}, nil
}

// failure is the reason why one master did not answer.
type failure struct {
	addr        string
	err         error
	unreachable bool // there was no connection
}

func (f *failure) Error() string { return f.addr + ": " + f.text() }

func (f *failure) text() string {
	switch codeOf(f.err) {
	case codes.Canceled, codes.DeadlineExceeded: // the time of the request was over, there or here
		return errSilent.Error()
	}
	return oneLine(f.err)
}

func (f *failure) Unwrap() error { return f.err }

// final reports whether an error is an answer that any other master would return too.
func final(err error) bool {
	if _, notLeader := rpc.NotLeader(err); notLeader {
		return false
	}
	switch codeOf(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unimplemented, codes.ResourceExhausted,
		codes.Aborted, codes.Internal, codes.Unknown:
		return false
	}
	return true
}

// ask calls f for one master after the other, and also for the next one if one takes long, until
// one returns a result or a final error. The request must be idempotent.
func ask[R any](ctx context.Context, c *client, f func(context.Context, master) (R, error)) (R, error) {
	return inTurn(ctx, c, hedgeAfter, f)
}

// askOnce is ask for requests that are not idempotent: it waits for a master that takes long.
func askOnce[R any](ctx context.Context, c *client, f func(context.Context, master) (R, error)) (R, error) {
	return inTurn(ctx, c, c.timeout, f)
}

func inTurn[R any](
	ctx context.Context, c *client, hedge time.Duration, f func(context.Context, master) (R, error),
) (R, error) {
	var none R
	bounded, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	var cause *failure // kept across rounds, because the timeout may interrupt the last one
	for {
		result, failed, err := round(bounded, c, hedge, f)
		if err == nil || final(err) {
			return result, err
		}
		if i := slices.IndexFunc(failed, (*failure).hasCause); i >= 0 {
			cause = failed[i]
		} else if cause != nil && slices.ContainsFunc(failed, func(f *failure) bool { return !f.unreachable }) {
			failed = append(failed, cause)
		}
		if ctx.Err() != nil {
			return none, ctx.Err()
		}
		unreachable := !slices.ContainsFunc(failed, func(f *failure) bool { return !f.unreachable })
		if bounded.Err() != nil || unreachable {
			return none, noMaster(failed, bounded.Err() != nil && !unreachable, c.timeout)
		}
		if !delay.For(bounded, roundPause) {
			return none, noMaster(failed, true, c.timeout)
		}
	}
}

// hasCause reports whether a master has responded with the reason why it cannot serve the request now.
func (f *failure) hasCause() bool {
	_, notLeader := rpc.NotLeader(f.err)
	return !f.unreachable && !notLeader && codeOf(f.err) == codes.Unavailable
}

func noMaster(failed []*failure, late bool, timeout time.Duration) error {
	var texts []string
	for _, f := range failed {
		texts = append(texts, f.Error())
	}
	within := ""
	if late {
		within = fmt.Sprintf(" within %s", timeout)
	}
	all, advice := strings.Join(texts, "; "), "check --address, and ask with --stale where there is no leader"
	switch {
	case strings.Contains(all, access.ErrUnchecked.Error()):
		advice = "the masters' logs say why there is no leader"
	case strings.Contains(all, "unknown method"):
		advice = "a master runs an older version that lacks this command"
	}
	return fmt.Errorf("%w%s: %s; %s", errNoMaster, within, all, advice)
}

// round calls f for each master once. err is nil, a final error, or the failure of the last master.
func round[R any](
	ctx context.Context, c *client, hedge time.Duration, f func(context.Context, master) (R, error),
) (result R, failed []*failure, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		result R
		failure
	}
	masters := c.list()
	answers := make(chan answer, len(masters))
	next, waiting := 0, 0
	start := func() {
		addr := masters[next]
		next, waiting = next+1, waiting+1
		go func() {
			result, err := call(ctx, c, addr, f)
			answers <- answer{result, failure{addr, err, errors.Is(err, errUnreachable)}}
		}()
	}
	start()
	for {
		timer := time.NewTimer(hedge)
		select {
		case a := <-answers:
			timer.Stop()
			waiting--
			if a.err == nil || final(a.err) {
				c.prefer(a.addr)
				return a.result, nil, a.err
			}
			failed, err = append(failed, &a.failure), a.err
			if next < len(masters) {
				start()
			} else if waiting == 0 {
				return result, failed, err
			}
		case <-timer.C:
			if next < len(masters) {
				start()
			}
		case <-ctx.Done():
			timer.Stop()
			for _, addr := range masters[:next] {
				if !slices.ContainsFunc(failed, func(f *failure) bool { return f.addr == addr }) {
					failed = append(failed, &failure{addr: addr, err: errSilent})
				}
			}
			return result, failed, cmp.Or(err, ctx.Err())
		}
	}
}

var (
	errUnreachable = errors.New("cannot be reached")
	errSilent      = errors.New("has not answered; it waits where no master leads, see clusterctl status")
)

func call[R any](ctx context.Context, c *client, addr string, f func(context.Context, master) (R, error)) (R, error) {
	m, err := c.master(addr)
	if err != nil {
		var none R
		return none, err
	}
	result, err := f(ctx, m)
	if codeOf(err) == codes.Unavailable && !ready(ctx, m.conn) && ctx.Err() == nil {
		return result, &unreachableError{err}
	}
	return result, err
}

// stateLag is how long the reported state of a connection may lag behind: gRPC uses a new
// connection before it reports it as ready.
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

// unreachableError is returned if a connection could not be established or was lost.
type unreachableError struct{ err error }

func (e *unreachableError) Error() string      { return oneLine(e.err) }
func (e *unreachableError) Unwrap() error      { return e.err }
func (*unreachableError) Is(target error) bool { return target == errUnreachable }
