// Package auth authenticates connections of Spark's RPC and encrypts them, as spark.authenticate
// and spark.network.crypto.* ask for, for the side that dials and the side that accepts. The
// protocol is described in docs/internals/spark-authentication.md, whose headings the comments name.
//
// An [Authenticator] holds the cluster's secrets. It finds out by itself which handshake, version
// and cipher a peer uses.
package auth
