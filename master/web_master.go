package master

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/scheduler"
)

// webMaster is this master as its pages show it.
type webMaster struct{ m *Master }

var _ web.Master = webMaster{}

func (v webMaster) State() *fsm.State                     { return v.m.fsm.State() }
func (v webMaster) ReadBarrier(ctx context.Context) error { return v.m.quorum.ReadBarrier(ctx) }
func (v webMaster) Leading() bool                         { return v.m.Leading() }
func (v webMaster) URL() string                           { return v.m.URL() }
func (v webMaster) Cluster() view.Cluster                 { return v.m.answered(v.m.quorum.Cluster()) }
func (v webMaster) Scheduling() scheduler.Settings        { return v.m.scheduling }

func (v webMaster) Usage(ctx context.Context) *utilization.Snapshot { return v.m.usage.Snapshot(ctx) }

func (v webMaster) DriverReach(ctx context.Context, a *fsm.App) *view.DriverReach {
	return v.m.drivers.Reach(ctx, a)
}

func (v webMaster) History() utilization.History { return v.m.history.Samples() }

// Masters is Cluster without the health of the workers, which takes a pass over all of them.
func (v webMaster) Masters() view.Cluster { return v.m.answered(v.m.quorum.Masters()) }

// answered adds what describes the master that answers.
func (m *Master) answered(c view.Cluster) view.Cluster {
	c.Insecure, c.AnsweredBy, c.RPCOnSparkPort = m.cfg.Insecure, m.cfg.ID, m.rpcOnSparkPort()
	c.SettingsProblem = m.settingsProblem()
	return c
}

func (v webMaster) LastHeartbeat(workerID string) int64 {
	d := v.m.leader.Load()
	if d == nil {
		return 0
	}
	return d.health.LastHeard(workerID).UnixMilli()
}
