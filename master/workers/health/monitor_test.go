package health

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// TestFrozenWorker: it is suspected after at most 1.4 s and lost after at most 3.3 s, wherever
// between two heartbeats it froze.
func TestFrozenWorker(t *testing.T) {
	for i := range 10 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newTestCluster(t, "w1", "w2")
				c.heartbeat("w1", "w2")
				time.Sleep(10*time.Second + time.Duration(i)*77*time.Millisecond)
				if c.probeCount() != 0 {
					t.Errorf("%d probes of healthy workers", c.probeCount())
				}
				frozenAt := time.Now()
				c.freeze("w1")
				for !c.monitor.Avoided("w1") {
					time.Sleep(time.Millisecond)
				}
				if d := time.Since(frozenAt); d < 600*time.Millisecond || d > 1400*time.Millisecond {
					t.Errorf("suspected after %s", d)
				}
				for c.state("w1") != fsm.WorkerDead {
					time.Sleep(time.Millisecond)
				}
				if d := time.Since(frozenAt); d < 2500*time.Millisecond || d > 3310*time.Millisecond {
					t.Errorf("lost after %s", d)
				}
				if l := c.onlyLoss(); !strings.Contains(l.reason, "other workers do not reach it either") {
					t.Errorf("reason %q", l.reason)
				}
				if c.probeCount() > 3 || c.monitor.Avoided("w2") {
					t.Errorf("%d probes, want at most 3; w2 avoided %t", c.probeCount(), c.monitor.Avoided("w2"))
				}
				c.stop()
			})
		})
	}
}

// TestBrieflyFrozenWorker: a worker that is frozen for 1.5 s is avoided meanwhile, but not lost.
func TestBrieflyFrozenWorker(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		reschedules := 0
		c.monitor.deps.Reschedule = func() { reschedules++ }
		c.heartbeat("w1")
		time.Sleep(10 * time.Second)
		for range 5 {
			c.freeze("w1")
			time.Sleep(1500 * time.Millisecond)
			if !c.monitor.Avoided("w1") {
				t.Error("a silent worker is not avoided")
			}
			c.unfreeze("w1")
			time.Sleep(10 * time.Minute)
			if c.monitor.Avoided("w1") {
				t.Error("a worker that answers again is avoided")
			}
		}
		c.stop()
		if len(c.allLosses()) != 0 || reschedules != 5 {
			t.Errorf("losses %v, want none; %d reschedules, want 5", c.allLosses(), reschedules)
		}
		if r := c.record("w1"); r.SuspectedSince != 0 {
			t.Errorf("still suspected: %+v", r)
		}
	})
}

// TestHeartbeatsPreventLoss: a worker that sends heartbeats is not lost, even if all probes fail.
func TestHeartbeatsPreventLoss(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		c.heartbeat("w1")
		time.Sleep(10 * time.Second)
		c.locked(func() { c.answer = func() error { return errTimeout } })
		for range 100 {
			c.monitor.CheckID(c.ctx, "w1") // as when gossip misses it
			time.Sleep(time.Second)
		}
		c.stop()
		if len(c.allLosses()) != 0 || c.probeCount() < 100 {
			t.Errorf("losses %v, want none; %d probes, want 100 or more", c.allLosses(), c.probeCount())
		}
	})
}

// TestWorkerWithoutSession: a worker that answers probes and sends heartbeats, but has no session,
// is lost after spark.worker.timeout.
func TestWorkerWithoutSession(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2")
		c.heartbeat("w2")
		stopHeartbeats := c.heartbeatEvery(time.Second, "w1")
		time.Sleep(5 * time.Second)
		c.locked(func() { c.sessions["w1"] = false })
		time.Sleep(c.monitor.settings.timeout - 2*time.Second)
		if len(c.allLosses()) != 0 {
			t.Errorf("lost too early: %v", c.allLosses())
		}
		time.Sleep(searchTime + 4*time.Second)
		if l := c.onlyLoss(); l.worker != "w1" || !strings.Contains(l.reason, disconnectedReason) {
			t.Errorf("loss %+v", l)
		}
		stopHeartbeats()
		c.stop()
	})
}

// TestSessionsLostRepeatedly: each new session starts spark.worker.timeout again.
func TestSessionsLostRepeatedly(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		c.heartbeat("w1")
		for range 10 {
			c.locked(func() { c.sessions["w1"] = false })
			time.Sleep(40 * time.Second)
			c.locked(func() { c.sessions["w1"] = true })
			time.Sleep(5 * time.Second)
		}
		c.stop()
		if len(c.allLosses()) != 0 {
			t.Errorf("losses %v, want none", c.allLosses())
		}
	})
}

