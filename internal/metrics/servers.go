package metrics

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
)

// newServerReadings returns the metrics of on-demand servers, which the leader exports.
func newServerReadings(r *registry, d MasterDeps) *readings {
	s := &readings{registry: r}
	servers := s.gauge("servers", "On-demand servers, by kind (connect, history) and state (pending, starting, "+
		"ready, warming, spare, stopping).", "kind", "state")
	s.read = func(out chan<- prometheus.Metric) {
		if !d.Leading() {
			return
		}
		counts := map[fsm.ServerKind]map[string]int{fsm.ConnectServer: {}, fsm.HistoryServer: {}}
		for server := range d.State().Servers() {
			if byState := counts[server.Server.Key.Kind]; byState != nil {
				byState[view.ServerState(server)]++
			}
		}
		for kind, byState := range counts {
			for _, state := range view.LiveServerStates {
				servers.set(out, float64(byState[state]), string(kind), strings.ToLower(state))
			}
		}
	}
	return s
}
