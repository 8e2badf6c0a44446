package view

import (
	"strings"

	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// NonHeap is the memory outside the heap that an executor or a driver has requested explicitly.
type NonHeap struct {
	OffHeapMB  int32 `json:"offHeapMb"`
	OverheadMB int32 `json:"overheadMb"`
	PySparkMB  int32 `json:"pysparkMb"`
	Counted    bool  `json:"counted"` // it is allocated like the heap
	Waived     bool  `json:"waived"`  // it is not counted because the request would fit no worker
}

func nonHeapOf(n *clusterpb.NonHeapMemory) *NonHeap {
	if n == nil {
		return nil
	}
	return &NonHeap{n.GetOffHeapMb(), n.GetOverheadMb(), n.GetPysparkMb(), n.GetCounted(), n.GetWaived()}
}

// addTo appends the sizes, and the warning about a waiver. n may be nil.
func (n *NonHeap) addTo(to []Attribute, per string) []Attribute {
	if n == nil {
		return to
	}
	var parts []string
	for i, mb := range []int32{n.OffHeapMB, n.OverheadMB, n.PySparkMB} {
		if mb > 0 {
			parts = append(parts, units.MiB(mb)+" "+[]string{"off-heap", "overhead", "PySpark"}[i])
		}
	}
	text, warning := strings.Join(parts, ", ")+per, ""
	if !n.Counted {
		text += " (not counted in placement and queues)"
	}
	if n.Waived {
		warning = "no worker can provide the heap and the non-heap memory together, so only the heap is allocated: " +
			"request less, or add a larger worker (a driver and an executor must fit at the same time)"
	}
	return addAttributes(to, Attribute{"", "Non-heap", text}, Attribute{"", "Warning", warning})
}
