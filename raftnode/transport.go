package raftnode

import (
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/hashicorp/raft"
)

// transport is the Transport that raft uses. It sends no heartbeats while the disk is stalled,
// takes part in elections only as far as this node may, and can give raft an RPC of this node's
// own.
type transport struct {
	Transport
	stalled func() bool
	space   *storage.DiskSpace // nil: not watched
	delay   electionDelay
	votes   voting
	rpcs    chan raft.RPC
	stop    chan struct{}
	once    sync.Once
	done    sync.WaitGroup

	node         atomic.Pointer[Node] // nil until raft has started
	followers    followers
	resigned     resignation
	redialWithin time.Duration // see redialing; 0 without a connection pool

	leaders     leaderTrace
	ballots     ballots
	confirmed   confirmations
	changing    chan struct{}                             // capacity 1: a member's address is being changed
	held        atomic.Pointer[chan struct{}]             // closed to release acknowledgements; nil: none held
	addressesOf func(id, recorded string) memberAddresses // nil: only the recorded addresses are used
}

var _ Transport = (*transport)(nil)

// voting decides which requests for votes raft may see and send: see Node.Joining.
type voting interface {
	filterVote(rpc raft.RPC) (raft.RPC, bool)
	campaignError(term uint64) error
}

func newTransport(inner Transport, stalled func() bool, space *storage.DiskSpace, votes voting) *transport {
	t := &transport{Transport: inner, stalled: stalled, space: space, votes: votes, rpcs: make(chan raft.RPC),
		stop: make(chan struct{}), changing: make(chan struct{}, 1), ballots: ballots{split: make(chan uint64, 1)}}
	t.done.Go(t.relay)
	return t
}

// address returns a member's address in the form that the inner transport takes.
func (t *transport) address(id raft.ServerID, recorded raft.ServerAddress) raft.ServerAddress {
	addr := plainAddress(recorded)
	if t.addressesOf == nil {
		return raft.ServerAddress(addr)
	}
	return t.addressesOf(string(id), addr).key()
}

// relay passes what peers send to raft, except for what this node answers itself.
func (t *transport) relay() {
	for {
		select {
		case rpc := <-t.Transport.Consumer():
			t.leaders.observe(rpc.Command)
			t.resigned.observe(rpc.Command)
			t.ballots.received(rpc.Command)
			rpc, open := t.votes.filterVote(rpc)
			if !open || refuseLeadership(t.leadershipRefusal, rpc) {
				continue
			}
			select {
			case t.rpcs <- rpc:
			case <-t.stop:
				return
			}
		case <-t.stop:
			return
		}
	}
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.rpcs }

// SetHeartbeatHandler implements raft.Transport. Heartbeats do not come through Consumer.
func (t *transport) SetHeartbeatHandler(handle func(rpc raft.RPC)) {
	t.Transport.SetHeartbeatHandler(func(rpc raft.RPC) {
		t.leaders.observe(rpc.Command)
		handle(rpc)
	})
}

// Close implements raft.WithClose.
func (t *transport) Close() error {
	t.once.Do(func() { close(t.stop) })
	err := t.Transport.Close()
	t.done.Wait()
	return err
}

// AppendEntriesPipeline implements raft.Transport. Pipelining is off: a pipeline sends heartbeats
// of its own, also while the disk is stalled, and it costs latency under load (hashicorp/raft pull
// request 541).
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// AppendEntries implements raft.Transport; heartbeats are appends too.
func (t *transport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if t.repeatsIdle(id, args, resp) {
		return nil
	}
	for _, part := range splitAppend(args) {
		err := t.appendPersistently(id, target, part, resp)
		if err != nil || !resp.Success {
			return err
		}
	}
	return nil
}

func (t *transport) appendPart(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if t.stalled() {
		return fmt.Errorf("%w: not telling %s that this node leads", ErrStalled, id)
	}
	if t.resigned.covers(args.Term) {
		return errResigned
	}
	sent := t.confirmed.next()
	err := t.redialing(func() error { return t.Transport.AppendEntries(id, t.address(id, target), args, resp) })
	if held := t.held.Load(); held != nil && len(args.Entries) > 0 {
		<-*held // see withoutAcks
	}
	if err == nil && resp.Term == args.Term {
		t.confirmed.answered(id, args.Term, sent)
	}
	return err
}

// campaignError returns why this node does not request votes in a term, or nil.
func (t *transport) campaignError(term uint64) error {
	if t.resigned.abstains() {
		return errResigned
	}
	return t.votes.campaignError(term)
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	if err := t.campaignError(args.Term); err != nil {
		return err
	}
	t.leaders.stands(args.Term)
	t.ballots.sent(args)
	return t.redialing(func() error { return t.Transport.RequestVote(id, t.address(id, target), args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	if err := t.campaignError(args.Term); err != nil {
		return err
	}
	if err := t.delay.deferElection(t.leadershipRefusal); err != nil {
		return err
	}
	return t.redialing(func() error { return t.Transport.RequestPreVote(id, t.address(id, target), args, resp) })
}

// InstallSnapshot implements raft.Transport. Like a heartbeat, it keeps a follower from electing.
func (t *transport) InstallSnapshot(
	id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	if t.stalled() {
		return fmt.Errorf("%w: not sending a snapshot to %s", ErrStalled, id)
	}
	err := t.Transport.InstallSnapshot(id, t.address(id, target), args, resp, data)
	if err != nil {
		t.awaitFollower(id, args.Term)
	}
	return err
}

// withoutAcks holds back acknowledgements of entries while raft takes a change of a member's
// address. raft 1.7.3 replaces the member's record under a lock, but reads its id without one when
// entries are acknowledged (updateLastAppended): a data race, if entries are being replicated to
// that member.
func (t *transport) withoutAcks(change func() raft.Future) raft.Future {
	t.changing <- struct{}{}
	defer func() { <-t.changing }()
	held := make(chan struct{})
	t.held.Store(&held)
	defer close(held)
	defer t.held.Store(nil)
	time.Sleep(time.Millisecond) // raft may be processing one right now
	return change()
}

// TimeoutNow implements raft.Transport.
func (t *transport) TimeoutNow(
	id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	return t.redialing(func() error { return t.Transport.TimeoutNow(id, t.address(id, target), args, resp) })
}

// requestTimeoutNow makes this node a candidate at once. It delivers the message of a planned
// leadership transfer.
func (t *transport) requestTimeoutNow(ctx context.Context) error {
	if err := t.space.Refusal(); err != nil {
		return err
	}
	return t.deliver(ctx, &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}})
}

// deliver passes an RPC to raft as if a peer had sent it, and waits for the answer.
func (t *transport) deliver(ctx context.Context, request any) error {
	answer := make(chan raft.RPCResponse, 1)
	select {
	case t.rpcs <- raft.RPC{Command: request, RespChan: answer}:
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-t.stop:
		return ErrClosed
	}
	select {
	case a := <-answer:
		return a.Error
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-t.stop:
		return ErrClosed
	}
}
