package limits

import "runtime"

// Lane queues CPU work of one kind that thousands of goroutines may want to do at once. Go runs ready
// goroutines in turn, so Raft's heartbeats and users' requests would otherwise wait for all of them.
// The work must not block.
type Lane struct{ places chan struct{} }

// NewLane returns a Lane that uses at most half of the processors.
func NewLane() *Lane { return &Lane{places: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))} }

// Enter waits for a place. Leave must follow.
func (l *Lane) Enter() { l.places <- struct{}{} }

// Leave frees a place.
func (l *Lane) Leave() { <-l.places }
