package health

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func workerIDs(n int) []string {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf("w%02d", i)
	}
	return ids
}

// deadCount returns the number of workers that are committed as dead.
func (c *testCluster) deadCount() int {
	n := 0
	for w := range c.State().Workers() {
		if w.State == fsm.WorkerDead {
			n++
		}
	}
	return n
}

// TestFewFailuresDoNotPause: three of ten workers that fail at once are removed as fast as one.
func TestFewFailuresDoNotPause(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(10)
		c := newTestCluster(t, ids...)
		c.heartbeat(ids...)
		time.Sleep(10 * time.Second)
		c.freeze(ids[:3]...)
		time.Sleep(4 * time.Second)
		if pause := c.State().RemovalPause(); c.deadCount() != 3 || pause.Since != 0 {
			t.Errorf("%d workers lost, want 3; pause %+v, want none", c.deadCount(), pause)
		}
		c.stop()
	})
}

// TestMassFailurePausesRemovals: if a rack fails, its workers are avoided at once, and removed
// after the pause.
func TestMassFailurePausesRemovals(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const failed = 8
		ids := workerIDs(20)
		c := newTestCluster(t, ids...)
		c.heartbeat(ids...)
		time.Sleep(10 * time.Second)
		frozenAt := time.Now()
		c.freeze(ids[:failed]...)
		time.Sleep(config.DefaultFailures.MassLossHold)
		pause := c.State().RemovalPause()
		if c.deadCount() != 0 || pause.Since == 0 || pause.Suspects < 5 || pause.Workers != 20 ||
			pause.Until-pause.Since != config.DefaultFailures.MassLossHold.Milliseconds() {
			t.Errorf("%d workers lost, want none; pause %+v", c.deadCount(), pause)
		}
		for i, id := range ids {
			avoided, suspected := c.monitor.Avoided(id), c.record(id).SuspectedSince != 0
			if avoided != (i < failed) || suspected != (i < failed) {
				t.Errorf("%s: avoided %t, record %+v", id, avoided, c.record(id))
			}
		}
		for c.deadCount() < failed {
			time.Sleep(100 * time.Millisecond)
		}
		if d := time.Since(frozenAt); d > config.DefaultFailures.MassLossHold+6*time.Second {
			t.Errorf("removed after %s", d)
		}
		time.Sleep(time.Minute)
		if pause := c.State().RemovalPause(); pause != (fsm.RemovalPause{}) || c.deadCount() != failed {
			t.Errorf("%d workers lost, want %d; pause %+v, want none", c.deadCount(), failed, pause)
		}
		c.freeze(ids[failed+1])
		time.Sleep(4 * time.Second)
		if c.deadCount() != failed+1 {
			t.Error("a single failure after the pause is not detected in 4 s")
		}
		c.stop()
	})
}

// TestPauseEndsWhenWorkersAnswer: a network outage of ten seconds costs no worker.
func TestPauseEndsWhenWorkersAnswer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(20)
		c := newTestCluster(t, ids...)
		c.heartbeat(ids...)
		time.Sleep(10 * time.Second)
		c.freeze(ids...)
		time.Sleep(10 * time.Second)
		c.unfreeze(ids...)
		time.Sleep(time.Second)
		if pause := c.State().RemovalPause(); c.deadCount() != 0 || pause != (fsm.RemovalPause{}) {
			t.Errorf("%d workers lost, pause %+v, want none", c.deadCount(), pause)
		}
		for _, id := range ids {
			if r := c.record(id); c.monitor.Avoided(id) || r.SuspectedSince != 0 || r.Flaps != 0 {
				t.Errorf("%s: avoided %t, record %+v", id, c.monitor.Avoided(id), r)
			}
		}
		c.stop()
	})
}

// TestPauseIsInherited: a new leader avoids the same workers, and ends the pause when the previous one
// would have.
func TestPauseIsInherited(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(10)
		frozen, healthy := ids[:5], ids[5:]
		c := newTestCluster(t, ids...)
		c.heartbeat(ids...)
		time.Sleep(10 * time.Second)
		c.freeze(frozen...)
		time.Sleep(5 * time.Second)
		first := c.State().RemovalPause()
		c.stop()
		c.locked(func() { clear(c.sessions) }) // no worker has found the new leader yet
		c.newTerm()
		c.locked(func() {
			for _, id := range healthy {
				c.sessions[id] = true
			}
		})
		c.heartbeat(healthy...)
		time.Sleep(time.Millisecond)
		for _, id := range frozen {
			if !c.monitor.Avoided(id) {
				t.Errorf("%s is not avoided by the new leader", id)
			}
		}
		time.Sleep(time.Until(time.UnixMilli(first.Until)) - 300*time.Millisecond)
		pause := c.State().RemovalPause()
		if c.deadCount() != 0 || pause.Since != first.Since {
			t.Errorf("%d workers lost, want none; pause %+v, first %+v", c.deadCount(), pause, first)
		}
		time.Sleep(6 * time.Second)
		if c.deadCount() != 5 {
			t.Errorf("%d workers lost, want 5", c.deadCount())
		}
		c.stop()
	})
}

