// Package workers holds the connections of workers to the leader: sessions of Firesteel workers over gRPC,
// and those of Spark's own workers over Spark's RPC.
//
// A worker registers, lists what it runs and is then used: package dispatch sends it the difference
// between its list and the replicated state. What the worker reports is committed here. Launches
// whose outcome is unknown are committed as lost.
//
// Which workers count as lost is decided by package health. Registrations of Spark's own workers
// come to any master, and are committed by package sparkrpc.
//
// Workers remember facts that a backup of the masters cannot contain. Each reports the highest user
// number that it has run, so that two restores of one backup assign different UIDs
// (user_numbers.go). Each also reports a recent log entry, which reveals that all masters were
// reverted (revert.go).
package workers
