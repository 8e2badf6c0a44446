package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/internal/view"
)

// newScheduleReadings returns the metrics of schedules and webhooks, which the leader exports.
func newScheduleReadings(r *registry, d MasterDeps) *readings {
	s := &readings{registry: r}
	var (
		lastSuccess = s.gauge("schedule_last_success_timestamp_seconds",
			"When a run of a schedule last succeeded; 0 if none has.", "owner", "schedule")
		overdue = s.gauge("schedule_overdue_seconds",
			"Time since the first due time after a schedule's last success; 0 if there is none, or if it is paused.",
			"owner", "schedule")
		failing = s.gauge("schedule_failing",
			"1 if a schedule is FAILING (no success since a failed or missed run) or STOPPED (its owner was removed).",
			"owner", "schedule")
		pending = s.gauge("webhook_pending_messages", "Messages that a webhook has not accepted yet.", "webhook")
	)
	s.read = func(out chan<- prometheus.Metric) {
		if !d.Leading() {
			return
		}
		state := d.State()
		views := view.Lookup(state)
		for sc := range state.Schedules() {
			lastSuccess.set(out, float64(sc.LastSuccess)/1000, sc.Key.Owner, sc.Key.Name)
			overdue.set(out, views.ScheduleOverdue(sc).Seconds(), sc.Key.Owner, sc.Key.Name)
			is := view.ScheduleState(state, sc)
			isFailing := sc.Failing && is != view.SchedulePaused // it may be BLOCKED as well
			failing.set(out, flag(isFailing || is == view.ScheduleStopped), sc.Key.Owner, sc.Key.Name)
		}
		for w := range state.Webhooks() {
			pending.set(out, float64(w.Pending), w.Name)
		}
	}
	return s
}
