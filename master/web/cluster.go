package web

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

// Master is what the pages need of the master that serves them.
type Master interface {
	// State is the replicated state as this master has applied it.
	State() *fsm.State
	// ReadBarrier waits until State holds all that was committed before the call; it fails if there
	// is no leader.
	ReadBarrier(ctx context.Context) error
	// Leading reports whether this master is the leader and schedules.
	Leading() bool
	// URL is its own spark://host:port.
	URL() string
	// LastHeartbeat is when a worker was last heard of, in milliseconds since the epoch; 0 where
	// this master does not know.
	LastHeartbeat(workerID string) int64
	// Cluster is the answer to GET /v1/cluster.
	Cluster() view.Cluster
	// Scheduling are this master's settings for placement.
	Scheduling() scheduler.Settings
	// Usage is what workers and their processes really use: the same on every master, and never nil.
	// It may wait for the leader's answer for half a second.
	Usage(ctx context.Context) *utilization.Snapshot
	// DriverReach says which workers can connect to the driver of a live application, as far as it is
	// known when the context ends.
	DriverReach(ctx context.Context, a *fsm.App) *view.DriverReach
	// History is a sample a minute of the last 7 days, as this master has them.
	History() utilization.History
}

// mastersLister is a Master that can return Cluster without the workers' health, which takes time and
// space for each worker.
type mastersLister interface{ Masters() view.Cluster }

// ClusterHandler serves GET /v1/cluster. With workers=false, which every worker asks after a failover, it
// omits the workers' health.
func ClusterHandler(m Master) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json;charset=utf-8")
		w.Header().Set("Cache-Control", "no-cache, no-store, must-revalidate")
		cluster := m.Cluster
		if l, ok := m.(mastersLister); ok && r.URL.Query().Get("workers") == "false" {
			cluster = l.Masters
		}
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		_ = e.Encode(cluster()) // fails only if the client has disconnected
	})
}
