// Package overview fetches and renders the status of a cluster and its masters.
package overview

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// Fetch queries all masters and returns the best response: one from a master that reaches the leader, or
// else the newest. The masters that did not respond, or belong to another cluster, are listed as unreachable.
func Fetch(ctx context.Context, cl *client.Client, stale bool) (*Status, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	replies, failed := client.Each(ctx, cl,
		func(ctx context.Context, conn *grpc.ClientConn) (*clusterpb.ClusterStatusReply, error) {
			reply, err := clusterpb.NewAdminClient(conn).Status(ctx, &clusterpb.ClusterStatusRequest{Stale: stale})
			if reply.GetLeaderId() != "" && !reply.GetStale() {
				time.AfterFunc(statusGrace, cancel) // the others are only checked for a response
			}
			return reply, err
		})
	if len(replies) == 0 {
		return nil, cl.Unavailable(failed, 0)
	}
	best := replies[0].Value
	for _, r := range replies {
		if better(r.Value, best) {
			best = r.Value
		}
	}
	out := statusOf(best)
	for _, f := range failed {
		out.Unreachable = append(out.Unreachable, unreachableJSON{Address: f.Address, Problem: f.Text()})
	}
	for _, r := range replies {
		if id := r.Value.GetClusterId(); id != "" && out.Cluster != "" && id != out.Cluster {
			out.Unreachable = append(out.Unreachable, unreachableJSON{Address: r.Address, OtherCluster: id,
				Problem: "it belongs to another cluster, " + id +
					"; list the masters of only one cluster in --address"})
		}
	}
	return out, nil
}

// statusGrace is how long after the first good answer the others are waited for before they are
// shown as unreachable.
const statusGrace = time.Second

func better(a, b *clusterpb.ClusterStatusReply) bool {
	rank := func(s *clusterpb.ClusterStatusReply) int {
		switch {
		case s.GetLeaderId() != "" && !s.GetStale():
			return 2
		case s.GetLeaderId() != "":
			return 1
		}
		return 0
	}
	if ra, rb := rank(a), rank(b); ra != rb {
		return ra > rb
	}
	if a.GetTerm() != b.GetTerm() {
		return a.GetTerm() > b.GetTerm()
	}
	return a.GetIndex() > b.GetIndex()
}
