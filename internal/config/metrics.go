package config

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/sparkenv"
	"golang.org/x/text/encoding/charmap"
)

const keyMetricsConf = "spark.metrics.conf"

// MetricsServlet is a path on which Spark's metrics system serves the metrics of one instance.
type MetricsServlet struct {
	Instance   string // master, applications or worker
	Path       string // without a trailing slash
	Prometheus bool   // the format; otherwise JSON
}

// MetricsServlets reads the servlets of metrics.properties. Of several with one path, the first counts.
func (m *Master) MetricsServlets() []MetricsServlet {
	servlets, _ := m.metricsSinks()
	return servlets
}

// MetricsServlets reads the servlets of metrics.properties.
func (w *Worker) MetricsServlets() []MetricsServlet {
	servlets, _ := w.metricsSinks()
	return servlets
}

func (m *Master) metricsSinks() ([]MetricsServlet, []Ignored) {
	return m.Conf.metricsSinks("master", "applications")
}

func (w *Worker) metricsSinks() ([]MetricsServlet, []Ignored) { return w.Conf.metricsSinks("worker") }

// metricsSinks returns the servlets of a daemon's instances, and their other sinks and sources.
func (c *Conf) metricsSinks(instances ...string) (servlets []MetricsServlet, ignored []Ignored) {
	if c == nil {
		return nil, nil
	}
	properties, ignored := c.metricsProperties()
	for _, instance := range instances {
		for _, key := range slices.Sorted(maps.Keys(properties)) {
			owner, rest, _ := strings.Cut(key, ".")
			component, isClass := strings.CutSuffix(rest, ".class")
			if !isClass || owner != instance && owner != "*" {
				continue
			}
			path := cmp.Or(properties[instance+"."+component+".path"], properties["*."+component+".path"])
			servlet := MetricsServlet{Instance: instance, Path: strings.TrimRight(path, "/"),
				Prometheus: component == "sink.prometheusServlet"}
			problem := Ignored{Name: owner + "." + component + " in the metrics configuration"}
			switch {
			case !servlet.Prometheus && component != "sink.servlet": // Spark knows the servlets by these names
				problem.Reason = noSinks
			case !strings.HasPrefix(servlet.Path, "/"):
				problem.Reason = "it needs a path such as /metrics/prometheus"
			default:
				servlets = append(servlets, servlet)
			}
			if problem.Reason != "" && !slices.Contains(ignored, problem) {
				ignored = append(ignored, problem)
			}
		}
	}
	return servlets, ignored
}

// metricsProperties returns Spark's defaults, overridden by the file, then by spark.metrics.conf.*
// (MetricsConfig). As in Spark, an unreadable file does not stop the daemon.
func (c *Conf) metricsProperties() (properties map[string]string, ignored []Ignored) {
	properties = map[string]string{
		"*.sink.servlet.class":           "org.apache.spark.metrics.sink.MetricsServlet",
		"*.sink.servlet.path":            "/metrics/json",
		"master.sink.servlet.path":       "/metrics/master/json",
		"applications.sink.servlet.path": "/metrics/applications/json",
	}
	file, given, err := c.Lookup(keyMetricsConf)
	files := []string{file}
	if !given {
		files = c.defaultMetricsFiles()
	}
	for i := 0; i < len(files) && err == nil; i++ {
		var read map[string]string
		read, err = readPropertiesFile(files[i], charmap.ISO8859_1) // as MetricsConfig does
		maps.Copy(properties, read)
	}
	if err != nil {
		ignored = []Ignored{{Name: keyMetricsConf, Reason: err.Error()}}
	}
	for key, value := range c.values {
		if name, ok := strings.CutPrefix(key, keyMetricsConf+"."); ok {
			properties[name] = value
		}
	}
	return properties, ignored
}

// defaultMetricsFiles returns the metrics.properties of Spark's conf directory and of Firesteel's, if they exist.
func (c *Conf) defaultMetricsFiles() (files []string) {
	for _, dir := range []string{confDirOf(c.env), c.env.Get(sparkenv.OwnDirVariable)} {
		file := filepath.Join(dir, "metrics.properties")
		if _, err := os.Stat(file); dir != "" && err == nil {
			files = append(files, file)
		}
	}
	return files
}