// TestPauseOfWrongClock: a pause that a leader with a wrong clock has set ends all the same.
func TestPauseOfWrongClock(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		c.stop()
		future := time.Now().Add(1000 * time.Hour).UnixMilli()
		pause := fsm.RemovalPause{Since: future, Until: future + 15000, Suspects: 9, Workers: 9}
		c.Do(&fsm.SetRemovalPause{Pause: pause}, nil)
		c.newTerm()
		c.heartbeat("w1")
		time.Sleep(silenceGrace + time.Second)
		if pause := c.State().RemovalPause(); pause != (fsm.RemovalPause{}) {
			t.Errorf("pause %+v, want none", pause)
		}
		c.stop()
	})
}

// TestPauseIsSavedAgain: a pause that cannot be committed at first is committed later.
func TestPauseIsSavedAgain(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(10)
		c := newTestCluster(t, ids...)
		failures := 3
		c.monitor.deps.SaveRemovalPause = func(_ context.Context, p fsm.RemovalPause) error {
			if failures--; failures >= 0 {
				return errors.New("no quorum")
			}
			return c.Try(&fsm.SetRemovalPause{Pause: p}, nil)
		}
		c.heartbeat(ids...)
		time.Sleep(10 * time.Second)
		c.freeze(ids...)
		time.Sleep(8 * time.Second)
		if c.State().RemovalPause().Since == 0 {
			t.Error("the pause is not committed")
		}
		c.stop()
	})
}

// TestSuccessiveFailuresDoNotPause: workers that fail and return one after the other are not
// counted together.
func TestSuccessiveFailuresDoNotPause(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(4)
		c := newTestCluster(t, ids...)
		c.monitor.settings.flapping.disabled = true
		c.heartbeat(ids...)
		time.Sleep(10 * time.Second)
		for i := range 12 {
			began := time.Now()
			c.failAndReturn(ids[i%4])
			if d := time.Since(began); d > 3400*time.Millisecond || c.State().RemovalPause().Since != 0 {
				t.Errorf("failure %d: removed after %s; pause %+v", i+1, d, c.State().RemovalPause())
			}
			time.Sleep(500 * time.Millisecond)
		}
		c.stop()
	})
}

func TestMassFailureLimitsProbes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(1000)
		c := newTestCluster(t, ids...)
		defer c.stop()
		c.locked(func() { clear(c.sessions); c.refusing = true })
		c.begin()
		time.Sleep(config.DefaultFailures.MassLossHold / 2)
		before := c.probeCount()
		time.Sleep(5 * time.Second)
		if n := c.probeCount() - before; n == 0 || n > 5*1000 || c.deadCount() > 0 {
			t.Errorf("%d probes in 5 s, want up to 1,000 a second; %d lost", n, c.deadCount())
		}
		time.Sleep(time.Until(time.UnixMilli(c.State().RemovalPause().Until)) + time.Second)
		if c.deadCount() != len(ids) {
			t.Errorf("%d workers lost a second after the pause, want all", c.deadCount())
		}
	})
}

func TestVerdictOnTheLeader(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		census census
		want   isolation
	}{
		"no workers":                 {census{silence: time.Hour}, connected},
		"the only worker fails":      {census{workers: 1, failed: 1}, cutOff},
		"one of two fails":           {census{workers: 2, failed: 1}, connected},
		"two of three fail":          {census{workers: 3, failed: 2}, cutOff},
		"three of ten fail":          {census{workers: 10, failed: 3}, connected},
		"four of ten fail":           {census{workers: 10, failed: 4}, doubtful},
		"a fifth fails":              {census{workers: 100, failed: 20}, connected},
		"more than a fifth fails":    {census{workers: 100, failed: 21}, doubtful},
		"all are silent":             {census{workers: 8000, silence: totalSilence}, doubtful},
		"one of two is disconnected": {census{workers: 2, disconnected: 1}, connected},
		"most are disconnected":      {census{workers: 3, disconnected: 2}, lockedOut},
		"the survivor is locked out": {census{workers: 2, failed: 1, disconnected: 1}, lockedOut},
		"the leader reads nothing":   {census{workers: 3, disconnected: 2, busy: true}, connected},
	} {
		if got := assess(x.census, NewSettings(config.Master{})); got != x.want {
			t.Errorf("%s: verdict = %d, want %d", name, got, x.want)
		}
	}
}
