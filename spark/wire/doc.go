// Package wire implements Spark's Netty transport on a TCP connection: frames
// (org.apache.spark.network.protocol) and the RPC envelopes inside them
// (org.apache.spark.rpc.netty.RequestMessage). Both sides of a connection may ask at any time. See
// docs/internals/spark-protocol.md, "Frames".
//
// It bounds the memory that a peer can occupy (frame size, unanswered asks, messages that are not
// handled yet), and distinguishes HTTP from RPC by the first bytes of a connection, so that both
// can share a port. RequestStream fetches a file from a driver's file server; this package serves
// none. Packages rpcenv and messages interpret the payloads. Package auth authenticates and encrypts
// connections if Config.Auth is set; else peers that ask for it are refused with a readable text.
package wire
