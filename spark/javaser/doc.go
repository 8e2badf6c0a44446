// Package javaser reads and writes Java object streams (Java Object Serialization, protocol version
// 2) as trees of values.
//
// Spark's RPC sends every message as one such stream. Decode turns a stream into a tree of Values
// without knowledge of classes, since the stream describes them. Encode is the reverse. A decoded
// tree can be embedded in another message and keeps the class descriptors with which it was read,
// so values of unknown classes (such as the ResourceProfile of an unknown Spark build) are passed
// on unchanged. Details of these streams that are easily missed: docs/internals/spark-protocol.md, "Java
// object streams".
//
// Input may come from any process that can open a TCP connection. Decode never panics, never
// recurses deeper than Limits.MaxDepth, and never allocates more than a small multiple of the
// remaining input or of what Limits allow.
//
// This package does not interpret the trees (packages scala and messages) and has no class tables
// (package releases). Dynamic proxies, TC_EXCEPTION and stream protocol version 1 are refused with
// ErrUnsupported.
package javaser
