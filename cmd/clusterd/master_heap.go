package main

import (
	"os"
	"runtime/debug"
	"syscall"
)

const (
	// heapBallast is the size in bytes of an allocation that is never touched. It takes no memory but
	// counts as live heap, so that a master with little state collects garbage after 40 MiB or more
	// instead of every few megabytes.
	heapBallast = 80 << 20
	// gcPercent is half of Go's default, so that the garbage of a large cluster does not double its heap.
	gcPercent = 50
)

// tuneHeap configures the garbage collector, unless GOGC does. The caller must keep the result alive.
func tuneHeap() (ballast []byte) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	return newBallast()
}

// newBallast allocates the ballast. The runtime clears it, and so makes all of it resident, if one of its
// pages was used before.
func newBallast() []byte {
	ballast := make([]byte, heapBallast)
	_ = syscall.Madvise(ballast, syscall.MADV_DONTNEED) // if it fails, the ballast only takes memory
	return ballast
}
