// Package health detects failed workers. It knows neither Raft nor the network: see Deps.
//
// A worker that falls silent, loses its session or is missed by gossip is suspected: nothing new is
// placed on it. Two probes in a row decide. An answer clears the suspicion; if both are refused, the
// worker is marked lost. A Firesteel worker that responds but sends nothing remains a suspect.
//
// A worker that responds to neither probe is unreachable, and keeps its work for spark.worker.timeout.
// Its executors are replaced sooner if other workers confirm the silence and replacing them helps.
//
// A worker whose supervisor answers in place of its agent is restarting: nothing new is placed on it,
// and no failure is counted. It is probed until the next agent opens a session, for at most
// spark.worker.timeout.
//
// If many workers fail at once, the leader itself may be cut off. Removals are then paused while it
// asks the other masters. A worker that fails repeatedly is quarantined when it returns.
package health
