package master

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/upgrade"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// upgrader returns the quorum's Upgrader. It is called before this master has its other parts.
func (m *Master) upgrader() *upgrade.Upgrader {
	return &upgrade.Upgrader{
		Log: m.log, MasterID: m.cfg.ID, DataDir: m.cfg.DataDir, Settings: &m.cfg.Spark,
		State: func() *fsm.State { return m.fsm.State() },
		Protocol: func(workerID string) (protocol int, connected bool) {
			if d := m.leader.Load(); d != nil {
				return d.workers.Protocol(workerID)
			}
			return 0, false
		},
		LacksReadOnlyMounts: func(workerID string) bool {
			d := m.leader.Load()
			return d != nil && d.workers.LacksReadOnlyMounts(workerID)
		},
		ForeignDirs: func(ctx context.Context, users []string) []*clusterpb.UpgradeItem {
			return m.machines().ForeignDirs(ctx, users)
		},
	}
}
