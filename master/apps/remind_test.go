package apps

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestDriverIsRemindedOfADecommission(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.arrives()
		a := x.App(1)
		x.carry()
		x.Place(a, "w1", "w1", "w2")
		for id := range 3 {
			x.Report(a, id, fsm.ExecutorRunning)
		}
		x.carry()
		d.heard()
		time.Sleep(5 * time.Second)
		x.Do(&fsm.DecommissionWorker{ID: "w1", At: now()}, nil)
		x.carry()
		both := []string{"updated 0 DECOMMISSIONED", "updated 1 DECOMMISSIONED"}
		driverHeard(t, d, both...)
		pass := func(by time.Duration) {
			time.Sleep(by)
			synctest.Wait()
		}
		pass(firstReminder - time.Millisecond)
		driverHeard(t, d)
		pass(time.Millisecond)
		again := d.heard() // by timers that end at the same moment
		slices.Sort(again)
		if !slices.Equal(again, both) {
			t.Errorf("told again: %q", again)
		}
		x.Report(a, 0, fsm.ExecutorExited, 0)
		x.carry()
		driverHeard(t, d, "updated 0 EXITED")
		pass(firstReminder)
		driverHeard(t, d, both[1])
		pass(10 * time.Minute) // the repetitions end
		if n := len(d.heard()); n != 4 {
			t.Errorf("told %d times more, want after 8, 16, 32 and 64 s", n)
		}
	})
}

func TestRemindersEnd(t *testing.T) {
	t.Parallel()
	const launched, drained = int64(1_000_000), int64(1_050_000)
	e := func(s fsm.ExecutorState, launched int64) *fsm.Executor {
		return &fsm.Executor{State: s, Launched: launched, Changed: drained}
	}
	for _, tc := range []struct {
		name  string
		e     *fsm.Executor
		after int64
		want  time.Duration
	}{
		{"just now", e(fsm.ExecutorDecommissioned, launched), 0, firstReminder},
		{"a while ago", e(fsm.ExecutorDecommissioned, launched), 20_000, 20 * time.Second},
		{"long ago", e(fsm.ExecutorDecommissioned, launched), 46_000, 0},
		{"an old executor, which has come long ago", e(fsm.ExecutorDecommissioned,
			drained-lastReminder.Milliseconds()), 0, 0},
		{"one that has ended", e(fsm.ExecutorLost, launched), 0, 0},
		{"a clock that went back", e(fsm.ExecutorDecommissioned, launched), -5_000, firstReminder},
	} {
		if got, ok := nextReminder(tc.e, drained+tc.after); got != tc.want || ok != (tc.want > 0) {
			t.Errorf("%s: %s, %v, want %s", tc.name, got, ok, tc.want)
		}
	}
}
