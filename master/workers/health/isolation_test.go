package health

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func TestCensus(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := &Monitor{workers: map[string]*tracked{}, clock: termClock{start: time.Now()}}
		add := func(s state, probe outcome) *tracked {
			w := &tracked{record: &fsm.Worker{}}
			w.state, w.probe.outcome = s, probe
			m.workers[fmt.Sprint(len(m.workers))] = w
			return w
		}
		add(healthy, refused).lastHeard = time.Now()
		add(joining, notProbed)
		add(unreachable, timedOut)
		add(unreachable, refused).record = &fsm.Worker{Pool: "pool", State: fsm.WorkerDecommissioned}
		lockedOutWorkers := []*tracked{add(disconnected, responded), add(disconnected, responded)}
		want := census{workers: 5, silent: 4, failed: 1, disconnected: 2}
		if got := m.count(); got != want {
			t.Errorf("census = %+v, want %+v", got, want)
		}
		m.AddBusySessions(1)
		want.busy, want.wasConnected = true, true
		for _, w := range slices.Repeat(lockedOutWorkers, 10) { // the order of the map varies
			w.lastHeard = time.Now()
			if got := m.count(); got != want {
				t.Fatalf("census = %+v, want %+v", got, want)
			}
			w.lastHeard = time.Time{}
		}
	})
}

func TestIsolated(t *testing.T) {
	t.Parallel()
	for i, want := range map[isolation]bool{connected: false, doubtful: true, cutOff: true, lockedOut: false} {
		if got := (&Monitor{isolation: i}).Isolated(); got != want {
			t.Errorf("verdict %d: Isolated = %t, want %t", i, got, want)
		}
	}
}

func TestResponsesDispelTheDoubtAboutALeader(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		time.Sleep(totalSilence)
		for i, want := range []bool{true, false} {
			c.pass()
			if got := c.monitor.Isolated(); got != want {
				t.Errorf("after pass %d: Isolated = %t, want %t", i+1, got, want)
			}
		}
	})
}

func TestPauseIsLoggedAndCommittedOnce(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.Worker("w4")
		c.monitor.Heard("w4")
		c.answer = func() error { return errTimeout }
		time.Sleep(2 * time.Second)
		c.pass()
		m, logged, index := c.monitor, c.watchLog(), c.State().Index()
		save := m.deps.SaveRemovalPause
		m.deps.SaveRemovalPause = func(context.Context, fsm.RemovalPause) error {
			m.deps.SaveRemovalPause = save
			return errNoQuorum
		}
		assessRepeatedly := func() {
			for range 3 {
				m.assessLeader(c.ctx, c.State())
				synctest.Wait()
			}
		}
		assessRepeatedly()
		logged("mass worker failure suspected, removals paused", "removal pause not committed, retrying")
		time.Sleep(m.settings.massPause)
		if m.observe(c.State(), m.workers["w1"], true).removalsPaused {
			t.Error("removals remain paused after the hold")
		}
		m.Heard("w1")
		assessRepeatedly()
		logged("mass worker failure ended, removals resumed")
		if commits := c.State().Index() - index; commits != 2 {
			t.Errorf("%d commits, want 2", commits)
		}
	})
}

func TestInheritedPauseLastsAtMostTheHold(t *testing.T) {
	t.Parallel()
	mass, s := census{workers: 10, failed: 10}, NewSettings(config.Master{})
	for until, want := range map[int64]int64{5000: 5000, 3_600_000: 16_000} {
		got := nextPause(fsm.RemovalPause{Since: 1, Until: until}, mass, s, time.UnixMilli(1000), true)
		if got.Until != want {
			t.Errorf("a pause until %d ms ends at %d ms, want %d ms", until, got.Until, want)
		}
	}
}
