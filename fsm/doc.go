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
//
// # Encoding
//
// Records are encoded in CBOR rather than protobuf, so that one Go type serves in the state, in
// commands and in snapshots. The encoding is deterministic, so the digest of a state is a hash of
// its records. The package uses radix trees directly, because go-memdb wraps the same library with
// reflection.
//
// # Memory
//
// The MemoryMB of a record includes its counted non-heap sizes, so placement, queues, preemption,
// pools and usage reports all use the same number. Only code that starts or describes a JVM uses
// HeapMB.
//
// # Held and fenced drivers
//
// An application or driver is held if its owner or an operator has paused it; see [Hold]. A driver
// is fenced while its last run may still be alive on a DEAD worker (DESIGN.md, "Fencing"). See
// Driver.FenceMS and [State.FencedDrivers].
//
// # Restores and outages
//
// A restore goes through the log (restore_commands.go). TestRestoreClassifiesEveryCounter fails for
// a new counter until its effect on a restore has been decided.
//
// An outage of the masters must not lock workers out. The state therefore records the last eight
// days with a leader (uptime.go). A certificate that was valid before a gap in those days can still
// be renewed, and revocations are retained for as long.
package fsm
