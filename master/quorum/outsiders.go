package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// outsiders holds the masters that gossip shows and that are not members, each with the reason and
// what to do.
type outsiders struct {
	log *slog.Logger

	mu   sync.Mutex
	list map[outsiderKey]*clusterpb.Outsider
}

// outsiderKey has the address too, since two processes may have the same ID by mistake.
type outsiderKey struct{ id, addr string }

func newOutsiders(log *slog.Logger) *outsiders {
	return &outsiders{log: log, list: map[outsiderKey]*clusterpb.Outsider{}}
}

func keyOf(g membership.Member) outsiderKey { return outsiderKey{g.ID, g.RaftAddr} }

// note records why a master was not added, and logs each reason once.
func (o *outsiders) note(g membership.Member, why error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	before := o.list[keyOf(g)]
	if before == nil || before.GetProblem() != why.Error() {
		o.log.Warn("master not added", "id", g.ID, "address", g.RaftAddr, "error", why)
	}
	o.list[keyOf(g)] = &clusterpb.Outsider{Id: g.ID, RaftAddress: g.RaftAddr, ClusterId: g.ClusterID,
		Problem: why.Error()}
}

// keep removes all but these.
func (o *outsiders) keep(still map[outsiderKey]bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.list, func(k outsiderKey, _ *clusterpb.Outsider) bool { return !still[k] })
}

// all returns them in the order of their ids.
func (o *outsiders) all() []*clusterpb.Outsider {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.SortedFunc(maps.Values(o.list), func(a, b *clusterpb.Outsider) int {
		return cmp.Or(cmp.Compare(a.GetId(), b.GetId()), cmp.Compare(a.GetRaftAddress(), b.GetRaftAddress()))
	})
}

// Invite implements clusterpb.QuorumServer.
func (q Server) Invite(_ context.Context, r *clusterpb.InviteRequest) (*clusterpb.InviteReply, error) {
	if r.GetId() != q.m.cfg.ID {
		return nil, status.Errorf(codes.FailedPrecondition, "this is master %s, not %s", q.m.cfg.ID, r.GetId())
	}
	if r.GetClusterId() == "" {
		return nil, status.Error(codes.InvalidArgument, "the invitation has no cluster ID")
	}
	end, err := q.m.bootstrap.HandleInvitation(r.GetClusterId())
	if errors.Is(err, raftnode.ErrForeignDataDir) || errors.Is(err, raftnode.ErrPromised) {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	q.m.tellGossip(r.GetClusterId())
	return &clusterpb.InviteReply{LastTerm: end.Term, LastIndex: end.Index}, nil
}

// invite asks a master whether it can be a member. It must have the ID that gossip shows, belong to
// this cluster or to none, and have no log that this cluster cannot have given it.
func (d *Term) invite(ctx context.Context, g membership.Member) error {
	const emptied = "to add it to this cluster, stop it, empty its --data-dir, and restart it with --join"
	if d.m.foreign(g) {
		return fmt.Errorf("it belongs to cluster %s, not to %s: %s; otherwise give each cluster its own gossip key",
			g.ClusterID, d.m.clusterID(), emptied)
	}
	// It is no member yet, so it is not found by its id.
	conn, err := rpc.NewConnTo(d.m.cfg.Credentials.Dialer(), g.RaftAddr)
	if err != nil {
		return err
	}
	defer conn.Close()
	r, err := clusterpb.NewQuorumClient(conn).Invite(ctx, &clusterpb.InviteRequest{Id: g.ID,
		ClusterId: d.m.clusterID()})
	if status.Code(err) == codes.FailedPrecondition {
		return fmt.Errorf("it rejected the invitation: %s; %s", err, emptied)
	}
	if err != nil {
		return fmt.Errorf("no response at its gossip-advertised address %s: %w; check its log, and that its "+
			"--rpc-port is reachable from the leader", g.RaftAddr, err)
	}
	if r.GetLastTerm() > d.term {
		return fmt.Errorf("its log ends in term %d, and this cluster is in term %d: its data is newer than the "+
			"quorum's; %s", r.GetLastTerm(), d.term, emptied)
	}
	return nil
}
