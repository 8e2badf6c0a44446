// Package fault injects random faults into a cluster of real processes under load, and verifies
// what clients saw: scripts/chaos.
//
// A run has these steps:
//
//   - start the reference deployment, with the programs of the last release;
//   - start the traffic: simulated applications, cluster-mode drivers, readers and real Spark jobs
//     (package traffic), a Spark Connect client, and probes that run jobs, upload files and use a pool;
//   - upgrade the cluster;
//   - inject faults one after the other. The seed determines their kinds and times, the state of
//     the cluster whom they hit;
//   - undo them, and wait until the cluster is complete and idle;
//   - verify: histories (package check), equal state on all masters, the same executors on masters
//     and workers, no process left behind, the results of the jobs, the probes' liveness, and the
//     daemons' resource usage.
//
// A driver, a scheduled run or a Spark Connect query may fail or run again only because of an injected
// fault: its process or worker was killed, a worker was silent for about spark.worker.timeout, or the
// fault could have outlasted its lease. The real client-mode jobs must always succeed.
//
// The same seed gives the same faults at the same intervals. How processes interleave is not
// determined, so a failure often recurs with its seed, but not always.
package fault
