// Package month does on a cluster of real processes what operators do in an ordinary month, while
// real Spark jobs of several releases run: masters are added, removed, restarted, moved and
// upgraded, workers are drained, stopped and moved, a disk fills up, a snapshot is restored. The
// steps follow the documentation, with clusterctl.
//
// After each step all masters and workers must be alive, the masters must have the same state, the
// workers must run what it says, and every job must make progress. At the end every job must have
// the right result.
package month
