// Package cluster runs a Firesteel cluster of real processes on loopback: clusterd masters and
// workers, each with a directory, ports and logs of its own, which can be killed, frozen and
// started again by name.
//
// It observes a cluster as an operator does, by GET /v1/cluster and GET /json/, and returns errors
// instead of failing tests.
package cluster
