package session

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestSilentLeaderIsLeftOnlyWhenReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var term, requests atomic.Uint64
		var left atomic.Bool
		term.Store(2)
		s := &Session{LeaderTerm: func(context.Context) uint64 { requests.Add(1); return term.Load() }}
		heartbeat := newHeartbeatTicker(500)
		defer heartbeat.Stop()
		go func() { left.Store(s.awaitReplacement(t.Context(), 2, heartbeat)) }()
		beat := func(times int, acknowledged bool) {
			for range times {
				heartbeat.acks.sent(heartbeat.interval())
				time.Sleep(heartbeat.interval())
				if synctest.Wait(); acknowledged {
					heartbeat.acks.acknowledged()
				}
			}
		}
		if beat(20, true); requests.Load() > 0 {
			t.Errorf("%d requests while the leader responds", requests.Load())
		}
		if beat(20, false); left.Load() {
			t.Error("left a leader that was not replaced")
		}
		term.Store(3)
		if beat(1, false); !left.Load() {
			t.Error("stayed with a replaced leader")
		}
	})
}
