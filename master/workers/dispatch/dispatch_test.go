package dispatch

import (
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/lib/delay"
)

// fakeConn writes down what a worker would be told.
type fakeConn struct {
	mu        sync.Mutex
	said      []string
	end       chan struct{}
	forgetful bool
}

var _ Conn = (*fakeConn)(nil)

func newFakeConn() *fakeConn { return &fakeConn{end: make(chan struct{})} }

func (l *fakeConn) say(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.said = append(l.said, fmt.Sprintf(format, args...))
}

func (l *fakeConn) LaunchExecutor(a *fsm.App, e *fsm.Executor) { l.say("launch %s/%d", a.ID, e.ID) }
func (l *fakeConn) KillExecutor(k fsm.ExecutorKey)             { l.say("kill %s/%d", k.AppID, k.ID) }
func (l *fakeConn) LaunchDriver(d *fsm.Driver)                 { l.say("launch %s, run %s", d.ID, d.RunID) }
func (l *fakeConn) KillDriver(run string)                      { l.say("kill %s", run) }
func (l *fakeConn) ApplicationFinished(appID string)           { l.say("finished %s", appID) }
func (l *fakeConn) Decommission()                              { l.say("decommission") }
func (l *fakeConn) Recommission()                              { l.say("recommission") }
func (l *fakeConn) OmitsFinished() bool                        { return l.forgetful }
func (l *fakeConn) Done() <-chan struct{}                      { return l.end }
func (l *fakeConn) Close() {
	if !delay.Closed(l.end) {
		close(l.end)
	}
}

// heard returns what was said since the last call, in alphabetical order.
func (l *fakeConn) heard() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := l.said
	l.said = nil
	slices.Sort(out)
	return out
}

type dispatchTest struct {
	*fsmtest.Machine
	t *testing.T
	d *Dispatcher
}

func newDispatchTest(t *testing.T, workers ...string) *dispatchTest {
	x := &dispatchTest{t: t, Machine: fsmtest.New(t)}
	x.d = New(fsmtest.Logger(), x.State)
	for _, w := range workers {
		x.Worker(w)
	}
	return x
}

// carry hands the Dispatcher what happened.
func (x *dispatchTest) carry() {
	for _, ev := range x.Events() {
		x.d.Handle(ev)
	}
}

func (x *dispatchTest) attach(worker string, listed ...fsm.ExecutorKey) *fakeConn {
	l := newFakeConn()
	w, _ := x.State().Worker(worker)
	x.d.Attach(worker, w.Incarnation, l, Inventory{Executors: listed})
	return l
}

func told(t *testing.T, who string, l *fakeConn, want ...string) {
	t.Helper()
	if got := l.heard(); !reflect.DeepEqual(got, want) && len(got)+len(want) > 0 {
		t.Errorf("%s was told %q, want %q", who, got, want)
	}
}

func TestAttachSendsExactlyTheDifference(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1", "w2")
	a, over := x.App(1), x.App(2)
	x.Place(a, "w1", "w1", "w1", "w2") // 0 is running, 1 was sent by the last leader, 2 was not; 3 is another worker's
	x.Report(a, 0, fsm.ExecutorRunning)
	x.Finish(over, fsm.AppFinished)
	l := newFakeConn()
	x.d.Attach("w1", "1", l, Inventory{
		Executors: []fsm.ExecutorKey{key(a, 0), key(a, 1), key(a, 9), key(over, 0)},
		Apps:      []string{a.ID, over.ID, "app-unknown"},
	})
	told(t, "w1", l, "finished "+over.ID, "finished app-unknown", "kill "+a.ID+"/9", "kill "+over.ID+"/0",
		"launch "+a.ID+"/2")
	x.carry() // all of it was covered
	told(t, "w1", l)
}

// A JVM worker's list has nothing of an executor that ended while there was no leader: what the
// last leader may have launched is not launched again under the same number (found by test/chaos/fault,
// seed 2).
func TestWhatAnotherLeaderMayHaveLaunchedIsGivenUp(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	a := x.App(1)
	x.Place(a, "w1", "w1", "w1") // 0 is running, 1 is in the list, 2 was launched and has ended, or was not launched
	x.Report(a, 0, fsm.ExecutorRunning)
	x.carry()
	l := newFakeConn()
	l.forgetful = true
	unclear := x.d.Attach("w1", "1", l, Inventory{Executors: []fsm.ExecutorKey{key(a, 0), key(a, 1)}})
	told(t, "w1", l)
	if !slices.Equal(unclear.Executors, []fsm.ExecutorKey{key(a, 2)}) {
		t.Errorf("unclear: %v", unclear)
	}
	x.Place(a, "w1") // not carried yet: it is new on the connection that is in use
	unclear = x.d.Attach("w1", "1", l, Inventory{Executors: []fsm.ExecutorKey{key(a, 0), key(a, 1)}})
	if len(unclear.Executors) > 0 {
		t.Errorf("unclear: %v", unclear)
	}
	told(t, "w1", l, "launch "+a.ID+"/3")
}

