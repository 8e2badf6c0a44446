// Package utilization has the types of what is measured in a cluster: what workers and the processes on
// them really use, beside what the replicated state has allocated to them.
//
// What is not known is missing: a nil pointer or false, never 0. Spark's own Workers measure
// nothing, and after a change of the leader the first measurements take a second or two.
//
// The package only holds data and sums it. Package worker/measure measures, package
// master/workers/telemetry keeps what the workers send and hands it to the pages, to GET /v1/usage and to
// gRPC.
package utilization
