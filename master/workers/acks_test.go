package workers

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// ackRecorder records what was acknowledged.
type ackRecorder struct{ got []uint64 }

func (r *ackRecorder) send(m *clusterpb.MasterMessage) {
	r.got = append(r.got, m.GetHeartbeatAck().GetSequence())
}

// No heartbeat is acknowledged by a confirmation that had begun before it came, nor without one.
func TestOnlyTheLeaderAcknowledgesHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		asked, answer := make(chan struct{}), make(chan error)
		a := newHeartbeatAcks(func(ctx context.Context) error {
			select {
			case asked <- struct{}{}:
			case <-ctx.Done():
				return ctx.Err()
			}
			return <-answer
		})
		over := make(chan struct{})
		go func() { defer close(over); a.run(ctx) }()
		l := &ackRecorder{}
		beat := func(n uint64) { a.box.Put(pendingAck{conn: l, sequence: n}) }
		told := func(what string, want ...uint64) {
			t.Helper()
			synctest.Wait()
			if !slices.Equal(l.got, want) {
				t.Errorf("%s: acknowledged %v, want %v", what, l.got, want)
			}
		}
		beat(1)
		<-asked
		beat(2)
		told("not confirmed yet")
		answer <- nil
		told("the one that came before the question", 1)
		<-asked
		answer <- errors.New("another one leads")
		told("not by a deposed leader", 1)
		beat(3)
		beat(4)
		<-asked
		answer <- nil
		told("both at once", 1, 3, 4)
		cancel()
		<-over
	})
}

func TestHeartbeatsStayWellWithinTheDriverLease(t *testing.T) {
	for _, c := range []struct {
		workers         int
		leaseMS, wantMS int64
	}{{3, 300_000, 500}, {2000, 300_000, 2000}, {9000, 300_000, 8000}, {9000, 0, 8000}, {9000, 20_000, 2000},
		{9000, 2000, 1000}} {
		got := heartbeatInterval(&clusterpb.Hello{DriverLeaseMs: c.leaseMS}, c.workers)
		if got.Milliseconds() != c.wantMS {
			t.Errorf("%+v: interval %s", c, got)
		}
	}
}
