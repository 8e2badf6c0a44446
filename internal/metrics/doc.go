// Package metrics exports figures of masters and workers over HTTP: for Prometheus at /metrics, with
// Spark's own names at the paths of its metrics servlets, and as /healthz and /readyz.
//
// A figure of the whole cluster, such as the number of workers, is exported by the leader alone, so
// that a sum over all masters is right. A figure of one process is exported by that process. No label
// has a value of unbounded number, such as the id of an application; only Spark's own format, which
// has the names of applications in it, is as large as the lists of applications.
//
// The state of the cluster is read when it is asked for. Counters and histograms count from the start
// of the process.
package metrics
