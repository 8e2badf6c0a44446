package virtual

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"sync"
	"time"

	"github.com/firesteel/firesteel/master/quorum/progress"
	"github.com/hashicorp/raft"
)

// random is a random number generator for several goroutines.
type random struct {
	mu  sync.Mutex
	rng *rand.Rand
}

func newRandom(seed int64) *random { return &random{rng: rand.New(rand.NewSource(seed))} }

func (d *random) int63n(n int64) int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.rng.Int63n(n)
}

func (d *random) intn(n int) int                     { return int(d.int63n(int64(n))) }
func (d *random) oneIn(n int) bool                   { return d.intn(n) == 0 }
func (d *random) upTo(t time.Duration) time.Duration { return time.Duration(d.int63n(int64(t) + 1)) }

// network connects the masters. A message over a cut connection waits, since TCP repeats it, until
// its sender times out, and sometimes longer: it may arrive after the timeout.
type network struct {
	random *random

	mu      sync.Mutex
	cut     map[[2]string]bool // from, to
	frozen  map[string]bool
	procs   map[string]*process // running processes, by address
	slowest time.Duration       // the longest delay of a message
	spike   int                 // one in spike messages is lost once and repeated; 0 means none
	changed chan struct{}       // closed and replaced at each change

	blackHoles []string // addresses whose links drop large packets
	rejecting  string   // an address whose firewall rejects new inbound connections
}

const normalLatency = 2 * time.Millisecond

func newNetwork(random *random) *network {
	return &network{
		random: random, cut: map[[2]string]bool{}, frozen: map[string]bool{}, procs: map[string]*process{},
		slowest: normalLatency,
		changed: make(chan struct{}),
	}
}

// change applies a change and wakes all waiting messages.
func (n *network) change(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	close(n.changed)
	n.changed = make(chan struct{})
}

func (n *network) setCut(from, to string, cut bool) {
	n.change(func() { n.cut[[2]string{from, to}] = cut })
}

// heal removes all cuts and delays. It does not thaw processes.
func (n *network) heal() {
	n.change(func() { clear(n.cut); n.slowest, n.spike, n.blackHoles = normalLatency, 0, nil })
}

