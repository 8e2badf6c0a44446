package workers

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/internal/util/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// heartbeatAcks acknowledges the heartbeats of Go workers, which end their supervised drivers when
// the answers stop.
//
// A leader that was frozen or cut off may read, when it continues, heartbeats that were sent long
// after another master took over. So a quorum has to confirm this leader between the receipt of a
// heartbeat and its acknowledgement. The next leader counts from that moment how long a driver may
// still run (lease.Hold).
type heartbeatAcks struct {
	box     *mailbox.Box[pendingAck]
	confirm func(ctx context.Context) error // asks a quorum whether this master leads in this term
}

type pendingAck struct {
	conn interface {
		send(*clusterpb.MasterMessage)
	}
	sequence uint64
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

// heartbeat takes a heartbeat that has just been received.
func (a *heartbeatAcks) heartbeat(conn *goWorkerConn, sequence uint64) {
	a.box.Put(pendingAck{conn, sequence})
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
				p.conn.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_HeartbeatAck{
					HeartbeatAck: &clusterpb.HeartbeatAck{Sequence: p.sequence}}})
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
