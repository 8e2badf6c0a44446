// Package preempt carries out preemption on the leader.
//
// The planner of package scheduler decides which executors to take. A [Controller] calls it, commits
// its claims, has executors killed after the grace period, and releases reservations that are not used.
// An [IdleDetector] commits which applications are idle, and a [ServerWatcher] does so for on-demand
// servers. A [LoanRecorder] commits borrowed memory, and [RunWaivers] which non-heap memory is counted.
// Drivers and workers are told by the packages that follow the events of the state machine.
//
// Everything that must survive a failover is in the replicated state or in the workers' reports, so a
// new leader continues at any point.
package preempt
