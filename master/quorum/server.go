package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server implements clusterpb.QuorumServer: what masters and operators ask about the masters.
type Server struct {
	clusterpb.UnimplementedQuorumServer
	m *Member
}

var _ clusterpb.QuorumServer = Server{}

// errNoHealth means that the leader has just begun. It checks the masters within its first second.
var errNoHealth = status.Error(codes.Unavailable,
	"the leader was just elected and has not polled the masters yet: try again")

// Membership implements clusterpb.QuorumServer.
func (q Server) Membership(ctx context.Context, r *clusterpb.MembershipRequest) (*clusterpb.MembershipReply, error) {
	index, err := q.m.node.ReadIndex(ctx)
	if err != nil {
		return nil, q.m.Status(err)
	}
	s := q.m.fsm.State()
	return &clusterpb.MembershipReply{ClusterId: s.ClusterID(), Member: q.m.isMember(r.GetId()),
		Removed: s.MasterRemoved(r.GetId()), Index: index}, nil
}

// Position implements clusterpb.QuorumServer.
func (q Server) Position(_ context.Context, r *clusterpb.PositionRequest) (*clusterpb.PositionReply, error) {
	if err := q.m.checkAsked(r.GetId(), r.GetClusterId()); err != nil {
		return nil, err
	}
	seen := map[string]raftnode.Progress{}
	for _, m := range r.GetProgress() {
		seen[m.GetId()] = raftnode.Progress{Term: m.GetTerm(), Index: m.GetIndex()}
	}
	q.m.node.RecordProgress(seen)
	p, err := q.m.node.Position()
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	reply := &clusterpb.PositionReply{LastContactMs: p.LastContact.Milliseconds() - negative(p.LastContact),
		LastTerm: p.LastTerm, LastIndex: p.LastIndex, NoSpace: p.NoSpace, TimeMs: q.m.wallClock().UnixMilli()}
	if c := q.m.checker.Load(); c != nil {
		report := c.Report()
		reply.Problem, reply.Recovered = report.Problem, string(report.Recovered)
	}
	if err := q.m.OldDataProblem(); err != nil { // so that a leader of an earlier release does not show it as healthy
		reply.Problem = err.Error()
	}
	return reply, nil
}

// checkAsked returns an error if a request is meant for another master or cluster. A master that
// does not know its cluster yet answers all.
func (m *Member) checkAsked(id, clusterID string) error {
	if own := m.clusterID(); id != m.cfg.ID || own != "" && clusterID != own {
		return status.Errorf(codes.FailedPrecondition, "this is master %s of cluster %q, not %s of %q", m.cfg.ID, own,
			id, clusterID)
	}
	return nil
}

// negative returns 1 for a negative duration, so that it stays negative when it is rounded to
// milliseconds.
func negative(d time.Duration) int64 {
	if d < 0 {
		return 1
	}
	return 0
}

// askPosition asks another master for the position of its log.
func (m *Member) askPosition(ctx context.Context, s raftnode.Server) (raftnode.Position, error) {
	c, err := m.pool.Quorum(s.ID)
	if err != nil {
		return raftnode.Position{}, err
	}
	request := &clusterpb.PositionRequest{Id: s.ID, ClusterId: m.clusterID()}
	for id, p := range m.node.Progress() {
		request.Progress = append(request.Progress, &clusterpb.MemberProgress{Id: id, Term: p.Term, Index: p.Index})
	}
	r, err := c.Position(ctx, request)
	if status.Code(err) == codes.Unavailable {
		return raftnode.Position{}, fmt.Errorf("unreachable at %s: start this master, check its network, or replace "+
			"it (%w: %w)", s.Addr, raftnode.ErrAway, err)
	}
	if err != nil {
		return raftnode.Position{}, fmt.Errorf("health check failed at %s: check this master's host and log (%w)",
			s.Addr, err)
	}
	return raftnode.Position{LastContact: time.Duration(r.GetLastContactMs()) * time.Millisecond,
		LastTerm: r.GetLastTerm(), LastIndex: r.GetLastIndex(), NoSpace: r.GetNoSpace(),
		Problem: r.GetProblem()}, nil
}

// Progress implements clusterpb.QuorumServer.
func (q Server) Progress(_ context.Context, r *clusterpb.ProgressRequest) (*clusterpb.ProgressReply, error) {
	// The other master may have been stopped before it knew its cluster.
	if err := q.m.checkAsked(r.GetId(), cmp.Or(r.GetClusterId(), q.m.clusterID())); err != nil {
		return nil, err
	}
	q.m.pool.Redial(r.GetMember()) // only a master that has just started sends this request
	p, err := q.m.node.ProgressOf(r.GetMember())
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return &clusterpb.ProgressReply{Term: p.Term, Index: p.Index}, nil
}

