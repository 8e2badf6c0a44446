package apps

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestTakeoverPacesOnlyRunningExecutors(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for _, news := range []string{"none", "before", "after"} {
			x := newDrivers(t)
			t.Cleanup(x.endTerm)
			d, a := x.arrives(), x.App(1)
			x.Place(a, "w1", "w1", "w2")
			for id := range 3 {
				x.Report(a, id, fsm.ExecutorRunning)
			}
			if news == "before" {
				x.Report(a, 2, fsm.ExecutorExited, 1)
			}
			x.Events()
			p := &pacer{term: x.ctx, began: time.Now()}
			p.repeated.Store(unpacedExecutors)
			x.n.start(a, usedHosts{}, p)
			synctest.Wait()
			if news == "after" {
				x.Report(a, 2, fsm.ExecutorExited, 1)
				x.carry()
			}
			time.Sleep(repeatInterval)
			synctest.Wait()
			heard := d.heard()
			if news != "none" {
				if !slices.Contains(heard, "updated 2 EXITED") {
					t.Errorf("exit %s the takeover: the driver got only %q", news, heard)
				}
				continue
			}
			if last := heard[len(heard)-1]; last != "updated 0 RUNNING" {
				t.Errorf("after one interval the driver got %q, want one executor", heard)
			}
			time.Sleep(2 * repeatInterval)
			synctest.Wait()
			driverHeard(t, d, "added 1 on host-w1:7000", "updated 1 RUNNING", "added 2 on host-w2:7000",
				"updated 2 RUNNING")
		}
	})
}

// With 10,000 adopted applications, each waits two seconds for its turn.
func TestPacingDoesNotDelayOtherMessages(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d, a := x.arrives(), x.App(1)
		x.Place(a, "w1")
		x.Report(a, 0, fsm.ExecutorRunning)
		x.Events()
		p := &pacer{term: x.ctx, began: time.Now()}
		p.repeated.Store(unpacedExecutors + 10_000)
		x.n.start(a, usedHosts{}, p)
		synctest.Wait()
		d.heard()
		x.Report(a, 0, fsm.ExecutorExited, 1)
		x.carry()
		driverHeard(t, d, "added 0 on host-w1:7000", "updated 0 RUNNING", "updated 0 EXITED")
	})
}

// adoptRunning lets a new leader, which has used up its unpaced repeats, adopt two running executors.
func (x *drivers) adoptRunning(age time.Duration) *driverSide {
	d, a := x.arrives(), x.App(1)
	x.Place(a, "w1", "w2")
	x.Report(a, 0, fsm.ExecutorRunning)
	time.Sleep(age)
	x.Report(a, 1, fsm.ExecutorRunning)
	x.Events()
	p := &pacer{term: x.ctx, began: time.Now()}
	p.repeated.Store(unpacedExecutors)
	x.n.start(a, usedHosts{}, p)
	synctest.Wait()
	d.heard()
	return d
}

func TestLargeTakeoverRepeatsOnlyRecentStarts(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.adoptRunning(recentStarts + time.Second)
		time.Sleep(time.Second)
		driverHeard(t, d, "added 1 on host-w2:7000", "updated 1 RUNNING")
	})
}

func TestRepeatsStopWithTheTerm(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		d := x.adoptRunning(0)
		x.endTerm()
		driverHeard(t, d)
	})
}
