package dispatch

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

func TestLastWordAboutADrainIsTheStates(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	l := newFakeConn()
	x.d.Attach("w1", "1", l, Inventory{Decommissioned: true})
	l.inOrder(t, "recommission")
	x.carry()
	x.Do(&fsm.DecommissionWorker{ID: "w1"}, nil)
	x.Do(&fsm.RecommissionWorker{ID: "w1"}, nil)
	x.carry() // both events, after both commands
	l.inOrder(t, "recommission", "recommission")
	x.d.ConfirmDecommission("w1", l)
	l.inOrder(t, "decommission", "recommission")
	x.d.ConfirmDecommission("w1", newFakeConn()) // of a session that has ended
	l.inOrder(t)
}

func (l *fakeConn) inOrder(t *testing.T, want ...string) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if got := strings.Join(l.said, ", "); got != strings.Join(want, ", ") {
		t.Errorf("told %s, want %q", got, want)
	}
	l.said = nil
}

func TestRecommissionComesBeforeLaunches(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	x.Place(x.App(1), "w1")
	l := newFakeConn()
	x.d.Attach("w1", "1", l, Inventory{Decommissioned: true})
	l.inOrder(t, "recommission", "launch app-0/0")
}

func TestLaunchOnItsWayToADrainedWorker(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	l := x.attach("w1")
	x.Place(x.App(1), "w1")
	x.Do(&fsm.DecommissionWorker{ID: "w1"}, nil)
	x.carry()
	l.inOrder(t, "launch app-0/0", "decommission", "kill app-0/0")
	again := x.attach("w1") // it has not got so far
	again.inOrder(t, "decommission")
}
