package session

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// A heartbeat may be unacknowledged for the heartbeat interval, within these bounds, before the
// worker asks whether the leader was replaced.
const (
	minAckWait = time.Second
	maxAckWait = 3 * time.Second
)

// ackWatch detects a leader that no longer acknowledges heartbeats. A partitioned or hung leader
// cannot close its sessions when it is replaced, and gRPC's keepalive takes 13 s.
type ackWatch struct {
	pending atomic.Bool   // a heartbeat is unacknowledged
	acks    atomic.Uint64 // received so far
	overdue *time.Timer
}

func newAckWatch() *ackWatch {
	w := &ackWatch{overdue: time.NewTimer(maxAckWait)}
	w.overdue.Stop()
	return w
}

func (w *ackWatch) sent(interval time.Duration) {
	if !w.pending.Swap(true) {
		w.overdue.Reset(min(max(interval, minAckWait), maxAckWait))
	}
}

func (w *ackWatch) acknowledged() {
	w.overdue.Stop()
	w.acks.Add(1)
	w.pending.Store(false)
}

// awaitReplacement returns true when the leader of a term is silent and a later term has a leader,
// and false when ctx ends. It asks once per heartbeat interval, which grows with the cluster.
func (s *Session) awaitReplacement(ctx context.Context, term uint64, heartbeat *heartbeatTicker) bool {
	for w := heartbeat.acks; ; {
		select {
		case <-w.overdue.C:
		case <-ctx.Done():
			return false
		}
		for acks := w.acks.Load(); w.pending.Load() && w.acks.Load() == acks; {
			if s.LeaderTerm(ctx) > term {
				return true
			}
			if !delay.For(ctx, heartbeat.interval()) {
				return false
			}
		}
	}
}