// askProgress asks another master for the last position of this one that it has seen.
func (m *Member) askProgress(ctx context.Context, clusterID string, s raftnode.Server) (raftnode.Progress, error) {
	c, err := m.pool.Quorum(s.ID)
	if err != nil {
		return raftnode.Progress{}, err
	}
	r, err := c.Progress(ctx, &clusterpb.ProgressRequest{Id: s.ID, ClusterId: clusterID, Member: m.cfg.ID})
	if err != nil {
		return raftnode.Progress{}, fmt.Errorf("ask %s at %s what it remembers of %s: %w", s.ID, s.Addr, m.cfg.ID, err)
	}
	return raftnode.Progress{Term: r.GetTerm(), Index: r.GetIndex()}, nil
}

// autopilot returns the settings of the autopilot.
func (m *Member) autopilot() raftnode.AutopilotSettings {
	a := m.fsm.State().Autopilot()
	return raftnode.AutopilotSettings{
		Voters: a.Voters, Off: a.Off,
		Stabilization: time.Duration(a.StabilizationMs) * time.Millisecond,
		DeadAfter:     time.Duration(a.DeadAfterMs) * time.Millisecond,
	}
}

// ListMasters implements clusterpb.QuorumServer.
func (q Server) ListMasters(ctx context.Context, r *clusterpb.ListMastersRequest) (*clusterpb.ListMastersReply, error) {
	d := q.m.term.Load()
	if d == nil {
		return atLeader(
			ctx,
			q.m,
			r.GetHere(),
			func(ctx context.Context, c clusterpb.QuorumClient) (*clusterpb.ListMastersReply, error) {
				return c.ListMasters(ctx, &clusterpb.ListMastersRequest{Here: true})
			},
		)
	}
	h, ok := d.autopilot.Health()
	files := d.files.Load()
	if !ok || files == nil {
		return nil, errNoHealth
	}
	out := &clusterpb.ListMastersReply{
		ClusterId: q.m.clusterID(), LeaderId: q.m.cfg.ID, Term: d.term, Outsiders: d.outsiders.all(),
		RefusedWorkers: d.deps.RefusedWorkers(),
		Loss:           q.m.node.RecoveryLoss(),
		Healthy:        h.Healthy, FailureTolerance: int32(h.FailureTolerance), Voters: int32(h.Voters),
	}
	out.CommitMedianUs, out.CommitP99Us = q.m.commits.percentiles()
	out.NoProgress = q.m.noProgress()
	for _, s := range h.Servers {
		if s.ID == q.m.cfg.ID && out.NoProgress != "" {
			out.Healthy, s.Healthy, s.Problem = false, false, out.NoProgress
		}
		out.Masters = append(out.Masters, &clusterpb.MasterMember{
			Id: s.ID, RaftAddress: s.Addr, Voter: s.Voter, Leader: s.Leader, Healthy: s.Healthy,
			SinceMs:       s.Since.UnixMilli(),
			LastContactMs: s.LastContact.Milliseconds() - negative(s.LastContact), LastTerm: s.LastTerm,
			LastIndex: s.LastIndex, Lag: s.Lag,
			Problem: cmp.Or(s.Problem, d.stateCheck.problem(s.ID), q.m.clock.Problem(s.ID)),
		})
	}
	files.addTo(ctx, out)
	return out, nil
}

const actionTransfer = "masters transfer-leadership" // in the audit trail

