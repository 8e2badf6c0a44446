package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
)

// amountReadings are the gauges of an amount of resources, by queue.
type amountReadings struct{ cores, memory, gpus reading }

// amounts adds three gauges. help follows the name of the resource.
func (s *readings) amounts(name, help string) amountReadings {
	return amountReadings{
		s.gauge(name+"_cores", "Cores "+help, "queue"),
		s.gauge(name+"_memory_bytes", "Memory in bytes "+help, "queue"),
		s.gauge(name+"_gpus", "GPUs "+help, "queue"),
	}
}

func (r amountReadings) set(out chan<- prometheus.Metric, a fsm.Amount, queue string) {
	r.cores.set(out, float64(a.Cores), queue)
	r.memory.set(out, float64(a.MemoryMB)*mib, queue)
	r.gpus.set(out, float64(a.GPUs), queue)
}

func (r amountReadings) setLimit(out chan<- prometheus.Metric, l view.QueueLimit, queue string) {
	set := func(gauge reading, n *int64, unit float64) {
		if n != nil {
			gauge.set(out, float64(*n)*unit, queue)
		}
	}
	set(r.cores, l.Cores, 1)
	set(r.memory, l.MemoryMB, mib)
	set(r.gpus, l.GPUs, 1)
}

// newQueueReadings returns the metrics of queues, which the leader exports. Users are not a label, because
// their number is unbounded.
func newQueueReadings(r *registry, d MasterDeps) *readings {
	s := &readings{registry: r}
	var (
		enabled = s.gauge("queues_enabled", "1 if queues are enabled.")
		share   = s.gauge("queue_share_ratio",
			"Fraction of the cluster that a queue holds, of its dominant resource.", "queue")
		entitlement = s.gauge("queue_entitlement_ratio",
			"Share that is fair for a queue, given the configuration and the current demand.", "queue")
		apps = s.gauge("queue_apps",
			"Applications and cluster-mode drivers in a queue, by state (running, waiting).", "queue", "state")
		allocated = s.amounts("queue_allocated", "allocated to the executors and drivers of a queue.")
		pending   = s.amounts("queue_pending",
			"requested by the pending drivers and missing executors of a queue, without held work.")
		unbounded = s.gauge("queue_demand_unbounded",
			"1 if an application without a core limit would use more than the queue's pending demand.", "queue")
		limit = s.amounts("queue_max", "that a queue may hold; absent without a limit.")
	)
	s.read = func(out chan<- prometheus.Metric) {
		if !d.Leading() {
			return
		}
		list := view.QueueListOf(view.Lookup(d.State()).ListQueues())
		enabled.set(out, flag(list.Enabled))
		for _, q := range list.Queues {
			share.set(out, q.Share, q.Name)
			entitlement.set(out, q.Entitlement, q.Name)
			apps.set(out, float64(q.Running), q.Name, "running")
			apps.set(out, float64(q.Waiting), q.Name, "waiting")
			allocated.set(out, q.Allocated, q.Name)
			pending.set(out, q.Pending, q.Name)
			unbounded.set(out, flag(q.Unbounded), q.Name)
			limit.setLimit(out, q.Max, q.Name)
		}
	}
	return s
}
