package health

import (
	"context"
	"slices"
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
		registered, register := time.Now(), sync.OnceFunc(func() {
			c.monitor.SessionStarted("w2", c.Worker("w2").Incarnation, goHeartbeat)
		})
		c.monitor.deps.HasSession = func(string) bool { register(); return true }
		c.monitor.Heard("w1")
		c.monitor.checkAll(c.ctx)
		if heard := c.monitor.LastHeard("w2"); !heard.Equal(registered) {
			t.Errorf("last heard at %s, want %s", heard, registered)
		}
		c.Do(&fsm.WorkerLost{ID: "w2", At: now()}, nil)
		c.monitor.checkAll(c.ctx)
		if _, kept := c.monitor.workers["w2"]; kept {
			t.Error("the next pass kept a worker that is DEAD")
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
		if n := c.probeCount(); n != 0 || !c.monitor.Reconnecting() {
			t.Errorf("%d probes while the workers reconnect (%t)", n, c.monitor.Reconnecting())
		}
		time.Sleep(2*checkInterval + 1000*probeInterval)
		if n := c.probeCount(); n < 1000 || c.monitor.Reconnecting() {
			t.Errorf("%d probes afterwards (%t), want one for each worker", n, c.monitor.Reconnecting())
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
		if time.Sleep(promptResponse); slices.ContainsFunc(ids, c.monitor.Avoided) {
			t.Error("a worker is suspected because its probe had to wait")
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
		setSessions := func(open bool) {
			for _, id := range ids[:40] {
				c.locked(func() { c.sessions[id] = open })
			}
		}
		setSessions(false)
		time.Sleep(minSilence + 2*checkInterval)
		setSessions(true)
		time.Sleep(5 * time.Second)
		if n := len(c.allLosses()); n != maxConcurrentLosses {
			t.Errorf("%d losses, want only the %d that began before the workers recovered", n, maxConcurrentLosses)
		}
	})
}

func TestWorkerHasItsTurnToReconnectDespiteAShortTimeout(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(1000)
		c := newTestCluster(t, ids...)
		defer c.stop()
		c.monitor.settings.timeout = time.Second
		c.heartbeat(ids...)
		time.Sleep(1000 * reconnectTime)
		c.locked(func() { c.sessions[ids[0]] = false })
		if time.Sleep(1000*reconnectTime - time.Millisecond); len(c.allLosses()) != 0 {
			t.Errorf("lost before its turn: %v", c.allLosses())
		}
		time.Sleep(searchTime + 3*time.Second)
		c.onlyLoss()
	})
}

func TestInheritedPauseLastsWhileWorkersAreNotProbed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, workerIDs(2000)...)
		defer c.stop()
		c.locked(func() { clear(c.sessions); c.answer = func() error { return errRefused } })
		pause := fsm.RemovalPause{Since: now() - 1000, Until: now() + 14_000, Suspects: 2000, Workers: 2000}
		c.Do(&fsm.SetRemovalPause{Pause: pause}, nil)
		c.monitor.inherit()
		c.begin()
		time.Sleep(2000*reconnectTime + silenceGrace + checkInterval)
		if got := c.State().RemovalPause(); got.Since != pause.Since {
			t.Errorf("pause %+v, want the inherited %+v", got, pause)
		}
	})
}
