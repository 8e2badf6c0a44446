// Package certificates connects the service that issues certificates (internal/join) with the quorum.
// It checks join tokens against the state, keeps the cluster's keys the same on all masters, and renews
// this master's own certificate.
//
// Keys never pass through Raft, so that no snapshot contains them. The leader sends changes to the
// other masters by gRPC, and the highest revision wins. Tokens and revocations are in the state.
package certificates
