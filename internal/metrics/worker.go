package metrics

import (
	"context"
	"errors"
	"net/http"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/prometheus/client_golang/prometheus"
)

// WorkerFigures is what a worker has and runs at one moment.
type WorkerFigures struct {
	Connected            bool // it has a session with the leader
	Drained              bool
	Cores, CoresUsed     int
	MemoryMB, MemoryUsed int     // MiB, as Spark counts it
	Executors, Drivers   int     // that run
	DiskUsed, DiskTotal  float64 // bytes on the disk of the work directory; 0 if unknown
}

// WorkerDeps is what a Worker reads.
type WorkerDeps struct {
	Figures     func() WorkerFigures
	Credentials *authority.Credentials // nil without authentication
	// Servlets are served in addition to Spark's default paths.
	Servlets []config.MetricsServlet
}

// Worker holds the metrics of a worker.
type Worker struct {
	deps WorkerDeps
	*registry

	ended         *prometheus.CounterVec
	deleted       prometheus.Counter
	killedOrphans prometheus.Counter
}

// NewWorker returns the metrics of a worker.
func NewWorker(d WorkerDeps) *Worker {
	r := newRegistry("worker")
	w := &Worker{deps: d, registry: r,
		ended: r.counterVec("worker_processes_ended_total",
			"Executors and drivers that terminated on this worker, by final state.", "kind", "state"),
		deleted: r.counter("worker_deleted_bytes_total",
			"Disk space freed by work directory cleanup."),
		killedOrphans: r.counter("worker_orphans_killed_total",
			"Orphaned processes of earlier workers in the same work directory that were killed."),
	}
	r.MustRegister(newWorkerReadings(r, d), newCertificateReadings(r, d.Credentials))
	return w
}

func newWorkerReadings(r *registry, d WorkerDeps) *readings {
	s := &readings{registry: r}
	var (
		connected = s.gauge("worker_connected", "1 if this worker is connected to the leader.")
		drained   = s.gauge("worker_drained", "1 if this worker is drained and accepts no new work.")
		cores     = s.gauge("worker_cores", "Cores of this worker, by state (used, free).", "state")
		memory    = s.gauge("worker_memory_bytes", "Memory of this worker in bytes, by state (used, free).", "state")
		running   = s.gauge("worker_processes", "Executors and drivers running on this worker.", "kind")
		diskFree  = s.gauge("worker_disk_free_bytes", "Free space on the work directory's disk.")
		diskSize  = s.gauge("worker_disk_size_bytes", "Size of the work directory's disk.")
	)
	s.read = func(out chan<- prometheus.Metric) {
		f := d.Figures()
		connected.set(out, flag(f.Connected))
		drained.set(out, flag(f.Drained))
		cores.set(out, float64(f.CoresUsed), "used")
		cores.set(out, float64(f.Cores-f.CoresUsed), "free")
		memory.set(out, float64(f.MemoryUsed)*mib, "used")
		memory.set(out, float64(f.MemoryMB-f.MemoryUsed)*mib, "free")
		running.set(out, float64(f.Executors), "executor")
		running.set(out, float64(f.Drivers), kindDriver)
		if f.DiskTotal > 0 {
			diskFree.set(out, f.DiskTotal-f.DiskUsed)
			diskSize.set(out, f.DiskTotal)
		}
	}
	return s
}

// ExecutorEnded counts an executor by its final state.
func (w *Worker) ExecutorEnded(state interface{ String() string }) {
	w.ended.WithLabelValues("executor", label(state)).Inc()
}

// DriverEnded is ExecutorEnded for a driver.
func (w *Worker) DriverEnded(state interface{ String() string }) {
	w.ended.WithLabelValues(kindDriver, label(state)).Inc()
}

// Deleted counts disk space that the cleanup has freed.
func (w *Worker) Deleted(bytes int64) { w.deleted.Add(float64(max(bytes, 0))) }

// KilledOrphans counts processes of earlier workers.
func (w *Worker) KilledOrphans(n int) { w.killedOrphans.Add(float64(max(n, 0))) }

var errNoSession = errors.New("not connected to the leader: the masters are unreachable, have no leader, " +
	"or reject this worker; see the worker's log")

// Handler serves the paths of this package, and all others by next.
func (w *Worker) Handler(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", w.handler())
	source := func() []sparkGauge { return sparkWorker(w.deps.Figures()) }
	sparkPaths(mux, map[string]func() []sparkGauge{"/metrics/": source})
	probes(mux, func(context.Context) error {
		if !w.deps.Figures().Connected {
			return errNoSession
		}
		return nil
	})
	return withServlets(w.deps.Servlets, map[string]func() []sparkGauge{"worker": source}, fallback(mux, next))
}
