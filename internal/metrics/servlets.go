package metrics

import (
	"net/http"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/web/httpserver"
)

// withServlets serves the paths of metrics.properties, and all others by next. sources are by instance.
func withServlets(servlets []config.MetricsServlet, sources map[string]func() []sparkGauge,
	next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path, slash := strings.CutSuffix(r.URL.Path, "/")
		i := slices.IndexFunc(servlets, func(s config.MetricsServlet) bool { return s.Path == path })
		if i < 0 || r.Method != http.MethodGet && r.Method != http.MethodHead {
			next.ServeHTTP(w, r)
			return
		}
		switch servlet, source := servlets[i], sources[servlets[i].Instance]; {
		case slash && servlet.Prometheus:
			writeServlet(w, prometheusType, sparkPrometheus(source()))
		case slash:
			writeServlet(w, jsonType, sparkJSON(source()))
		case path != "/metrics":
			httpserver.AddSlash(w, r)
		case servlet.Prometheus: // scrapers of both Firesteel and Spark use this path
			plain := r.Clone(r.Context())
			plain.Header.Del("Accept")
			plain.Header.Del("Accept-Encoding")
			next.ServeHTTP(w, plain)
			_, _ = w.Write(sparkPrometheus(source())) // fails only if the client has disconnected
		default:
			next.ServeHTTP(w, r)
		}
	})
}
