// Package messages has the messages of Spark's standalone deploy protocol
// (org.apache.spark.deploy.DeployMessages) as Go structs with their encoding: those between
// masters, workers, drivers and submission clients.
//
// Releases differ in the serialVersionUIDs of their classes and in how Scala writes collections,
// but not in the meaning of fields. So decoding needs no dialect, while encoding takes an Env: the
// class table of the peer's build, and an endpoint ref of the peer as a template, since
// RpcEndpointRef differs between builds that are equal otherwise.
//
// Descriptions of applications and drivers keep the tree from which they were decoded. So workers
// receive exactly what the submitter wrote, also if it was stored and is sent by another master.
//
// When each message is sent, and its effect: docs/internals/spark-protocol.md, "Messages".
//
// This package does not handle frames, envelopes and connections (package wire) or class tables
// (package releases), and does not act on messages.
package messages
