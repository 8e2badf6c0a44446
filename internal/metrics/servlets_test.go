package metrics

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestServletPathsOfMetricsProperties(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const file = `*.sink.prometheusServlet.class=org.apache.spark.metrics.sink.PrometheusServlet
*.sink.prometheusServlet.path=/metrics
*.sink.servlet.path=/stats/
driver.sink.jmx.class=org.apache.spark.metrics.sink.JmxSink
`
	if err := os.WriteFile(filepath.Join(dir, "metrics.properties"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	env := config.Env{"SPARK_CONF_DIR": dir, "SPARK_LOCAL_IP": "127.0.0.1",
		"SPARK_MASTER_OPTS": "-Dspark.metrics.conf.applications.sink.prometheusServlet.path=/apps"}
	m, err := config.LoadMaster(config.MasterFlags{}, env)
	if err != nil {
		t.Fatal(err)
	}
	w, err := config.LoadWorker(config.WorkerFlags{}, env)
	if err != nil {
		t.Fatal(err)
	}
	if ignored := append(m.Ignored(), w.Ignored()...); len(ignored) > 0 {
		t.Errorf("reported as ignored: %v", ignored)
	}
	c := newCluster(t)
	c.do(worker(1, nil), app(1, 2))
	c.deps.Servlets = m.MetricsServlets()
	daemons := map[string]http.Handler{
		"master": c.Handler(http.NotFoundHandler()),
		"worker": NewWorker(WorkerDeps{Servlets: w.MetricsServlets(),
			Figures: func() WorkerFigures { return WorkerFigures{Cores: 3} }}).Handler(http.NotFoundHandler()),
	}
	const workers = `metrics_master_workers_Value{type="gauges"} 1`
	for _, c := range []struct{ daemon, path, want string }{
		{"master", "/metrics/", workers},
		{"master", "/metrics", workers},
		{"master", "/metrics", "\nfiresteel_"},
		{"master", "/metrics/master/prometheus/", workers},
		{"master", "/metrics/targets", "w1:8081"},
		{"master", "/apps/", "metrics_application_nightly_job_"},
		{"master", "/stats/", "404"}, // Spark's default for the master takes precedence over "*"
		{"worker", "/metrics/", `metrics_worker_coresFree_Value{type="gauges"} 3`},
		{"worker", "/stats/", `"worker.coresFree":{"value":3}`},
	} {
		if got := get(t, daemons[c.daemon], c.path).Body.String(); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %.300s", c, got)
		}
	}
	if got := get(t, daemons["master"], "/apps").Header().Get("Location"); !strings.HasSuffix(got, "apps/") {
		t.Errorf("/apps redirects to %q", got)
	}
}
