// Package certificates connects the service that issues certificates (security/join) with the quorum.
// It checks join tokens against the state, keeps the cluster's keys the same on all masters, and renews
// this master's own certificate.
//
// Keys never pass through Raft: masters exchange them by gRPC. Tokens and revocations are in the state.
package certificates
