package master

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/progress"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/scheduler"
)

// newMetrics returns the metrics of this master. They are read once its ports are served.
func (m *Master) newMetrics() *metrics.Master {
	return metrics.NewMaster(metrics.MasterDeps{
		State: lateReplica{m}.State, Leading: m.Leading, Ready: m.ready, Servlets: m.cfg.Spark.MetricsServlets(),
		Raft:        func() raftnode.Stats { return m.node.Stats() },
		Cluster:     func() view.Cluster { return m.quorum.Masters() },
		Scheduling:  func() scheduler.Settings { return m.scheduling },
		ClockSkew:   func() time.Duration { return m.quorum.Clock().Skew() },
		Progress:    m.progressByCause,
		Credentials: m.cfg.Credentials,
	})
}

// readyTimeout is longer than a usual failover and shorter than the second that Kubernetes gives a
// probe.
const readyTimeout = 900 * time.Millisecond

// ready returns why this master cannot serve requests now, or nil. A follower can: it forwards them
// to the leader.
func (m *Master) ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := m.quorum.Clock().Check(ctx); err != nil {
		return err
	}
	if fault := m.progress.Fault(); fault != nil {
		return fault
	}
	err := m.quorum.ReadBarrier(ctx)
	if err == nil {
		return nil
	}
	if oldData := m.quorum.OldDataProblem(); oldData != nil {
		return oldData
	}
	cluster := m.quorum.Masters()
	if cluster.NoProgress != "" {
		return fmt.Errorf("leader makes no progress: %s", cluster.NoProgress)
	}
	if cluster.Leader != "" {
		return fmt.Errorf("leader %s is not responding: %w", cluster.Leader, err)
	}
	problem := cluster.Problem
	for _, o := range cluster.Masters {
		if o.ID == m.cfg.ID {
			problem = cmp.Or(problem, o.Problem)
		}
	}
	return fmt.Errorf("no leader: %s", cmp.Or(problem,
		"an election is in progress, or a majority of masters is unreachable; see clusterctl status"))
}

// progressByCause implements metrics.MasterDeps.Progress.
func (m *Master) progressByCause() (failing map[string]bool, transfers uint64) {
	fault := m.progress.Fault()
	failing = map[string]bool{}
	for _, cause := range progress.Causes() {
		failing[string(cause)] = fault != nil && fault.Cause == cause
	}
	return failing, m.progress.Transfers()
}