// TestNoChecksAfterTerm: the end of the term waits for a running check, which changes nothing any
// more, and no other check starts.
func TestNoChecksAfterTerm(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		c.locked(func() {
			c.sessions["w1"], c.latency = false, 500*time.Millisecond
			c.answer = func() error { return errRefused }
		})
		c.begin()
		c.monitor.CheckID(c.ctx, "w1")
		synctest.Wait() // until the probe waits for its answer
		c.stop()
		c.monitor.CheckID(c.ctx, "w1")
		c.monitor.CheckID(context.Background(), "w1") // from code that still has this term's Monitor
		time.Sleep(time.Minute)
		if c.probeCount() != 1 || len(c.allLosses()) != 0 {
			t.Errorf("%d probes, want 1; losses %v, want none", c.probeCount(), c.allLosses())
		}
	})
}

func TestOneCheckAtATimeForEachWorker(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2")
		c.freeze("w1", "w2")
		c.begin()
		for range 13 { // as long as two probes take
			c.monitor.CheckID(c.ctx, "w1")
			c.monitor.CheckID(c.ctx, "w2")
			time.Sleep(100 * time.Millisecond)
		}
		c.stop()
		if c.maxProbes != 1 || c.probeCount() != 4 {
			t.Errorf("%d probes of one worker at a time, want 1; %d in all, want 4", c.maxProbes, c.probeCount())
		}
	})
}

// TestLossIsCommittedAgain: a loss that cannot be committed is tried again until it is.
func TestLossIsCommittedAgain(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		c.locked(func() {
			c.sessions["w1"], c.commitErr = false, errors.New("no quorum")
			c.answer = func() error { return ErrExited }
		})
		c.begin()
		time.Sleep(3500 * time.Millisecond)
		c.locked(func() {
			if len(c.losses) < 3 {
				t.Errorf("%d attempts in 3.5 s, want 3 or more", len(c.losses))
			}
			c.commitErr = nil
		})
		time.Sleep(time.Minute)
		if c.state("w1") != fsm.WorkerDead {
			t.Error("the loss is not committed")
		}
		n := len(c.allLosses())
		time.Sleep(time.Minute)
		if len(c.allLosses()) != n {
			t.Error("a dead worker is marked lost again")
		}
		c.stop()
	})
}

// TestMarkStopped: only the current incarnation of a worker can be stopped; it is neither logged as
// a loss nor counted as a failure.
func TestMarkStopped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		var logged bytes.Buffer
		c.monitor.deps.Log = slog.New(slog.NewTextHandler(&logged, nil))
		c.begin()
		c.monitor.MarkStopped(c.ctx, "w1", "earlier incarnation", "shutdown")
		c.monitor.MarkStopped(c.ctx, "unknown", "1", "shutdown")
		if c.state("w1") != fsm.WorkerAlive {
			t.Fatal("stopped by an earlier incarnation")
		}
		c.monitor.MarkStopped(c.ctx, "w1", "1", "shutdown")
		if c.state("w1") != fsm.WorkerDead || c.onlyLoss().reason != "shutdown" {
			t.Errorf("state %s, want dead; losses %v", c.state("w1"), c.allLosses())
		}
		if r := c.record("w1"); r.Flaps != 0 {
			t.Errorf("counted as a failure: %+v", r)
		}
		c.monitor.MarkStopped(c.ctx, "w1", "1", "second shutdown")
		c.onlyLoss()
		c.stop()
		if text := logged.String(); !strings.Contains(text, "worker stopped") || strings.Contains(text, "worker lost") {
			t.Errorf("log %s", text)
		}
	})
}

// TestNewLeaderGivesTime: it does not mark silent workers lost before silenceGrace has passed, but
// those whose process is gone.
func TestNewLeaderGivesTime(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "silent", "gone", "late", "w1", "w2")
		c.locked(func() { c.sessions = map[string]bool{"w1": true, "w2": true} })
		c.freeze("silent", "late")
		c.monitor.deps.Probe = func(ctx context.Context, w *fsm.Worker) error {
			if w.ID == "gone" {
				return ErrExited
			}
			return c.probe(ctx, w)
		}
		c.heartbeat("w1", "w2")
		time.Sleep(silenceGrace - 100*time.Millisecond)
		if l := c.onlyLoss(); l.worker != "gone" || l.after > reconnectGrace+300*time.Millisecond {
			t.Errorf("loss %+v", l)
		}
		c.unfreeze("late")
		c.locked(func() { c.sessions["late"] = true })
		c.heartbeat("late")
		time.Sleep(3 * time.Second)
		c.stop()
		losses := c.allLosses()
		if len(losses) != 2 {
			t.Fatalf("losses %v, want 2", losses)
		}
		if l := losses[1]; l.worker != "silent" || l.after < silenceGrace || l.after > silenceGrace+2*time.Second {
			t.Errorf("loss %+v", l)
		}
	})
}

