// Package traffic loads a cluster, ours or Spark's own, over the protocols that its clients and
// workers use.
//
// Two kinds of traffic are for measurements, which end after a time: [Churn] has applications that
// come and go, [Submit] and [Status] submit cluster-mode drivers and read their state. [Population]
// stays until it is closed.
//
// The other kinds run while faults are injected, and record what they see for package check:
// [Drivers], [Submissions], [Jobs] with real Spark, and [Readers].
//
// [Worker] is a simulated Spark Worker for all of them. It starts no processes.
package traffic