func TestEventsAfterAttachAreSentOnce(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1", "w2")
	a := x.App(1)
	w1, w2 := x.attach("w1"), x.attach("w2")
	x.carry()
	x.Place(a, "w1", "w2")
	x.carry()
	told(t, "w1", w1, "launch "+a.ID+"/0")
	told(t, "w2", w2, "launch "+a.ID+"/1")
	x.Report(a, 0, fsm.ExecutorRunning)
	x.Do(&fsm.KillExecutors{AppID: a.ID, IDs: []int{0}}, nil)
	x.Do(&fsm.DecommissionWorker{ID: "w2"}, nil)
	x.carry()
	told(t, "w1", w1, "kill "+a.ID+"/0")
	told(t, "w2", w2, "decommission", "kill "+a.ID+"/1")
}

// A worker that registered through three masters shows its list three times; the second may have
// been made before the launch that answered the first arrived. It must not be sent again
// (docs/internals/spark-protocol.md, "Launching executors").
func TestRepeatedInventoryLaunchesNothingTwice(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	a := x.App(1)
	l := x.attach("w1")
	x.carry()
	x.Place(a, "w1", "w1")
	x.carry()
	told(t, "w1", l, "launch "+a.ID+"/0", "launch "+a.ID+"/1")
	x.Place(a, "w1") // not carried yet
	x.d.Attach("w1", "1", l, Inventory{Executors: []fsm.ExecutorKey{key(a, 0)}})
	told(t, "w1", l, "launch "+a.ID+"/2")
	x.carry()
	told(t, "w1", l)
	if delay.Closed(l.Done()) {
		t.Error("the connection in use was closed")
	}
	x.Report(a, 0, fsm.ExecutorRunning)
	x.Do(&fsm.KillExecutors{AppID: a.ID, IDs: []int{1}}, nil)
	x.carry()
	if w, _ := x.d.lock("w1"); len(w.sentExecutors) != 1 {
		t.Errorf("launches are remembered permanently: %v", w.sentExecutors)
	} else {
		w.mu.Unlock()
	}
}

// On another connection what was sent on the last one may be lost, so it is sent again unless the
// worker lists it.
func TestNewConnectionReplacesTheOld(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	a := x.App(1)
	old := x.attach("w1")
	x.carry()
	x.Place(a, "w1", "w1")
	x.carry()
	told(t, "w1", old, "launch "+a.ID+"/0", "launch "+a.ID+"/1")
	l := x.attach("w1", key(a, 1))
	if !delay.Closed(old.Done()) {
		t.Error("the old connection stayed open")
	}
	told(t, "w1", l, "launch "+a.ID+"/0")
	x.Place(a, "w1")
	x.carry()
	told(t, "w1 on its old connection", old)
	told(t, "w1", l, "launch "+a.ID+"/2")
}

func TestLostWorkerIsDropped(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	l := x.attach("w1")
	if connection, ok := x.d.Conn("w1"); !ok || connection != l {
		t.Fatal("not attached")
	}
	x.Do(&fsm.WorkerLost{ID: "w1", Reason: "test"}, nil)
	x.carry()
	if _, ok := x.d.Conn("w1"); ok || !delay.Closed(l.Done()) {
		t.Error("the connection of a lost worker stayed")
	}
	if n := len(x.d.workers); n != 0 {
		t.Errorf("%d workers are left", n)
	}
	for _, id := range []string{"w1", "never seen"} {
		x.d.Conn(id)
		x.d.send(id, 99, func(*worker) { t.Error("told") })
	}
	if n := len(x.d.workers); n != 0 {
		t.Errorf("questions added %d workers", n)
	}
}

// A new incarnation of a worker is registered, which ends the old one, and attached before the
// event of that end is handled.
func TestEndOfAnEarlierIncarnationKeepsTheNewConnection(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	old := x.attach("w1")
	x.carry()
	w, _ := x.State().Worker("w1")
	again := *w
	again.Incarnation = "2"
	x.Do(&fsm.RegisterWorker{Worker: again}, nil)
	l := x.attach("w1")
	x.carry()
	if !delay.Closed(old.Done()) || delay.Closed(l.Done()) {
		t.Errorf("closed: old %v, new %v", delay.Closed(old.Done()), delay.Closed(l.Done()))
	}
	if _, ok := x.d.Conn("w1"); !ok {
		t.Error("the new connection is not used")
	}
}

