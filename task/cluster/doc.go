// Package cluster says where the executors of a task application come from: from child processes
// on this machine ([Local]), or from the workers of a cluster.
//
// A driver registers an [Application] with a [Source], and is told by the [Session] which executors
// it has. The executors dial the driver by themselves; what is said then is in package taskpb.
package cluster
