package health

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// TestSuspectsAreInherited: a new leader avoids the suspects of the previous one from the first
// moment.
func TestSuspectsAreInherited(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2", "w3", "w4")
		c.heartbeat("w1", "w2", "w3", "w4")
		time.Sleep(10 * time.Second)
		c.freeze("w1", "w3")
		for c.record("w1").SuspectedSince == 0 || c.record("w3").SuspectedSince == 0 {
			time.Sleep(time.Millisecond)
		}
		since := c.record("w1").SuspectedSince
		c.stop()
		c.newTerm()
		began := time.Now()
		if !c.monitor.Avoided("w1") || !c.monitor.Avoided("w3") || c.monitor.Avoided("w2") {
			t.Error("the new leader does not avoid w1 and w3 only")
		}
		c.unfreeze("w3")
		c.heartbeat("w2", "w3", "w4")
		time.Sleep(500 * time.Millisecond)
		if c.monitor.Avoided("w3") || c.record("w3").SuspectedSince != 0 {
			t.Errorf("w3 answers: avoided %t, record %+v", c.monitor.Avoided("w3"), c.record("w3"))
		}
		if c.record("w1").SuspectedSince != since {
			t.Errorf("w1 does not answer: record %+v, want suspected since %d", c.record("w1"), since)
		}
		for c.state("w1") != fsm.WorkerDead {
			time.Sleep(time.Millisecond)
		}
		if d := time.Since(began); d < silenceGrace || d > silenceGrace+time.Second {
			t.Errorf("lost %s after the term began", d)
		}
		c.stop()
	})
}

// TestGossipHint: a worker that gossip misses is suspected only if it does not answer soon.
func TestGossipHint(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2")
		c.heartbeat("w1", "w2")
		time.Sleep(10*time.Second + 10*time.Millisecond)
		c.freeze("w1")
		c.monitor.Hint(c.ctx, "w1")
		c.monitor.Hint(c.ctx, "w2")
		c.monitor.Hint(c.ctx, "unknown")
		time.Sleep(firstProbeTimeout + time.Millisecond)
		if !c.monitor.Avoided("w1") || c.monitor.Avoided("w2") {
			t.Errorf("avoided: w1 %t, w2 %t; want w1 only", c.monitor.Avoided("w1"), c.monitor.Avoided("w2"))
		}
		time.Sleep(3 * time.Second)
		if c.state("w1") != fsm.WorkerDead || len(c.allLosses()) != 1 {
			t.Errorf("losses %v, want w1", c.allLosses())
		}
		c.stop()
	})
}

// TestNewIncarnationIsNotSuspected: a suspicion ends with the incarnation of the worker.
func TestNewIncarnationIsNotSuspected(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		c.heartbeat("w1")
		time.Sleep(10 * time.Second)
		c.freeze("w1")
		time.Sleep(1500 * time.Millisecond)
		if !c.monitor.Avoided("w1") {
			t.Fatal("a frozen worker is not suspected")
		}
		old, _ := c.State().Worker("w1")
		next := *old
		next.Incarnation = "2"
		c.Do(&fsm.RegisterWorker{Worker: next}, nil)
		c.unfreeze("w1")
		c.monitor.SessionStarted("w1", "2", goHeartbeat)
		if c.monitor.Avoided("w1") {
			t.Error("the new incarnation is avoided")
		}
		time.Sleep(time.Minute)
		c.stop()
		if len(c.allLosses()) != 0 {
			t.Errorf("losses %v, want none", c.allLosses())
		}
	})
}
