package measure

import (
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/perfdata"
)

const (
	// A process has worked once it has used at least busyCores for workedAfter in total. That is more than a
	// JVM needs to start, and an idle one never reaches it.
	busyCores   = 0.25
	workedAfter = time.Minute
	// maxSearches bounds the attempts to find a perf data file, which a JVM creates as it starts.
	maxSearches = 15
)

// heapWatch is what the measurements so far have shown of a JVM. The masters keep the peaks, so a new agent
// needs nothing from its predecessor.
type heapWatch struct {
	perfData string // "" until it is found
	searches int
	busy     time.Duration
}

// observe adds what the masters need for memory advice to a measurement, and returns the next heapWatch. It
// limits the loan to what the heap has grown by or, if that is unknown, to what no explicit size accounts for.
func (w heapWatch) observe(p Process, t tree, elapsed time.Duration, u *clusterpb.ProcessUsage) heapWatch {
	if w.perfData == "" && w.searches < maxSearches {
		w.perfData, w.searches = perfdata.Find(p.PID), w.searches+1
	}
	most := u.GetBorrowedBytes() - int64(p.NonHeap.OffHeapMB+p.NonHeap.OverheadMB)<<20
	if w.perfData != "" {
		data := perfdata.Read(p.PID, w.perfData)
		u.LiveHeapMb = uint32((perfdata.HeapAfterCollection(data) + 1<<20 - 1) >> 20)
		if heap := perfdata.CommittedHeap(data); heap > 0 {
			most = heap - p.HeapBorrowsAbove
		}
	}
	u.BorrowedBytes = min(u.GetBorrowedBytes(), max(most, 0))
	if u.GetCores() >= busyCores {
		w.busy += elapsed
	}
	u.ChildrenMb, u.Worked = uint32(t.children>>20), w.busy >= workedAfter
	return w
}
