package convert

import (
	"math"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
)

// FromSparkNonHeap returns the memory outside the heap that a resource profile requests. Spark lists
// only the sizes that were set explicitly (ResourceProfile.getDefaultExecutorResources).
func FromSparkNonHeap(p messages.ResourceProfile) fsm.NonHeap {
	amount := func(name string) int { return int(min(max(p.Executor[name].Amount, 0), math.MaxInt32)) }
	return fsm.NonHeap{OffHeapMB: amount(messages.ResourceOffHeap), OverheadMB: amount(messages.ResourceMemoryOverhead),
		PySparkMB: amount(messages.ResourcePySparkMemory)}
}

// ToProtoNonHeap returns nil if nothing is requested.
func ToProtoNonHeap(n fsm.NonHeap) *clusterpb.NonHeapMemory {
	if n.TotalMB() == 0 {
		return nil
	}
	return &clusterpb.NonHeapMemory{OffHeapMb: int32(n.OffHeapMB), OverheadMb: int32(n.OverheadMB),
		PysparkMb: int32(n.PySparkMB), Counted: n.Counted, Waived: n.Waived}
}

// FromProtoNonHeap is the inverse of ToProtoNonHeap.
func FromProtoNonHeap(n *clusterpb.NonHeapMemory) fsm.NonHeap {
	return fsm.NonHeap{OffHeapMB: int(n.GetOffHeapMb()), OverheadMB: int(n.GetOverheadMb()),
		PySparkMB: int(n.GetPysparkMb()), Counted: n.GetCounted(), Waived: n.GetWaived()}
}
