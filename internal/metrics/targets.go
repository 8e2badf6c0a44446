package metrics

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// targetGroup is an element of the answer that Prometheus' http_sd_configs expects.
type targetGroup struct {
	Targets []string          `json:"targets"` // host:port
	Labels  map[string]string `json:"labels,omitempty"`
}

// targets serves GET /metrics/targets: where all masters and workers have their metrics, for
// Prometheus' HTTP service discovery. Dead workers are not among them, nor Spark's own, which have
// other paths.
func (m *Master) targets(w http.ResponseWriter, _ *http.Request) {
	var pages []string
	for _, o := range m.deps.Cluster().Masters {
		pages = append(pages, o.Web)
	}
	for o := range m.deps.State().Workers() {
		if o.State != fsm.WorkerDead && o.Kind == fsm.WorkerFiresteel {
			pages = append(pages, o.WebUIURL)
		}
	}
	groups := groupsOf(pages, m.deps.Credentials != nil)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(groups) // fails only if the client has disconnected
}

// groupsOf returns the targets of web UIs. It states their schemes only if they differ, and never on a secured
// cluster: all its members accept TLS, and a scheme would override the job's and expose its token.
func groupsOf(pages []string, secured bool) (groups []targetGroup) {
	all, byScheme := []string{}, map[string][]string{}
	for _, page := range pages {
		if u, err := url.Parse(page); err == nil && u.Host != "" {
			all, byScheme[u.Scheme] = append(all, u.Host), append(byScheme[u.Scheme], u.Host)
		}
	}
	if secured || len(byScheme) <= 1 {
		return []targetGroup{{Targets: all}}
	}
	for _, scheme := range slices.Sorted(maps.Keys(byScheme)) {
		groups = append(groups, targetGroup{Targets: byScheme[scheme], Labels: map[string]string{"__scheme__": scheme}})
	}
	return groups
}
