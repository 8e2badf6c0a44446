package master

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/workers/telemetry"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// usageTable returns what workers have measured, or nil while this master does not lead.
func (m *Master) usageTable() *telemetry.Table {
	if d := m.leader.Load(); d != nil {
		return d.usage
	}
	return nil
}

// askUsage asks the leader for what workers have measured.
func (m *Master) askUsage(ctx context.Context) (*clusterpb.GetUsageReply, error) {
	leader := m.node.LeaderID()
	if leader == "" || leader == m.cfg.ID {
		return nil, m.quorum.NotLeader()
	}
	c, err := m.pool.Conn(leader)
	if err != nil {
		return nil, err
	}
	return clusterpb.NewUsageClient(c).GetUsage(ctx, &clusterpb.GetUsageRequest{Here: true})
}

// askHistory asks another master for its samples of the cluster since a time.
func (m *Master) askHistory(ctx context.Context, master string, since time.Time) (*clusterpb.GetHistoryReply, error) {
	c, err := m.pool.Conn(master)
	if err != nil {
		return nil, err
	}
	return clusterpb.NewUsageClient(c).GetHistory(ctx, &clusterpb.GetHistoryRequest{SinceMs: since.UnixMilli()})
}

// sample returns the cluster as it is now; false if this master knows of no leader.
func (m *Master) sample(ctx context.Context, at time.Time) (utilization.Sample, bool) {
	if m.node.LeaderID() == "" || m.quorum.Clock().Err() != nil { // a wrong date would displace the history
		return utilization.Sample{}, false
	}
	state := m.fsm.State()
	sample := utilization.NewSample(state, m.usage.Snapshot(ctx), at)
	sample.Queues = view.Lookup(state).QueueShares()
	return sample, true
}
