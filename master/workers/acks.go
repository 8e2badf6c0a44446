package workers

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// heartbeatAcks acknowledges the heartbeats of Firesteel workers, which end their supervised drivers when
// the answers stop.
//
// A leader that was frozen or cut off may read, when it continues, heartbeats that were sent long
// after another master took over. So a quorum has to confirm this leader between the receipt of a
// heartbeat and its acknowledgement. The next leader counts from that moment how long a driver may
// still run (lease.Fence).
type heartbeatAcks struct {
	box     *mailbox.Box[pendingAck]
	confirm func(ctx context.Context) error // asks a quorum whether this master leads in this term
}

type pendingAck struct {
	conn interface {
		send(*clusterpb.MasterMessage)
	}
	sequence uint64
	interval time.Duration // for the following heartbeats
}

const (
	// ackPause is the least time between two confirmations, for the heartbeats of all workers
	// together.
	ackPause = 200 * time.Millisecond
	// confirmTimeout bounds one confirmation.
	confirmTimeout = 2 * time.Second
)

func newHeartbeatAcks(confirm func(ctx context.Context) error) *heartbeatAcks {
	return &heartbeatAcks{box: mailbox.New[pendingAck](), confirm: confirm}
}

// heartbeatsPerLease is the least number of heartbeats within a driver lease, if they are further
// apart than a second.
const heartbeatsPerLease = 10

// heartbeatInterval returns a worker's heartbeat interval in a cluster of the given size.
func heartbeatInterval(h *clusterpb.Hello, workers int) time.Duration {
	interval := health.HeartbeatInterval(workers)
	if lease := time.Duration(h.GetDriverLeaseMs()) * time.Millisecond; lease > 0 {
		return min(interval, max(time.Second, lease/heartbeatsPerLease))
	}
	return interval
}

// slowHeartbeats lengthens a session's heartbeat interval if the cluster has grown. It never shortens it.
func (m *Manager) slowHeartbeats(h *clusterpb.Hello, conn *goWorkerConn) {
	if interval := heartbeatInterval(h, m.deps.State().WorkerCount()); interval > conn.heartbeatInterval {
		conn.heartbeatInterval = interval
		m.deps.Monitor.SetHeartbeatInterval(h.GetId(), interval)
	}
}

// heartbeat takes a heartbeat that has just been received.
func (a *heartbeatAcks) heartbeat(conn *goWorkerConn, sequence uint64) {
	a.box.Put(pendingAck{conn: conn, sequence: sequence, interval: conn.heartbeatInterval})
}

// run acknowledges until the term ends. A heartbeat without confirmation is not acknowledged; the
// next one covers it.
func (a *heartbeatAcks) run(ctx context.Context) {
	for {
		pending, ok := a.box.Take(ctx, nil)
		if !ok {
			return
		}
		if a.confirmed(ctx) {
			for _, p := range pending {
				ack := &clusterpb.HeartbeatAck{Sequence: p.sequence, HeartbeatMs: uint32(p.interval.Milliseconds())}
				p.conn.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_HeartbeatAck{HeartbeatAck: ack}})
			}
		}
		if !delay.For(ctx, ackPause) {
			return
		}
	}
}

func (a *heartbeatAcks) confirmed(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	return a.confirm(ctx) == nil
}