// TransferLeadership implements clusterpb.QuorumServer.
func (q Server) TransferLeadership(ctx context.Context,
	r *clusterpb.TransferLeadershipRequest) (*clusterpb.TransferLeadershipReply, error) {
	d := q.m.term.Load()
	if d == nil {
		return atLeader(
			ctx,
			q.m,
			r.GetHere(),
			func(ctx context.Context, c clusterpb.QuorumClient) (*clusterpb.TransferLeadershipReply,
				error) {
				return c.TransferLeadership(ctx, &clusterpb.TransferLeadershipRequest{Id: r.GetId(), Here: true})
			},
		)
	}
	servers := q.m.node.Servers()
	next := slices.IndexFunc(servers, func(s raftnode.Server) bool { return s.ID == r.GetId() && s.Voter })
	var err error
	switch {
	case r.GetId() == q.m.cfg.ID:
		return &clusterpb.TransferLeadershipReply{LeaderId: q.m.cfg.ID}, nil
	case r.GetId() == "":
		err = q.m.node.TransferLeadership(ctx)
	case next < 0:
		return nil, status.Errorf(codes.NotFound, "%s is not a voter of the quorum", r.GetId())
	default:
		if d.autopilot.Ask(ctx, servers[next]) != nil { // raft would take no commands until it gave up
			err = status.Errorf(codes.FailedPrecondition, "%s does not respond, so it cannot become the leader; %s "+
				"remains the leader",
				r.GetId(), q.m.cfg.ID)
			q.m.recordAction(ctx, actionTransfer, r.GetId(), err)
			return nil, err
		}
		err = q.m.node.TransferLeadershipTo(ctx, r.GetId())
	}
	if err != nil {
		q.m.recordAction(ctx, actionTransfer, r.GetId(), err)
		return nil, q.m.Status(err)
	}
	defer q.m.recordAction(ctx, actionTransfer, r.GetId(), nil) // with the reply, if that is known by then
	for {
		changed := q.m.node.Watch()
		if id := q.m.node.LeaderID(); id != "" && id != q.m.cfg.ID {
			reply := &clusterpb.TransferLeadershipReply{LeaderId: id}
			replay.Expect(ctx, reply)
			return reply, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, status.FromContextError(ctx.Err()).Err()
		}
	}
}

// GetAutopilot implements clusterpb.QuorumServer.
func (q Server) GetAutopilot(ctx context.Context, _ *clusterpb.GetAutopilotRequest) (*clusterpb.AutopilotReply, error) {
	if _, err := q.m.node.ReadBarrier(ctx); err != nil {
		return nil, q.m.Status(err)
	}
	a := q.m.fsm.State().Autopilot()
	return &clusterpb.AutopilotReply{Settings: &clusterpb.AutopilotSettings{
		Voters: int32(a.Voters), StabilizationMs: a.StabilizationMs, DeadAfterMs: a.DeadAfterMs, Off: a.Off,
	}}, nil
}

// SetAutopilot implements clusterpb.QuorumServer.
func (q Server) SetAutopilot(ctx context.Context, r *clusterpb.SetAutopilotRequest) (*clusterpb.AutopilotReply, error) {
	s := r.GetSettings()
	err := q.m.Propose(ctx, &fsm.SetAutopilot{Autopilot: fsm.Autopilot{
		Voters: int(s.GetVoters()), StabilizationMs: s.GetStabilizationMs(), DeadAfterMs: s.GetDeadAfterMs(),
		Off: s.GetOff(),
	}}, nil)
	var refusal *fsm.Refusal
	if errors.As(err, &refusal) {
		return nil, status.Error(codes.InvalidArgument, refusal.Error())
	}
	if err != nil {
		return nil, q.m.Status(err)
	}
	q.m.log.Info("autopilot set by operator", "settings", s)
	return q.GetAutopilot(ctx, nil)
}

// atLeader forwards a request to the leader, unless it must be answered here.
func atLeader[R any](
	ctx context.Context, m *Member, here bool, call func(context.Context, clusterpb.QuorumClient) (R, error),
) (R, error) {
	var none R
	leader := m.node.LeaderID()
	if here || leader == "" || leader == m.cfg.ID {
		return none, m.NotLeader().GRPCStatus().Err()
	}
	c, err := m.pool.Quorum(leader)
	if err != nil {
		return none, err
	}
	return call(history.WithOrigin(ctx, m.originOf(ctx)), c)
}

// Status returns the gRPC status of an error, by which the caller decides.
func (m *Member) Status(err error) error {
	switch {
	case errors.Is(err, raftnode.ErrNotLeader):
		return m.NotLeader().GRPCStatus().Err()
	case errors.Is(err, context.DeadlineExceeded):
		return status.Error(codes.DeadlineExceeded, err.Error())
	}
	return status.Error(codes.Unavailable, err.Error())
}

// isMember reports whether a master is in the Raft configuration.
func (m *Member) isMember(id string) bool {
	return slices.ContainsFunc(m.node.Servers(), func(s raftnode.Server) bool { return s.ID == id })
}

// Outsiders returns the masters that are not members, as the leader has them.
func (m *Member) Outsiders() []*clusterpb.Outsider { return m.lists.get(m).GetOutsiders() }
