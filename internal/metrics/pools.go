package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/internal/view"
)

// newPoolReadings returns the metrics of worker pools, which the leader exports.
func newPoolReadings(r *registry, d MasterDeps) *readings {
	s := &readings{registry: r}
	var (
		workers = s.gauge("pool_workers", "Workers of a pool, by state (starting, running, stopping).", "pool", "state")
		limit   = s.gauge("pool_max_workers", "Maximum number of workers of a pool.", "pool")
		failing = s.gauge("pool_failing", "1 if a pool has failed and has not recovered yet.", "pool")
		seconds = s.counter("pool_worker_seconds_total",
			"Total time of a pool's workers, without their time in the provider's queue.", "pool")
	)
	s.read = func(out chan<- prometheus.Metric) {
		if !d.Leading() {
			return
		}
		for _, p := range view.PoolListOf(view.Lookup(d.State()).ListPools()).Pools {
			workers.set(out, float64(p.Starting), p.Name, "starting")
			workers.set(out, float64(p.Running), p.Name, "running")
			workers.set(out, float64(p.Stopping), p.Name, "stopping")
			limit.set(out, float64(p.Max), p.Name)
			failing.set(out, flag(p.State == view.PoolFailing), p.Name)
			seconds.set(out, p.WorkerHours*3600, p.Name)
		}
	}
	return s
}
