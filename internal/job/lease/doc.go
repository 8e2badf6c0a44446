// Package lease contains the rule that prevents a supervised driver from running twice. It has both
// sides of the rule, because they only work together.
//
// Worker: its [Lease] expires when no leader has acknowledged a heartbeat that was sent within the
// lease's term. It then ends its supervised drivers. All of them are gone after the term plus a
// grace period for the kill. The worker sends this sum, the promise, in its hello.
//
// Leader: it acknowledges a heartbeat only after a majority has confirmed, after the heartbeat's
// arrival, that it is the leader. So every later leader has started after that. A leader that loses
// a worker waits for [Hold] of the promise before it launches the drivers elsewhere.
//
// Clocks of different machines are never compared. A leader's monotonic clock may run up to a tenth
// faster than a worker's. The worker's clock may stop while its machine is suspended; its reaper
// (package worker/process/reaper) uses one that does not. A virtual machine that is restored from an old
// image cannot notice that by any clock of its own.
package lease
