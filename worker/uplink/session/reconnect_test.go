package session

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestReconnectionsAreSpreadOnlyInLargeClusters(t *testing.T) {
	for heartbeatMS, window := range map[uint32]time.Duration{100: 0, 500: 0, 5000: 13500 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			s := &Session{Log: workertest.Silent(), Outbox: NewOutbox(),
				reconnectWindow: reconnectWindow(heartbeatMS, time.Hour)}
			shortest, longest := time.Hour, time.Duration(0)
			for range 200 {
				began := time.Now()
				s.AwaitReconnect(t.Context())
				shortest, longest = min(shortest, time.Since(began)), max(longest, time.Since(began))
			}
			if shortest > window/2 || longest < window/2 || longest > window {
				t.Errorf("heartbeat %d ms: waits of %s to %s, want up to %s", heartbeatMS, shortest, longest, window)
			}
		})
	}
}

func TestWorkerWithAReportReconnectsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Session{Log: workertest.Silent(), Outbox: NewOutbox(),
			reconnectWindow: 100_000 * time.Hour}
		began := time.Now()
		time.AfterFunc(time.Microsecond, func() { s.Outbox.Put(&clusterpb.WorkerMessage{}) })
		s.AwaitReconnect(t.Context())
		s.AwaitReconnect(t.Context())
		if waited := time.Since(began); waited != time.Microsecond {
			t.Errorf("waited for %s, want only until the report", waited)
		}
	})
}

func TestReconnectionLeavesMostOfTheDriverLease(t *testing.T) {
	for left, want := range map[time.Duration]time.Duration{20 * time.Second: 5 * time.Second, -time.Second: 0} {
		if got := reconnectWindow(8000, left); got != want {
			t.Errorf("%s left: window %s, want %s", left, got, want)
		}
	}
}
