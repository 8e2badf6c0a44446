// Package health detects failed workers. It knows neither Raft nor the network: see Deps.
//
// Only a worker's messages make it healthy. Silence stops placement, and probes find out what kind of
// silence it is. A worker keeps its work for spark.worker.timeout, unless its host reports that it has exited.
// DESIGN.md, "Failure detection", has the table of states.
//
// The rules are pure functions: decide (decide.go) for one worker, and assess (isolation.go) for the
// leader itself. A Monitor collects the observations (monitor.go, signals.go, probe.go), and carries out
// the actions (actions.go, replace.go). Quarantines (flapping.go) are independent of a worker's state.
//
// Probes go to a worker's Spark port, because stock Spark Workers have that port too.
//
// A worker is also quarantined if processes fail to start on it. The failures of a single
// authenticated user never cause a quarantine, because that user could otherwise take workers away
// from everyone else.
package health
