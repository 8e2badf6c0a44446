package master

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/usage"
	"github.com/firesteel/firesteel/web"
)

// view is this master as its pages show it.
type view struct{ m *Master }

var _ web.Master = view{}

func (v view) State() *fsm.State                     { return v.m.fsm.State() }
func (v view) ReadBarrier(ctx context.Context) error { return v.m.quorum.ReadBarrier(ctx) }
func (v view) Leading() bool                         { return v.m.Leading() }
func (v view) URL() string                           { return v.m.URL() }
func (v view) Cluster() web.Cluster                  { return v.m.answered(v.m.quorum.Cluster()) }
func (v view) Scheduling() scheduler.Settings        { return v.m.scheduling }

func (v view) Usage(ctx context.Context) *usage.Snapshot { return v.m.usage.Snapshot(ctx) }

func (v view) DriverReach(ctx context.Context, a *fsm.App) *web.DriverReach {
	return v.m.drivers.Reach(ctx, a)
}

func (v view) History() usage.History { return v.m.history.Samples() }

// Masters is Cluster without the health of the workers, which takes a pass over all of them.
func (v view) Masters() web.Cluster { return v.m.answered(v.m.quorum.Masters()) }

// answered adds what describes the master that answers.
func (m *Master) answered(c web.Cluster) web.Cluster {
	c.Insecure, c.AnsweredBy, c.RPCOnSparkPort = m.cfg.Insecure, m.cfg.ID, m.rpcOnSparkPort()
	c.SettingsProblem = m.settingsProblem()
	return c
}

func (v view) LastHeartbeat(workerID string) int64 {
	d := v.m.leader.Load()
	if d == nil {
		return 0
	}
	return d.health.LastHeard(workerID).UnixMilli()
}
