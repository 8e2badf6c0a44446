package quorum

import (
	"context"
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// What raftnode asks of other masters, and the answers to that.

// forwarder sends a follower's commands to the leader.
type forwarder struct{ pool *rpc.Pool }

var _ raftnode.Forwarder = forwarder{}

func (f forwarder) Forward(ctx context.Context, leader, _ string, cmd []byte) ([]byte, uint64, error) {
	c, err := f.pool.Quorum(leader)
	if err != nil {
		return nil, 0, retryable(err)
	}
	r, err := c.Propose(ctx, &clusterpb.ProposeRequest{Command: cmd})
	if err != nil {
		return nil, 0, retryable(fmt.Errorf("forward a command to %s: %w", leader, err))
	}
	return r.GetResult(), r.GetIndex(), nil
}

// Propose implements clusterpb.QuorumServer.
func (q Server) Propose(ctx context.Context, r *clusterpb.ProposeRequest) (*clusterpb.ProposeReply, error) {
	// A master of the previous release serves older data. Its command could escape the pins of the conversion.
	if err := q.m.awaitLiveFormat(ctx); err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	// A command that cannot be decoded would stop every master, so it must not reach the log.
	err := q.m.check(r.GetCommand())
	if errors.Is(err, fsm.ErrNotInForce) {
		// The other master may have applied a raise of the format that this one has yet to apply:
		// it tries again.
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	// The other master also repeats a command after raftnode.ErrNoSpace, which is UNAVAILABLE: there
	// may be space again soon.
	result, index, err := q.m.node.ApplyLocal(ctx, r.GetCommand())
	if err != nil {
		return nil, q.m.Status(err)
	}
	return &clusterpb.ProposeReply{Result: result, Index: index}, nil
}

func (m *Member) check(cmd []byte) error {
	defer limits.Turn(len(cmd))()
	return m.fsm.State().Check(cmd)
}

func (f forwarder) ReadIndex(ctx context.Context, leader, _ string) (uint64, error) {
	c, err := f.pool.Quorum(leader)
	if err != nil {
		return 0, retryable(err)
	}
	r, err := c.ReadIndex(ctx, &clusterpb.ReadIndexRequest{})
	if err != nil {
		return 0, retryable(fmt.Errorf("ask %s for its read index: %w", leader, err))
	}
	return r.GetIndex(), nil
}

// ReadIndex implements clusterpb.QuorumServer.
func (q Server) ReadIndex(ctx context.Context, _ *clusterpb.ReadIndexRequest) (*clusterpb.ReadIndexReply, error) {
	index, err := q.m.node.ReadIndex(ctx)
	if err != nil {
		return nil, q.m.Status(err)
	}
	return &clusterpb.ReadIndexReply{Index: index}, nil
}

// retryable marks the errors of a call to another master after which it may be tried again.
func retryable(err error) error {
	if _, ok := rpc.NotLeader(err); ok {
		return fmt.Errorf("%w: %w", raftnode.ErrNotLeader, err)
	}
	switch status.Code(err) {
	case codes.InvalidArgument, codes.PermissionDenied, codes.Unimplemented, codes.ResourceExhausted:
		return err
	}
	return fmt.Errorf("%w: %w", raftnode.ErrUnavailable, err)
}

// promiser asks other masters to accept a first configuration.
type promiser struct{ pool *rpc.Pool }

var _ raftnode.Promiser = promiser{}

func (p promiser) Promise(ctx context.Context, to raftnode.Candidate, proposal raftnode.Proposal) error {
	c, err := p.pool.Quorum(to.ID)
	if err != nil {
		return err
	}
	r := &clusterpb.PromiseRequest{
		Bootstrapper: proposal.Proposer, ClusterId: proposal.ClusterID, Expect: int32(proposal.Expect),
	}
	for _, s := range proposal.Servers {
		r.Servers = append(r.Servers, &clusterpb.Server{Id: s.ID, RaftAddress: s.Addr})
	}
	if _, err := c.Promise(ctx, r); err != nil {
		return fmt.Errorf("ask %s for its promise: %w", to.ID, err)
	}
	return nil
}

// Promise implements clusterpb.QuorumServer.
func (q Server) Promise(_ context.Context, r *clusterpb.PromiseRequest) (*clusterpb.PromiseReply, error) {
	p := raftnode.Proposal{Proposer: r.GetBootstrapper(), ClusterID: r.GetClusterId(), Expect: int(r.GetExpect())}
	for _, s := range r.GetServers() {
		p.Servers = append(p.Servers, raftnode.Server{ID: s.GetId(), Addr: s.GetRaftAddress(), Voter: true})
	}
	if err := q.m.bootstrap.HandlePromise(p); err != nil {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	return &clusterpb.PromiseReply{}, nil
}
