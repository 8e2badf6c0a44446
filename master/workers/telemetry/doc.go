// Package telemetry keeps what workers measure. Only memory peaks are replicated ([PeakRecorder]).
//
// The leader holds the last measurement of each worker for its term ([Table]), which comes with the
// worker's heartbeats. A follower asks the leader for all of them, at most once a second and only
// while there are readers ([Reader]), so every master returns the same answer. Every master also
// samples the whole cluster once a minute, and keeps the samples of 7 days in a file ([History]).
package telemetry
