package health

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestWorkerThatRegistersDuringAPassIsNotForgotten(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		defer c.stop()
		time.Sleep(time.Minute)
		registered, register := time.Now(), sync.OnceFunc(func() { c.monitor.SessionStarted("w2", "i2", goHeartbeat) })
		c.monitor.deps.HasSession = func(string) bool { register(); return true }
		c.monitor.Heard("w1")
		c.monitor.checkAll(c.ctx)
		if heard := c.monitor.LastHeard("w2"); !heard.Equal(registered) {
			t.Errorf("last heard at %s, want %s", heard, registered)
		}
		time.Sleep(time.Millisecond)
		c.monitor.checkAll(c.ctx)
		if _, kept := c.monitor.workers["w2"]; kept {
			t.Error("the next pass kept a worker that is not in the state")
		}
	})
}

func TestLargeClusterHasMoreTimeToReconnect(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, workerIDs(1000)...)
		defer c.stop()
		c.locked(func() { clear(c.sessions) })
		c.begin()
		time.Sleep(1000*reconnectTime - time.Millisecond)
		if n := c.probeCount(); n != 0 {
			t.Errorf("%d probes while the workers reconnect", n)
		}
		time.Sleep(2*checkInterval + 1000*probeInterval)
		if n := c.probeCount(); n < 1000 {
			t.Errorf("%d probes afterwards, want one for each worker", n)
		}
	})
}

func TestProbesArePacedAfterABurst(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(1000)
		c := newTestCluster(t, ids...)
		defer c.stop()
		for _, id := range ids {
			c.monitor.CheckID(c.ctx, id)
		}
		time.Sleep(100*probeInterval + probeInterval/2)
		if n, want := c.probeCount(), maxConcurrentProbes+100; n != want {
			t.Errorf("%d probes, want %d", n, want)
		}
	})
}

func TestFewLossesAreCommittedAtATime(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(500)
		c := newTestCluster(t, ids...)
		defer c.stop()
		c.locked(func() { c.answer = func() error { return errRefused } })
		c.monitor.deps.MarkLost = func(ctx context.Context, w *fsm.Worker, f Failure, p *fsm.FlapPenalty) error {
			defer time.Sleep(time.Second)
			return c.markLost(ctx, w, f, p)
		}
		c.heartbeat(ids...)
		time.Sleep(time.Second)
		for _, id := range ids[:40] {
			c.monitor.CheckID(c.ctx, id)
		}
		for _, want := range []int{maxConcurrentLosses, 2 * maxConcurrentLosses, 40} {
			if time.Sleep(900 * time.Millisecond); len(c.allLosses()) != want {
				t.Errorf("%d losses, want %d", len(c.allLosses()), want)
			}
		}
	})
}
