// Package portshare lets several protocols share one TCP port if the first byte that a client sends
// identifies the protocol: HTTP and Spark's RPC on 7077, gRPC and Raft on 7078. The caller maps
// bytes to protocols. It does not work for protocols in which the server sends first.
package portshare
