// Package fsm is the replicated state of a Firesteel cluster: workers, applications with their
// resource profiles and executors, drivers, queues, what has completed recently, and the results of
// recent requests.
//
// It is pure. Apply takes commands and returns results; the same commands in the same order produce
// the same state on every master. There is no clock, randomness, I/O or goroutine in this package:
// a command carries its time, its settings and its ids (DESIGN.md, rule 1). A refusal is a typed
// result. A command that cannot be decoded or is unknown stops the process through Config.Fatal
// (rules 2 and 3).
//
// State is an immutable tree. Readers take the current *State without a lock and may keep it; a
// snapshot is such a pointer.
//
// What it does not do: it does not decide where something runs (package scheduler plans, ApplyPlan
// checks the plan), it does not talk to workers or drivers (package master does, driven by events),
// and it does not notice that a worker is silent (heartbeats are not replicated).
package fsm
