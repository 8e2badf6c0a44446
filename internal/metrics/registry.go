package metrics

import (
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/logoutput"
)

// prefix of all names, but those of the Go runtime and the process.
const prefix = "firesteel_"

// Info describes a metric.
type Info struct {
	Name   string
	Type   string // counter, gauge or histogram
	Labels []string
	Help   string
}

// List returns the metrics of masters and of workers, without those of the Go runtime and the
// process (go_*, process_*), in the order in which they were made.
func List() (master, worker []Info) {
	return NewMaster(MasterDeps{}).infos, NewWorker(WorkerDeps{}).infos
}

// registry holds the metrics of one master or worker.
type registry struct {
	*prometheus.Registry
	infos []Info
}

func newRegistry(role string) *registry {
	r := &registry{Registry: prometheus.NewRegistry()}
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	labels := []string{"version", "role"}
	info := prometheus.NewGaugeVec(prometheus.GaugeOpts(r.name("build_info", "gauge",
		"Always 1. The labels are the Firesteel version and the role (master or worker).", labels)), labels)
	info.WithLabelValues(version.String(), role).Set(1)
	r.MustRegister(info)
	r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts(r.name("panics_total", "counter",
		"Panics that this process has recovered from. Each is a defect; the log has its stack trace.", nil)),
		func() float64 { return float64(goroutines.Panics()) }))
	r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts(r.name("log_dropped_lines_total", "counter",
		"Log lines that were dropped because stderr was blocked, closed or full.", nil)),
		func() float64 { return float64(logoutput.Stderr.Dropped()) }))
	return r
}

// name notes a metric and returns its options.
func (r *registry) name(name, kind, help string, labels []string) prometheus.Opts {
	r.infos = append(r.infos, Info{Name: prefix + name, Type: kind, Labels: labels, Help: help})
	return prometheus.Opts{Name: prefix + name, Help: help}
}

func (r *registry) counter(name, help string) prometheus.Counter {
	return r.counterVec(name, help).WithLabelValues()
}

func (r *registry) counterVec(name, help string, labels ...string) *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts(r.name(name, "counter", help, labels)), labels)
	r.MustRegister(c)
	return c
}

func (r *registry) histogram(name, help string, buckets []float64) prometheus.Observer {
	return r.histogramVec(name, help, buckets).WithLabelValues()
}

func (r *registry) histogramVec(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	o := r.name(name, "histogram", help, labels)
	h := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: o.Name, Help: o.Help, Buckets: buckets}, labels)
	r.MustRegister(h)
	return h
}

// maxScrapes bounds the scrapes that are answered at the same time; further ones get status 503.
const maxScrapes = 5

func (r *registry) handler() http.Handler {
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes})
}

// reading is a metric whose value is read when Prometheus asks.
type reading struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

// readings collects several readings in one pass.
type readings struct {
	registry *registry
	all      []reading
	read     func(out chan<- prometheus.Metric)
}

func (s *readings) gauge(name, help string, labels ...string) reading {
	return s.add(prometheus.GaugeValue, s.registry.name(name, "gauge", help, labels), labels)
}

func (s *readings) counter(name, help string, labels ...string) reading {
	return s.add(prometheus.CounterValue, s.registry.name(name, "counter", help, labels), labels)
}

func (s *readings) add(kind prometheus.ValueType, o prometheus.Opts, labels []string) reading {
	r := reading{prometheus.NewDesc(o.Name, o.Help, labels, nil), kind}
	s.all = append(s.all, r)
	return r
}

// set sends a value, with the values of the labels in their order.
func (r reading) set(out chan<- prometheus.Metric, value float64, labels ...string) {
	for i, l := range labels {
		labels[i] = strings.ToValidUTF8(l, "\uFFFD") // the library panics over other text
	}
	out <- prometheus.MustNewConstMetric(r.desc, r.kind, value, labels...)
}

// Describe implements prometheus.Collector.
func (s *readings) Describe(out chan<- *prometheus.Desc) {
	for _, r := range s.all {
		out <- r.desc
	}
}

// Collect implements prometheus.Collector.
func (s *readings) Collect(out chan<- prometheus.Metric) { s.read(out) }

func flag(on bool) float64 {
	if on {
		return 1
	}
	return 0
}

// label returns the name of a state as the value of a label.
func label(state interface{ String() string }) string { return strings.ToLower(state.String()) }
