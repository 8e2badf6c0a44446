package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/fsm"
)

// leaderMetrics counts what happens in the cluster while this master leads.
type leaderMetrics struct {
	queueSeconds                                   *prometheus.HistogramVec
	launchSeconds                                  prometheus.Observer
	exits, driversEnded                            *prometheus.CounterVec
	appsEnded                                      *endedApps
	launches, relaunches, restarts, workersRemoved prometheus.Counter
}

func newLeaderMetrics(r *registry, state func() *fsm.State) leaderMetrics {
	m := leaderMetrics{
		queueSeconds: r.histogramVec("queue_wait_seconds",
			"Time from submission until the first executor or the driver is placed.", wait, "kind"),
		launchSeconds: r.histogram("executor_launch_seconds",
			"Time from the placement of an executor until its worker reports it as running.", wait),
		launches: r.counter("executor_launches_total", "Executors placed on workers."),
		exits: r.counterVec("executor_exits_total",
			"Terminated executors, by reason: exited, failed (to start), lost (with their worker), or killed "+
				"(also when their application completes).", "reason"),
		appsEnded: newEndedApps(r, state),
		driversEnded: r.counterVec(
			"drivers_ended_total",
			"Completed cluster-mode drivers, by final state.",
			"state",
		),
		relaunches: r.counter("driver_relaunches_total", "Driver restarts after a failed or lost run."),
		restarts: r.counter("driver_restarts_total",
			"Failures after which a supervised driver was restarted in place."),
		workersRemoved: r.counter("workers_removed_total",
			"Workers that were declared dead or shut down."),
	}
	ends := []fsm.ExecutorState{fsm.ExecutorExited, fsm.ExecutorFailed, fsm.ExecutorLost, fsm.ExecutorKilled}
	for _, s := range ends {
		m.exits.WithLabelValues(label(s))
	}
	for _, s := range []fsm.DriverState{fsm.DriverFinished, fsm.DriverFailed, fsm.DriverKilled, fsm.DriverError} {
		m.driversEnded.WithLabelValues(label(s))
	}
	for _, kind := range []string{kindApp, kindDriver} {
		m.queueSeconds.WithLabelValues(kind)
	}
	return m
}

const kindApp, kindDriver = "app", "driver"

// Handle counts an event. The leader calls it with each event of its term.
func (m *Master) Handle(ev fsm.Event) { m.leader.handle(ev) }

func (m *leaderMetrics) handle(ev fsm.Event) {
	switch ev.Kind {
	case fsm.ExecutorPlaced:
		m.launches.Inc()
		if ev.Executor.ID == 0 {
			m.queueSeconds.WithLabelValues(kindApp).Observe(seconds(ev.App.Submitted, ev.Executor.Launched))
		}
	case fsm.ExecutorChanged:
		if ev.Executor.State == fsm.ExecutorRunning {
			m.launchSeconds.Observe(seconds(ev.Executor.Launched, ev.Executor.Changed))
		} else if ev.Executor.State.Finished() {
			m.exits.WithLabelValues(label(ev.Executor.State)).Inc()
		}
	case fsm.ExecutorKillRequested:
		m.exits.WithLabelValues(label(fsm.ExecutorKilled)).Inc()
	case fsm.AppEnded:
		m.appsEnded.add(ev.App)
	case fsm.DriverPlaced:
		if ev.Driver.Attempt > 1 {
			m.relaunches.Inc()
		} else {
			m.queueSeconds.WithLabelValues(kindDriver).Observe(seconds(ev.Driver.Submitted, ev.Driver.Started))
		}
	case fsm.DriverChanged:
		if ev.Driver.State != fsm.DriverRunning && ev.Driver.FenceMS == 0 {
			m.appsEnded.settle(ev.Driver.ID)
		}
		if ev.Driver.State.Ends() {
			m.driversEnded.WithLabelValues(label(ev.Driver.State)).Inc()
		}
	case fsm.DriverRestarted:
		m.restarts.Inc()
	case fsm.WorkerRemoved:
		if !ev.Worker.Leaving() {
			m.workersRemoved.Inc()
		}
	}
}

// seconds returns the time between two times of the state. They may come from two masters, whose
// clocks differ.
func seconds(from, to int64) float64 { return float64(max(to-from, 0)) / 1000 }
