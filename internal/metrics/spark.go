package metrics

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/httpserver"
)

// sparkGauge is one of Spark's metrics, as its metrics system names it.
type sparkGauge struct {
	name  string
	value any // an int, an int64 or a string
}

// sparkMaster returns the metrics of org.apache.spark.deploy.master.MasterSource.
func sparkMaster(s *fsm.State) []sparkGauge {
	views := view.Lookup(s)
	return []sparkGauge{{"master.aliveWorkers", int(views.WorkerTotals().GetAlive())}, {"master.apps", s.AppCount()},
		{"master.waitingApps", int(views.AppTotals().GetWaiting())}, {"master.workers", s.WorkerCount()}}
}

// sparkWorker returns the metrics of org.apache.spark.deploy.worker.WorkerSource.
func sparkWorker(f WorkerFigures) []sparkGauge {
	return []sparkGauge{{"worker.coresFree", f.Cores - f.CoresUsed}, {"worker.coresUsed", f.CoresUsed},
		{"worker.executors", f.Executors}, {"worker.memFree_MB", f.MemoryMB - f.MemoryUsed},
		{"worker.memUsed_MB", f.MemoryUsed}}
}

// sparkApps returns the metrics of org.apache.spark.deploy.master.ApplicationSource for each
// application that is listed. Spark has the time in the names at which the Master first knew of the
// application, which changes with the Master; here it is that of the registration. Attributes
// that Spark does not have, such as the queue, are further gauges.
func sparkApps(s *fsm.State, now time.Time) []sparkGauge {
	var out []sparkGauge
	views := view.Lookup(s)
	for _, record := range views.Apps() {
		a := view.AppOf(views.App(record))
		name := fmt.Sprintf("application.%s.%d.", a.Name, a.Submitted)
		out = append(out, sparkGauge{name + "cores", int(a.Cores)},
			sparkGauge{name + "runtime_ms", a.Duration(now.UnixMilli())}, sparkGauge{name + "status", a.State})
		for _, x := range a.Attributes() {
			if x.Value == true {
				x.Value = 1
			}
			if x.Key != "" {
				out = append(out, sparkGauge{name + x.Key, x.Value})
			}
		}
	}
	return out
}

// sparkPaths serves sources as Spark's MetricsServlet and PrometheusServlet do: below each path,
// json/ and prometheus/. The JVM's own metrics (CodeGenerator, HiveExternalCatalog) are left out, as
// with spark.metrics.staticSources.enabled=false.
func sparkPaths(mux *http.ServeMux, sources map[string]func() []sparkGauge) {
	for path, source := range sources {
		sparkServlet(mux, path+"json", jsonType, source, sparkJSON)
		sparkServlet(mux, path+"prometheus", prometheusType, source, sparkPrometheus)
	}
}

func sparkServlet(mux *http.ServeMux, path, contentType string, source func() []sparkGauge,
	format func([]sparkGauge) []byte) {
	mux.HandleFunc("GET "+path, httpserver.AddSlash)
	mux.HandleFunc("GET "+path+"/", func(w http.ResponseWriter, _ *http.Request) {
		writeServlet(w, contentType, format(source()))
	})
}

// The content types of Spark's servlets.
const (
	jsonType       = "text/json;charset=utf-8"
	prometheusType = "text/plain;charset=utf-8"
)

func writeServlet(w http.ResponseWriter, contentType string, body []byte) {
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Cache-Control", "no-cache, no-store, must-revalidate")
	h.Set("X-Frame-Options", "SAMEORIGIN")
	h.Set("X-XSS-Protection", "1; mode=block")
	h.Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(body) // fails only if the client has disconnected
}

// sparkJSON formats gauges as Dropwizard's MetricsModule does.
func sparkJSON(gauges []sparkGauge) []byte {
	type value struct {
		Value any `json:"value"`
	}
	type none struct{}
	doc := struct {
		Version    string           `json:"version"` // of the format
		Gauges     map[string]value `json:"gauges"`
		Counters   none             `json:"counters"`
		Histograms none             `json:"histograms"`
		Meters     none             `json:"meters"`
		Timers     none             `json:"timers"`
	}{Version: "4.0.0", Gauges: make(map[string]value, len(gauges))}
	for _, g := range gauges {
		doc.Gauges[g.name] = value{g.value}
	}
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	if err := e.Encode(doc); err != nil {
		panic(err) // numbers and strings can always be encoded
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

var notAlphanumeric = regexp.MustCompile(`[^a-zA-Z0-9]`)

// sparkPrometheus formats gauges as org.apache.spark.metrics.sink.PrometheusServlet does: numbers
// alone, each under two names.
func sparkPrometheus(gauges []sparkGauge) []byte {
	slices.SortFunc(gauges, func(a, b sparkGauge) int { return strings.Compare(a.name, b.name) })
	var out bytes.Buffer
	for _, g := range gauges {
		if _, text := g.value.(string); text {
			continue
		}
		name := notAlphanumeric.ReplaceAllString(g.name, "_")
		fmt.Fprintf(&out, "metrics_%s_Number{type=\"gauges\"} %d\n", name, g.value)
		fmt.Fprintf(&out, "metrics_%s_Value{type=\"gauges\"} %d\n", name, g.value)
	}
	return out.Bytes()
}