// TestStalledLeader: time in which the leader's process does not run is not silence of the workers,
// and probes that fail in it do not count.
func TestStalledLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2")
		state := c.monitor.deps.State
		var stall atomic.Int64
		c.monitor.deps.State = func() *fsm.State { // delays the next check of all workers
			time.Sleep(time.Until(time.Unix(0, stall.Load())))
			return state()
		}
		c.heartbeat("w1", "w2")
		time.Sleep(10 * time.Second)
		for range 20 {
			c.freeze("w1", "w2") // a stalled leader hears no worker
			stall.Store(time.Now().Add(8 * time.Second).UnixNano())
			time.Sleep(8*time.Second + 150*time.Millisecond)
			c.unfreeze("w1", "w2")
			time.Sleep(3 * time.Second)
		}
		c.stop()
		if len(c.allLosses()) != 0 {
			t.Errorf("losses %v, want none", c.allLosses())
		}
	})
}

func TestTermClockOmitsStalls(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := termClock{start: time.Now()}
		for range 10 {
			c.tick()
			time.Sleep(maxTickDistance)
		}
		want := 10 * maxTickDistance
		if got := c.now(); got != want {
			t.Errorf("now = %s after ticks that are slightly late, want %s", got, want)
		}
		time.Sleep(5 * time.Second)
		before := c.now()
		c.tick()
		if after := c.now(); before != want || after != want || !c.wasLate {
			t.Errorf("now = %s before a late tick and %s after it, want %s; late: %t", before, after, want, c.wasLate)
		}
	})
}

// addSparkWorker registers w1, one of Spark's own workers. It answers pings unless it is frozen.
func (c *testCluster) addSparkWorker() {
	c.Do(&fsm.RegisterWorker{Worker: fsm.Worker{
		ID: "w1", Host: "host", Port: 1, Cores: 1, MemoryMB: 1, Kind: fsm.WorkerJVM, Releases: []string{"b"},
		Incarnation: "w1", Registered: now(),
	}}, nil)
	c.locked(func() { c.sessions["w1"] = true })
	c.monitor.deps.Ping = c.probe
}

func TestSparkWorkerIsPinged(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "witness")
		c.addSparkWorker()
		c.heartbeat("witness")
		stopHeartbeats := c.heartbeatEvery(15*time.Second, "w1")
		time.Sleep(time.Minute + 50*time.Millisecond) // not at the instant of a heartbeat, which outdates a ping
		if n := c.probeCount(); n < 40 || n > 61 || c.monitor.Avoided("w1") {
			t.Errorf("%d pings in a minute, avoided %t", n, c.monitor.Avoided("w1"))
		}
		frozenAt := time.Now()
		c.freeze("w1")
		stopHeartbeats()
		for !c.monitor.Avoided("w1") {
			time.Sleep(10 * time.Millisecond)
		}
		if d := time.Since(frozenAt); d > 2800*time.Millisecond {
			t.Errorf("suspected after %s", d)
		}
		for c.state("w1") != fsm.WorkerDead {
			time.Sleep(10 * time.Millisecond)
		}
		if d := time.Since(frozenAt); d < 4*time.Second || d > 7500*time.Millisecond {
			t.Errorf("lost after %s", d)
		}
		c.stop()
	})
}

// TestGarbageCollection: a JVM that stands still for four seconds every ten minutes is never lost.
func TestGarbageCollection(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t)
		c.addSparkWorker()
		c.begin()
		for range 20 {
			time.Sleep(10 * time.Minute)
			c.freeze("w1")
			time.Sleep(3900 * time.Millisecond)
			c.unfreeze("w1")
		}
		time.Sleep(time.Minute)
		if c.monitor.Avoided("w1") {
			t.Error("avoided")
		}
		c.stop()
		if len(c.allLosses()) != 0 {
			t.Errorf("losses %v, want none", c.allLosses())
		}
	})
}

// TestSparkWorkerWithoutPing: if it cannot be pinged, it is probed only after it has sent no
// heartbeat for spark.worker.timeout.
func TestSparkWorkerWithoutPing(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t)
		c.addSparkWorker()
		c.monitor.deps.Ping = func(context.Context, *fsm.Worker) error { return ErrNoPing }
		stopHeartbeats := c.heartbeatEvery(15*time.Second, "w1")
		time.Sleep(5*time.Minute + time.Second)
		stopHeartbeats() // a second after the last one
		c.freeze("w1")
		time.Sleep(58 * time.Second)
		if len(c.allLosses()) != 0 || c.probeCount() != 0 {
			t.Errorf("losses %v, %d probes, want none", c.allLosses(), c.probeCount())
		}
		time.Sleep(6 * time.Second)
		c.onlyLoss()
		c.stop()
	})
}

func TestHeartbeatInterval(t *testing.T) {
	t.Parallel()
	for workers, ms := range map[int]time.Duration{0: 500, 500: 500, 700: 700, 5000: 5000, 9000: 8000} {
		got := HeartbeatInterval(workers)
		if want := ms * time.Millisecond; got != want {
			t.Errorf("%d workers: interval %s, want %s", workers, got, want)
		}
		if limit := quietLimit(fsm.WorkerFiresteel, got, time.Minute); limit > got+700*time.Millisecond {
			t.Errorf("%d workers: suspected after %s", workers, limit)
		}
	}
}