// thawed waits until a process is not frozen.
func (n *network) thawed(ctx context.Context, addr string) error {
	for {
		n.mu.Lock()
		frozen, changed := n.frozen[addr], n.changed
		n.mu.Unlock()
		if !frozen {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

var (
	errRefused = errors.New("connection refused")
	errReset   = errors.New("connection reset")
	errTimeout = errors.New("i/o timeout")
)

// travel delays a message until it arrives, and returns the process at the address, or errRefused
// if none runs there. A message that was sent arrives even if its sender freezes.
func (n *network) travel(ctx context.Context, from *process, to string) (*process, error) {
	n.mu.Lock()
	delay := n.random.upTo(n.slowest)
	if n.spike > 0 && n.random.oneIn(n.spike) {
		delay += 200 * time.Millisecond // TCP's first retransmission
	}
	n.mu.Unlock()
	if err := rest(ctx, delay); err != nil {
		return nil, err
	}
	for {
		n.mu.Lock()
		blocked, changed, target := n.cut[[2]string{from.addr, to}] || n.frozen[to], n.changed, n.procs[to]
		n.mu.Unlock()
		switch {
		case from.dead():
			return nil, errReset
		case target == nil && !blocked:
			return nil, errRefused
		case !blocked:
			return target, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		// Waiting messages arrive in any order.
		if err := rest(ctx, n.random.upTo(normalLatency)); err != nil {
			return nil, err
		}
	}
}

func rest(ctx context.Context, d time.Duration) error {
	if d <= 0 { // a timer that is due at once sometimes crashes Go 1.26 in a bubble under the race detector
		return context.Cause(ctx)
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// transport is a raftnode.Transport over the network.
type transport struct {
	net      *network
	self     *process
	timeout  time.Duration
	consumer chan raft.RPC

	mu        sync.Mutex
	heartbeat func(raft.RPC)
	closed    chan struct{}
	once      sync.Once
}

func newTransport(net *network, self *process, timeout time.Duration) *transport {
	return &transport{net: net, self: self, timeout: timeout, consumer: make(chan raft.RPC),
		closed: make(chan struct{})}
}

func (t *transport) Consumer() <-chan raft.RPC                               { return t.consumer }
func (t *transport) LocalAddr() raft.ServerAddress                           { return raft.ServerAddress(t.self.addr) }
func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (t *transport) DecodePeer(b []byte) raft.ServerAddress                  { return raft.ServerAddress(b) }
func (t *transport) Close() error {
	t.once.Do(func() {
		close(
			t.closed)
	})
	return nil
}
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) SetHeartbeatHandler(cb func(raft.RPC)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heartbeat = cb
}

func (t *transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse) error {
	t.self.master.ledger.claims(string(args.Addr), args.Term)
	if t.net.swallows(t.self.addr, string(to), args.Entries) {
		time.Sleep(t.timeout) // virtual
		return errTimeout
	}
	sent := *args
	sent.Entries = copies(args.Entries)
	return call(t, to, &sent, resp, t.timeout, nil)
}

func (t *transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse) error {
	sent := *args
	return call(t, to, &sent, resp, t.timeout, nil)
}

func (t *transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse) error {
	sent := *args
	return call(t, to, &sent, resp, t.timeout, nil)
}

func (t *transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest,
	resp *raft.TimeoutNowResponse) error {
	sent := *args
	return call(t, to, &sent, resp, t.timeout, nil)
}

func (t *transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader) error {
	t.self.master.ledger.claims(string(args.Addr), args.Term)
	all, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	sent := *args
	return call(t, to, &sent, resp, 4*t.timeout, all)
}

// call sends a request and waits for the answer. If the process freezes meanwhile, it gets the
// answer when it is thawed.
func call[R any](t *transport, to raft.ServerAddress, command any, resp *R, timeout time.Duration, data []byte) error {
	t.self.awake()
	ctx, cancel := context.WithTimeoutCause(context.Background(), timeout, errTimeout)
	defer cancel()
	defer t.self.awake()
	target, err := t.net.travel(ctx, t.self, string(to))
	if errors.Is(err, errTimeout) && data == nil && t.net.random.oneIn(2) {
		go t.late(string(to), command)
	}
	if err != nil {
		return fmt.Errorf("call %s: %w", to, err)
	}
	if target.suffers(progress.Inbound) {
		<-ctx.Done()
		return fmt.Errorf("call %s: %w", to, errTimeout)
	}
	answers := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, RespChan: answers}
	if data != nil {
		rpc.Reader = &stream{t: t, to: target, data: bytes.NewReader(data)}
	}
	if err := target.trans.take(ctx, rpc); err != nil {
		return fmt.Errorf("call %s: %w", to, err)
	}
	var answer raft.RPCResponse
	select {
	case answer = <-answers:
	case <-target.gone:
		return fmt.Errorf("call %s: %w", to, errReset)
	case <-ctx.Done():
		return fmt.Errorf("call %s: %w", to, context.Cause(ctx))
	}
	if _, err := t.net.travel(ctx, target, t.self.addr); err != nil {
		return fmt.Errorf("answer of %s: %w", to, err)
	}
	if answer.Error != nil {
		return answer.Error
	}
	*resp = *answer.Response.(*R)
	return nil
}

// late delivers a message whose sender has timed out, if the cut ends within 10 s. The answer is
// ignored.
func (t *transport) late(to string, command any) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), 10*time.Second, errTimeout)
	defer cancel()
	target, err := t.net.travel(ctx, t.self, to)
	if err != nil {
		return
	}
	// the answer is ignored
	_ = target.trans.take(ctx, raft.RPC{Command: command, RespChan: make(chan raft.RPCResponse, 1)})
}

// take passes a message to raft. Heartbeats have a handler of their own, as in raft's network
// transport.
func (t *transport) take(ctx context.Context, rpc raft.RPC) error {
	t.mu.Lock()
	heartbeat := t.heartbeat
	t.mu.Unlock()
	if a, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && heartbeat != nil && a.Term != 0 &&
		a.PrevLogEntry == 0 && a.PrevLogTerm == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0 {
		go heartbeat(rpc)
		return nil
	}
	select {
	case t.consumer <- rpc:
		return nil
	case <-t.self.gone:
		return errReset
	case <-t.closed:
		return errReset
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// stream is the data of a snapshot. It fails if the connection is cut.
type stream struct {
	t    *transport
	to   *process
	data *bytes.Reader
}

func (s *stream) Read(p []byte) (int, error) {
	s.t.net.mu.Lock()
	cut := s.t.net.cut[[2]string{s.t.self.addr, s.to.addr}]
	s.t.net.mu.Unlock()
	if cut || s.t.self.dead() {
		return 0, io.ErrUnexpectedEOF
	}
	return s.data.Read(p[:min(len(p), 8<<10)])
}
