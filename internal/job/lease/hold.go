package lease

import "time"

// The leader's clock may run faster than the worker's by slack. The margin is for the delivery of
// signals.
const (
	slack  = 0.1
	margin = time.Second
)

// Fence returns how long a leader waits until everything has ended that a worker has promised to
// end. The wait starts when the leader takes over or commits the loss of the worker. Both are later
// than the last heartbeat that any leader has acknowledged.
func Fence(promise time.Duration) time.Duration {
	return time.Duration(float64(promise)*(1+slack)) + margin
}
