package preempt

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/scheduler"
)

// waiverInterval is how long a request that fits no worker waits for its waiver.
const waiverInterval = time.Second

// RunWaivers commits scheduler.WaiversAt until the term ends.
func RunWaivers(ctx context.Context, d Deps) {
	var settled uint64 // the index of the last state that needed none
	for delay.For(ctx, waiverInterval) {
		s := d.State()
		// A starting instance becomes late without a log entry.
		isStarting := slices.ContainsFunc(s.Instances(), func(in fsm.Instance) bool { return in.State.Starting() })
		if s.Index() == settled && !isStarting {
			continue
		}
		at := time.Now().UnixMilli()
		c := &fsm.WaiveNonHeap{Waivers: scheduler.WaiversAt(s, at), At: at}
		if len(c.Waivers) == 0 {
			settled = s.Index()
			continue
		}
		if err := d.Propose(ctx, c, nil); err != nil && ctx.Err() == nil {
			d.Log.Warn("memory waivers not committed, retrying", "error", err)
		}
		d.Reschedule()
	}
}
