package health

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// TestFlappingWorkerIsQuarantined: from the third failure on, from the moment of its return, and
// for longer each time. A new leader continues the quarantine. In time all failures are forgotten.
func TestFlappingWorkerIsQuarantined(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2", "w3")
		c.heartbeat("w1", "w2", "w3")
		time.Sleep(10 * time.Second)
		for i, want := range []time.Duration{0, 0, 15 * time.Second, 30 * time.Second, 60 * time.Second} {
			c.failAndReturn("w1")
			returned := time.Now()
			if avoided := c.monitor.Avoided("w1"); avoided != (want > 0) {
				t.Fatalf("after failure %d: avoided %t", i+1, avoided)
			}
			for c.monitor.Avoided("w1") {
				time.Sleep(10 * time.Millisecond)
			}
			if d := time.Since(returned); d > want+time.Second || want > 0 && d < want-time.Second {
				t.Errorf("after failure %d: quarantined for %s, want %s", i+1, d, want)
			}
		}
		c.failAndReturn("w1")
		c.stop()
		c.newTerm()
		c.heartbeat("w1", "w2", "w3")
		time.Sleep(time.Millisecond)
		if !c.monitor.Avoided("w1") {
			t.Error("the new leader does not continue the quarantine")
		}
		time.Sleep(defaultFlapping.maxQuarantine)
		if c.monitor.Avoided("w1") {
			t.Error("the quarantine does not end")
		}
		time.Sleep(time.Hour)
		c.failAndReturn("w1")
		if c.monitor.Avoided("w1") {
			t.Error("quarantined for failures of an hour ago")
		}
		c.stop()
	})
}

// TestNoQuarantineOfMostWorkers: if more than half of the workers flap, all stay in use.
func TestNoQuarantineOfMostWorkers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2", "w3")
		c.heartbeat("w1", "w2", "w3")
		time.Sleep(10 * time.Second)
		for range 4 {
			c.failAndReturn("w1")
			c.failAndReturn("w2")
		}
		time.Sleep(2 * checkInterval)
		for _, id := range []string{"w1", "w2", "w3"} {
			if c.monitor.Avoided(id) {
				t.Errorf("%s is avoided: %+v", id, c.record(id))
			}
		}
		c.stop()
	})
}

func TestFlappingDisabled(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2")
		c.monitor.settings.flapping.disabled = true
		c.heartbeat("w1", "w2")
		time.Sleep(10 * time.Second)
		for range 5 {
			c.failAndReturn("w1")
		}
		if c.monitor.Avoided("w1") || c.record("w1") != (fsm.WorkerHealth{}) {
			t.Errorf("avoided %t, record %+v, want none", c.monitor.Avoided("w1"), c.record("w1"))
		}
		c.stop()
	})
}

// TestRepeatedSuspicionsQuarantine: five suspicions that pass within seconds are enough, without
// any loss.
func TestRepeatedSuspicionsQuarantine(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2")
		c.heartbeat("w1", "w2")
		time.Sleep(10 * time.Second)
		for i := range 5 {
			if c.monitor.Avoided("w1") {
				t.Errorf("avoided after %d suspicions", i)
			}
			c.freeze("w1")
			time.Sleep(2 * time.Second) // the first probe fails, the second one does not
			c.unfreeze("w1")
			time.Sleep(time.Second)
		}
		if avoided := c.monitor.Avoided("w1"); !avoided || len(c.allLosses()) != 0 {
			t.Errorf("avoided %t, want true; record %+v, losses %v", avoided, c.record("w1"), c.allLosses())
		}
		c.stop()
	})
}

// TestQuarantineOfWrongClock: a quarantine that is longer than the longest one is ignored.
func TestQuarantineOfWrongClock(t *testing.T) {
	t.Parallel()
	at := time.Now()
	for left, want := range map[time.Duration]bool{
		-time.Second:                false,
		0:                           false,
		time.Second:                 true,
		5 * time.Minute:             true,
		5*time.Minute + time.Second: false,
		1000 * time.Hour:            false,
	} {
		record := fsm.WorkerHealth{QuarantinedUntil: at.Add(left).UnixMilli()}
		if got := defaultFlapping.quarantined(record, at); got != want {
			t.Errorf("%s left: quarantined %t, want %t", left, got, want)
		}
	}
}

func (c *testCluster) penalize(id string, p *fsm.FlapPenalty) {
	c.Do(&fsm.SuspectWorker{ID: id, At: now(), FlapPenalty: p}, nil)
}

func TestLengthsOfSuccessiveQuarantines(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		s := c.monitor.settings
		for id, x := range map[string]struct {
			penalty *fsm.FlapPenalty
			seconds []int64
		}{
			"w1": {s.Died(), []int64{0, 0, 15, 30}},
			"w2": {s.FailedStart(), []int64{15, 30, 60, 120, 240, 300}},
			"w3": {s.Quarantine(), []int64{300, 300}},
		} {
			for i, want := range x.seconds {
				c.penalize(id, x.penalty)
				if got := max(0, c.record(id).QuarantinedUntil-now()) / 1000; got != want {
					t.Errorf("%s: quarantine %d lasts %d s, want %d s", id, i+1, got, want)
				}
			}
		}
	})
}

func TestAtMostHalfOfTheLiveWorkersAreQuarantined(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		m, logged, reschedules := c.monitor, c.watchLog(), 0
		m.deps.Reschedule = func() { reschedules++ }
		c.penalize("w1", m.settings.Quarantine())
		c.penalize("w3", m.settings.Quarantine())
		c.lose("w3")
		m.UpdateQuarantines()
		c.checkAvoids("one of two", "w1")
		c.pass()
		c.checkAvoids("after the next pass", "w1")
		logged("worker quarantined, it fails repeatedly")
		c.lose("w2")
		m.UpdateQuarantines()
		c.checkAvoids("the only live worker")
		logged("worker quarantine ended")
		if reschedules != 1 {
			t.Errorf("%d reschedules, want 1", reschedules)
		}
	})
}

func TestQuarantineAppliesBeforeTheFirstPass(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.penalize("w1", c.monitor.settings.Quarantine())
		c.penalize("w2", c.monitor.settings.Quarantine())
		c.lose("w2")
		c.stop()
		c.newTerm()
		c.checkAvoids("in a new term", "w1")
		c.Worker("w2")
		c.monitor.Heard("w2")
		c.checkAvoids("after a registration", "w1", "w2")
	})
}