// A worker that is declared lost between its list and its attachment must come back: it is
// dead in the state.
func TestLostWorkerIsNotAttached(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	x.Do(&fsm.WorkerLost{ID: "w1", Reason: "test"}, nil)
	l := x.attach("w1")
	x.carry()
	if _, ok := x.d.Conn("w1"); ok || !delay.Closed(l.Done()) {
		t.Error("a dead worker was attached")
	}
	x.attach("w1") // its end has been handled already
	if n := len(x.d.workers); n != 0 {
		t.Errorf("%d workers are left", n)
	}
}

func TestApplicationEndReachesThoseThatRanIt(t *testing.T) {
	t.Parallel()
	const many = 150 // more than the event of the end has executors
	x := newDispatchTest(t)
	connections := map[string]*fakeConn{}
	var ran []string
	for i := range many {
		id := fmt.Sprintf("w%03d", i)
		x.Worker(id)
		connections[id] = x.attach(id)
		ran = append(ran, id)
	}
	x.Worker("idle")
	idle := x.attach("idle")
	a := x.App(1)
	x.Place(a, ran...)
	x.Report(a, 0, fsm.ExecutorExited, 0)
	x.carry()
	for _, l := range connections {
		l.heard()
	}
	x.Finish(a, fsm.AppFinished)
	x.carry()
	told(t, "idle", idle)
	told(t, "w000", connections["w000"], "finished "+a.ID) // its executor has ended
	for i := 1; i < many; i++ {
		told(t, ran[i], connections[ran[i]], "finished "+a.ID, fmt.Sprintf("kill %s/%d", a.ID, i))
	}
	if len(x.d.used) != 0 {
		t.Error("ended applications are remembered")
	}
}

func TestAttachTellsOfDecommission(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	x.Do(&fsm.DecommissionWorker{ID: "w1"}, nil)
	told(t, "w1", x.attach("w1"), "decommission")
}

func TestCloseAll(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1", "w2")
	a, b := x.attach("w1"), x.attach("w2")
	x.d.CloseAll()
	if !delay.Closed(a.Done()) || !delay.Closed(b.Done()) {
		t.Error("a connection outlives the term")
	}
}

// The scheduler asks for connections, sessions attach, and events come in, all at once.
func TestDispatcherFromAllSides(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	a := x.App(1)
	x.carry()
	var wg sync.WaitGroup
	wg.Go(func() {
		for range 200 {
			x.attach("w1", key(a, 0))
		}
	})
	wg.Go(func() {
		for range 200 {
			x.d.Conn("w1")
		}
	})
	for i := range 20 {
		x.Place(a, "w1")
		x.Report(a, i, fsm.ExecutorExited, 0)
		if i%5 == 0 {
			w, _ := x.State().Worker("w1")
			again := *w
			again.Incarnation += "+"
			x.Do(&fsm.RegisterWorker{Worker: again}, nil)
		}
		x.carry()
	}
	wg.Wait()
	last := x.attach("w1")
	if connection, ok := x.d.Conn("w1"); !ok || connection != last {
		t.Error("the last connection is not the one in use")
	}
}

// driver submits a driver and places it.
func (x *dispatchTest) driver(worker string, supervise bool) *fsm.Driver {
	x.t.Helper()
	var out fsm.DriverSubmittedResult
	x.Do(&fsm.SubmitDriver{
		Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: fsmtest.Release, Supervise: supervise},
		ID:     fsm.IDPattern{Prefix: "driver-"},
	}, &out)
	x.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: out.DriverID, WorkerID: worker}}}, nil)
	d, _ := x.State().Driver(out.DriverID)
	return d
}

