package dispatch

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

// relaunched returns a supervised driver in its second run, whose ID differs from the driver's.
func (x *dispatchTest) relaunched(from, to string) *fsm.Driver {
	x.t.Helper()
	first := x.driver(from, true)
	x.Do(&fsm.DriverLost{ID: first.RunID, WorkerID: from, Reason: "its lease has expired"}, nil)
	x.Do(&fsm.ApplyPlan{At: now(), Drivers: []fsm.DriverPlacement{{DriverID: first.ID, WorkerID: to}}}, nil)
	d, _ := x.State().Driver(first.ID)
	if d.RunID == d.ID || d.WorkerID != to {
		x.t.Fatalf("driver %s has run %s on %q, want a new run on %s", d.ID, d.RunID, d.WorkerID, to)
	}
	return d
}

func TestKillOfARelaunchedDriverNamesItsRun(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1", "w2")
	w1, w2 := x.attach("w1"), x.attach("w2")
	d := x.relaunched("w1", "w2")
	x.carry()
	told(t, "w1", w1, "launch "+d.ID+", run "+d.ID)
	told(t, "w2", w2, "launch "+d.ID+", run "+d.RunID)
	x.d.Attach("w2", "1", w2, Inventory{}) // it is older than the launch
	told(t, "w2", w2)

	x.Do(&fsm.KillDriver{ID: d.ID}, nil)
	x.carry()
	told(t, "w1", w1)
	told(t, "w2", w2, "kill "+d.RunID)

	x.Do(&fsm.DriverStateChanged{ID: d.RunID, WorkerID: "w2", State: fsm.DriverKilled, Retained: 1}, nil)
	x.carry()
	if sent := x.d.workers["w2"].sentDrivers; len(sent) != 0 {
		t.Errorf("remembered runs = %v, want none", sent)
	}
}

func TestInventoryTellsTheRunsOfADriverApart(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	d := x.relaunched("w1", "w1")
	l := newFakeConn()
	x.d.Attach("w1", "1", l, Inventory{Drivers: []string{d.ID}})
	x.d.Attach("w1", "1", l, Inventory{})
	told(t, "a worker with the first run", l, "kill "+d.ID, "launch "+d.ID+", run "+d.RunID)

	l = newFakeConn()
	x.d.Attach("w1", "1", l, Inventory{Drivers: []string{d.RunID}})
	told(t, "a worker with the second run", l)

	l = newFakeConn()
	l.forgetful = true
	if got := x.d.Attach("w1", "1", l, Inventory{}).Drivers; !slices.Equal(got, []string{d.RunID}) {
		t.Errorf("unconfirmed runs = %q, want %s", got, d.RunID)
	}
}

func TestLostExecutorIsKilledAndForgotten(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	a, l := x.App(1), x.attach("w1")
	x.Place(a, "w1", "w1")
	x.carry()
	l.heard()
	x.Report(a, 0, fsm.ExecutorLost)
	x.Report(a, 1, fsm.ExecutorExited, 1)
	x.carry()
	told(t, "w1", l, "kill "+a.ID+"/0")
	if sent := x.d.workers["w1"].sentExecutors; len(sent) != 0 {
		t.Errorf("remembered launches = %v, want none", sent)
	}
}

// A new leader has not seen these executors placed.
func TestApplicationEndReachesTheWorkersOfAnEarlierTerm(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1", "w2")
	a := x.App(1)
	x.Place(a, "w1", "w2")
	x.Events()
	w1, w2 := x.attach("w1", key(a, 0)), x.attach("w2", key(a, 1))
	x.Do(&fsm.KillExecutors{AppID: a.ID, IDs: []int{0}}, nil)
	x.Finish(a, fsm.AppFinished)
	x.carry()
	for name, l := range map[string]*fakeConn{"w1": w1, "w2": w2} {
		if got := l.heard(); !slices.Contains(got, "finished "+a.ID) {
			t.Errorf("%s was told %q, want the end of %s", name, got, a.ID)
		}
	}
}

func TestOnlyExecutorsWithoutARecordAreUnknown(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	a := x.App(1)
	x.Place(a, "w1")
	var unknown []fsm.ExecutorKey
	x.d.OnUnknownExecutor = func(k fsm.ExecutorKey) { unknown = append(unknown, k) }
	l := x.attach("w1", key(a, 0), key(a, 7))
	if !slices.Equal(unknown, []fsm.ExecutorKey{key(a, 7)}) || delay.Closed(l.Done()) {
		t.Errorf("unknown executors = %v, want only 7, on a connection that stays open", unknown)
	}
}
