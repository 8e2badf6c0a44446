package quorum

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
)

var _ fsm.Replica = (*Member)(nil)

// State implements fsm.Replica.
func (m *Member) State() *fsm.State { return m.fsm.State() }

// Subscribe implements fsm.Replica.
func (m *Member) Subscribe() (*fsm.State, *fsm.Subscription) { return m.fsm.Subscribe() }

// AsLeader returns the replica for the work of a term, whose Propose is ProposeLocal.
func (m *Member) AsLeader() fsm.Replica { return leaderReplica{m} }

type leaderReplica struct{ *Member }

func (r leaderReplica) Propose(ctx context.Context, c fsm.Command, result any) error {
	return r.ProposeLocal(ctx, c, result)
}