func TestDriversAreDispatched(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	known := x.driver("w1", false)  // in the worker's list
	sent := x.driver("w1", false)   // not: a Firesteel worker is sent it again, which is harmless
	killed := x.driver("w1", false) // its end was asked for before the worker was told of it
	x.Do(&fsm.KillDriver{ID: killed.ID}, nil)
	x.carry()
	l := newFakeConn()
	unclear := x.d.Attach("w1", "1", l, Inventory{Drivers: []string{known.ID, "driver-77"}})
	told(t, "w1", l, "kill driver-77", "launch "+sent.ID+", run "+sent.ID)
	if !slices.Equal(unclear.Drivers, []string{killed.ID}) {
		t.Errorf("unclear: %v", unclear.Drivers)
	}
	late := x.driver("w1", false)
	x.carry()
	told(t, "w1", l, "launch "+late.ID+", run "+late.ID)
	// The inventory was made before the launches reached the worker.
	x.d.Attach("w1", "1", l, Inventory{Drivers: []string{known.ID}})
	told(t, "w1", l)
	x.Do(&fsm.KillDriver{ID: known.ID}, nil)
	x.carry()
	told(t, "w1", l, "kill "+known.ID)
	again := newFakeConn() // the next leader's: the wish has outlived the last one
	x.d.Attach("w1", "1", again, Inventory{Drivers: []string{known.ID, sent.ID, late.ID}})
	told(t, "w1", again, "kill "+known.ID)
}

func TestRunOfARelaunchedDriverIsForgotten(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	x.attach("w1")
	d := x.driver("w1", true)
	x.Do(&fsm.DriverLost{ID: d.RunID, WorkerID: "w1", Reason: "its lease has expired"}, nil)
	x.carry()
	if sent := x.d.workers["w1"].sentDrivers; len(sent) != 0 {
		t.Errorf("the runs %v are remembered", sent)
	}
}

// A JVM worker's list has nothing of a driver that ended while there was no leader: it may have
// run, so it is given up.
func TestDriversOfAWorkerThatForgetsAreGivenUp(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	d := x.driver("w1", true)
	x.carry()
	l := newFakeConn()
	l.forgetful = true
	if unclear := x.d.Attach("w1", "1", l, Inventory{}); !slices.Equal(unclear.Drivers, []string{d.RunID}) {
		t.Errorf("unclear: %v", unclear.Drivers)
	}
	told(t, "w1", l)
}

// TestDriversHeldAndTakenBack: a held driver stays with its lost worker for a while, without a run
// on any. What happens next to that worker must be taken.
func TestDriversHeldAndTakenBack(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t)
	register := &fsm.RegisterWorker{Worker: fsm.Worker{
		ID: "w1", Host: "host-w1", Port: 7000, Cores: 8, MemoryMB: 8192, Kind: fsm.WorkerFiresteel,
		Releases: []string{fsmtest.Release}, Incarnation: "1", Registered: now(), DriverLeaseMS: 1000,
	}}
	x.Do(register, nil)
	l := x.attach("w1")
	drv := x.driver("w1", true)
	x.carry()
	told(t, "w1", l, "launch "+drv.ID+", run "+drv.RunID)
	x.Do(&fsm.WorkerLost{ID: "w1", Incarnation: "1", MayStillRun: true}, nil)
	x.Do(register, nil)
	carried := make(chan struct{})
	go func() {
		defer close(carried)
		x.carry()
	}()
	select {
	case <-carried:
	case <-time.After(patience):
		t.Fatal("an event of a lost worker's driver holds up all that follow")
	}
	x.Do(&fsm.WorkerReport{ID: "w1", Incarnation: "1", Drivers: []string{drv.RunID}}, nil)
	l = newFakeConn()
	x.d.Attach("w1", "1", l, Inventory{Drivers: []string{drv.RunID}})
	told(t, "w1", l)
	if d, ok := x.State().Driver(drv.ID); !ok || d.State != fsm.DriverRunning {
		t.Errorf("taken back: %+v", d)
	}
}

// An application that ends while a worker connects: the worker has its files, and is told,
// whichever comes first.
func TestApplicationEndsDuringAttach(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	a := x.App(1)
	x.carry()
	ends := sync.OnceFunc(func() {
		x.Finish(a, fsm.AppFinished)
		x.carry()
	})
	x.d.state = func() *fsm.State {
		s := x.State()
		ends() // after Attach has read the state
		return s
	}
	l := newFakeConn()
	x.d.Attach("w1", "1", l, Inventory{Apps: []string{a.ID}})
	told(t, "w1", l, "finished "+a.ID)
}

// A session of an earlier incarnation that comes late does not take the place of the present one.
func TestAttachOfAnEarlierIncarnation(t *testing.T) {
	t.Parallel()
	x := newDispatchTest(t, "w1")
	l := x.attach("w1")
	late := newFakeConn()
	x.d.Attach("w1", "0", late, Inventory{Executors: []fsm.ExecutorKey{{AppID: "app-unknown"}}})
	told(t, "the earlier one", late)
	if conn, ok := x.d.Conn("w1"); !ok || conn != l || !delay.Closed(late.end) {
		t.Errorf("the worker is spoken to on %v, open: %v; the late session is closed: %v", conn, ok,
			delay.Closed(late.end))
	}
}
