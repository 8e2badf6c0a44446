package health

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// A small cluster can lose most of its workers without tripping the mass failure guard. Before the leader
// removes them, it asks the other masters, and transfers the leadership to one that reaches more workers.
// Each transfer is a strict improvement, so the leadership does not move back and forth.

// askTimeout bounds the wait for other masters. It is a little longer than their probes.
const askTimeout = 1800 * time.Millisecond

// isSmall reports whether a majority of the workers may be too few for a mass failure. The caller holds mu.
func (m *Monitor) isSmall() bool { return m.counts.live < 2*m.guard.rules.min }

// askMasters returns a function, for one call, that reports which workers the other masters reach.
// If the result will probably be needed, they are asked at once, so that no removal is delayed.
func (m *Monitor) askMasters(ctx context.Context, h *workerHealth) func() Inspection {
	inspect := func() Inspection {
		var ids []string
		for w := range m.deps.State().Workers() {
			if w.State != fsm.WorkerDead {
				ids = append(ids, w.ID)
			}
		}
		return m.inspectBriefly(ctx, ids)
	}
	m.mu.Lock()
	likely := m.isSmall() && m.silence(h) >= minSilence && h.suspicion != nil
	m.mu.Unlock()
	early := make(chan Inspection, 1)
	if likely && m.start(ctx, func() { early <- inspect() }) {
		return func() Inspection { return <-early }
	}
	return inspect
}

func (m *Monitor) inspectBriefly(ctx context.Context, workerIDs []string) Inspection {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return m.deps.Inspect(ctx, workerIDs)
}

// cutOff reports whether most workers of a small cluster are suspected, and how many are not.
func (m *Monitor) cutOff() (reached int, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.isSmall() {
		return 0, false
	}
	for _, h := range m.workers {
		if h.published.live && h.suspicion == nil {
			reached++
		}
	}
	return reached, 2*reached < m.counts.live
}

// sparedByOthers reports whether a silent worker is kept: because this leader is cut off and another master has
// taken over, or because the worker was heard from since began.
func (m *Monitor) sparedByOthers(
	ctx context.Context, workerID string, began time.Time, inspect func() Inspection,
) bool {
	if _, cut := m.cutOff(); !cut || m.guard.pausedSince(began) {
		return false
	}
	found := inspect()
	reached, cut := m.cutOff()
	return m.LastHeard(workerID).After(began) || cut && m.yieldToBetter(ctx, found, reached) || ctx.Err() != nil
}

// yieldToBetter transfers the leadership to a master that reaches more than a number of workers, and reports
// whether this master has stepped down.
func (m *Monitor) yieldToBetter(ctx context.Context, found Inspection, reached int) bool {
	if _, most := found.bestMaster(); most <= reached {
		return false
	}
	if !m.yielding.CompareAndSwap(false, true) {
		return true // if that transfer fails, the next check decides
	}
	found.ReachedBy = maps.Clone(found.ReachedBy)
	for master, n := found.bestMaster(); n > reached && ctx.Err() == nil; master, n = found.bestMaster() {
		m.deps.Log.Error("another master reaches more workers, transferring leadership", "id", master,
			"workers", slices.Sorted(maps.Keys(found.ReachedBy[master])))
		err := m.deps.TransferLeadership(ctx, master)
		if err == nil || ctx.Err() != nil {
			return true
		}
		m.deps.Log.Error("leadership transfer failed", "id", master, "error", err)
		delete(found.ReachedBy, master)
	}
	m.yielding.Store(false)
	return false
}
