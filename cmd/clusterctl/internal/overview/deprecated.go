package overview

import (
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// The keys in this file were renamed, and are printed beside their successors for existing scripts.
// They are filled from the current proto fields, which masters of all releases send.

type deprecatedStatusKeys struct {
	Doubts       []doubtJSON `json:"doubts"`            // unhealthyWorkers
	VerdictsHeld view.Time   `json:"verdictsHeldUntil"` // removalsPausedUntil
}

type doubtJSON struct {
	Worker    string    `json:"worker"`
	Suspected view.Time `json:"suspectedSince"`
	HeldUntil view.Time `json:"heldUntil"` // quarantinedUntil
	Reason    string    `json:"reason"`
}

func deprecatedStatusKeysOf(s *clusterpb.ClusterStatusReply) deprecatedStatusKeys {
	out := deprecatedStatusKeys{Doubts: []doubtJSON{}, VerdictsHeld: view.Time(s.GetRemovalsPausedUntilMs())}
	for _, h := range s.GetUnhealthyWorkers() {
		out.Doubts = append(out.Doubts, doubtJSON{h.GetWorkerId(), view.Time(h.GetSuspectedMs()),
			view.Time(h.GetQuarantinedUntilMs()), h.GetReason()})
	}
	return out
}
