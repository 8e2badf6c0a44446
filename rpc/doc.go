// Package rpc has the gRPC server and the client connections of a Firesteel cluster: between
// masters, from Firesteel workers and from operators. The packages that it serves implement the services of
// clusterpb, and callers use its clients. This package knows neither Raft nor Spark.
//
// Every call has a deadline. A call that fails with UNAVAILABLE may have been carried out; callers
// retry with the same bytes, since commands contain a request id that the state machine remembers.
//
// Files in reading order: server.go and pool.go (the two sides), codec.go, errors.go and
// plain_errors.go, origin.go (who asks), metered.go and receiving.go (the memory that clients may
// use), listen.go, loopback.go and share.go (ports).
package rpc
