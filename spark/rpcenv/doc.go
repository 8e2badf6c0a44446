// Package rpcenv is a Spark RPC environment (org.apache.spark.rpc.netty.NettyRpcEnv) with typed
// messages: endpoints by name, the endpoint verifier, and peers in both directions. Messages to a
// peer are encoded for its own Scala and Spark build, which is recognised by its first message or
// known from an earlier registration.
//
// The receiver of a ref binds it to the connection on which it came. So a peer answers to a ref of
// ours on the same connection, whatever address the ref names. See docs/internals/spark-protocol.md,
// "Endpoint references".
package rpcenv
