// Package sparkrpc is the endpoint "Master" of Spark's RPC, to which drivers, submission clients
// and Spark's own workers speak (docs/internals/spark-protocol.md).
//
// Every master serves it. Each message is decoded and becomes one command, which goes to the
// leader's log. Answers that are messages of their own are sent by the leader when the command has
// taken effect: by package apps to drivers, by package workers to workers. Requests about drivers
// of cluster mode are handed to package submission.
package sparkrpc
