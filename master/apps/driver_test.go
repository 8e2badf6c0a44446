package apps

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

var errBroken = errors.New("broken pipe")

// driverSide is one connection as its driver sees it.
type driverSide struct {
	how string // found, dialled, relayed

	mu   sync.Mutex
	got  []string
	end  chan struct{}
	fail bool
}

var _ driverConn = (*driverSide)(nil)

func newDriverSide(how string) *driverSide { return &driverSide{how: how, end: make(chan struct{})} }

func (d *driverSide) send(m messages.Message) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fail || delay.Closed(d.end) {
		return errBroken
	}
	d.got = append(d.got, brief(m))
	return nil
}

func (d *driverSide) done() <-chan struct{} { return d.end }

// close is called by this side. It only closes a connection that this side opened.
func (d *driverSide) close() {
	if d.how != "found" {
		d.breaks()
	}
}

func (d *driverSide) breaks() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !delay.Closed(d.end) {
		close(d.end)
	}
}

// heard returns what the driver got since the last call.
func (d *driverSide) heard() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := d.got
	d.got = nil
	return out
}

func brief(m messages.Message) string {
	switch m := m.(type) {
	case *messages.RegisteredApplication:
		return "registered " + m.AppID
	case *messages.MasterChanged:
		return "master " + m.Master.URL()
	case *messages.ExecutorAdded:
		return fmt.Sprintf("added %d on %s", m.ID, m.HostPort)
	case *messages.ExecutorUpdated:
		out := fmt.Sprintf("updated %d %s", m.ID, m.State)
		if m.WorkerHost != "" {
			out += " with " + m.WorkerHost
		}
		return out
	case *messages.WorkerRemoved:
		return "removed worker " + m.ID
	case *messages.ApplicationRemoved:
		return "removed: " + m.Reason
	}
	return m.ClassName()
}

// drivers is the Notifier of a term and the drivers that it talks to.
type drivers struct {
	*fsmtest.Machine
	t      *testing.T
	n      *Notifier
	ctx    context.Context
	cancel context.CancelFunc

	mu      sync.Mutex
	here    *driverSide                 // the connection that the driver opened to this master
	dial    func() (*driverSide, error) // what a dial brings
	relay   func() (*driverSide, error) // what the other masters have
	dials   int
	gone    []string
	refusal error // of the commit that an application has ended
}

const theMaster = "spark://Master@m1:7077"

func newDrivers(t *testing.T) *drivers {
	x := &drivers{t: t, Machine: fsmtest.New(t)}
	x.dial = func() (*driverSide, error) { return nil, errRefused }
	x.relay = func() (*driverSide, error) { return nil, errors.New("no connection there") }
	x.ctx, x.cancel = context.WithCancel(context.Background())
	x.n = &Notifier{ctx: x.ctx, deps: Deps{Log: fsmtest.Logger()}, drivers: map[uint64]*driverNotifier{}, new: x.link}
	x.Worker("w1")
	x.Worker("w2")
	return x
}

func (x *drivers) link(a *fsm.App, takeover bool) *driverNotifier {
	return &driverNotifier{
		log: fsmtest.Logger(), app: a, driver: wire.Address{Host: a.DriverHost,
			Port: a.DriverPort}, takeover: takeover, notices: mailbox.New[notice](),
		relayLost: make(chan struct{}, 1), state: x.State,
		master: func() (messages.Ref, string) {
			return messages.Ref{Name: "Master", Host: "m1", Port: 7077}, "http://m1:8080"
		},
		find: func() (driverConn, bool) {
			x.mu.Lock()
			defer x.mu.Unlock()
			return x.here, x.here != nil && !delay.Closed(x.here.end)
		},
		dial: func(context.Context) (driverConn, error) {
			x.mu.Lock()
			defer x.mu.Unlock()
			x.dials++
			return notNil(x.dial())
		},
		relay: func(context.Context, *driverNotifier) (driverConn, error) {
			x.mu.Lock()
			defer x.mu.Unlock()
			return notNil(x.relay())
		},
		mayLackAnswer: func() bool { return now()-a.Submitted < (2 * time.Minute).Milliseconds() },
		commitGone: func(_ context.Context, a *fsm.App, reason string, looked uint64) error {
			x.mu.Lock()
			defer x.mu.Unlock()
			x.gone = append(x.gone, reason)
			if x.refusal != nil {
				return x.refusal
			}
			return x.Try(vanished(x.State(), a, reason, looked, 10), nil)
		},
	}
}

func notNil(d *driverSide, err error) (driverConn, error) {
	if err != nil {
		return nil, err
	}
	return d, nil
}

func (x *drivers) set(f func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f()
}

// arrives provides the driver a connection that it opened.
func (x *drivers) arrives() *driverSide {
	d := newDriverSide("found")
	x.set(func() { x.here = d })
	return d
}

// carry hands the events to the Notifier and waits until all goroutines are idle.
func (x *drivers) carry() {
	x.t.Helper()
	for _, ev := range x.Events() {
		x.n.Handle(ev)
	}
	synctest.Wait()
}

func (x *drivers) takeOver() {
	x.n.Adopt(x.State())
	synctest.Wait()
}

func (x *drivers) connected() int {
	x.n.mu.Lock()
	defer x.n.mu.Unlock()
	return len(x.n.drivers)
}

func (x *drivers) endTerm() {
	x.cancel()
	x.n.wg.Wait()
}

func (x *drivers) lastEnd() *fsm.App {
	x.t.Helper()
	var last *fsm.App
	for c := range x.State().CompletedApps() {
		last = c.App
	}
	if last == nil {
		x.t.Fatal("no application has ended")
	}
	return last
}

func driverHeard(t *testing.T, d *driverSide, want ...string) {
	t.Helper()
	if got := d.heard(); !reflect.DeepEqual(got, want) && len(got)+len(want) > 0 {
		t.Errorf("the driver got %q, want %q", got, want)
	}
}

func TestRegistrationIsAnsweredOnce(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.arrives()
		a := x.App(1)
		for range 2 { // by way of the other masters
			x.Do(x.AppRequest(1), nil)
		}
		x.carry()
		driverHeard(t, d, "registered "+a.ID)
		time.Sleep(AnnouncedLately - time.Millisecond)
		x.Do(x.AppRequest(1), nil)
		x.carry()
		driverHeard(t, d)
		time.Sleep(15 * time.Second) // it asks again when it has no answer
		x.Do(x.AppRequest(1), nil)
		x.carry()
		driverHeard(t, d, "registered "+a.ID)
	})
}

func TestDriverIsToldWhatChanges(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.arrives()
		a := x.App(1)
		x.carry()
		d.heard()
		dialled := newDriverSide("dialled")
		x.set(func() { x.here, x.dial = nil, func() (*driverSide, error) { return dialled, nil } })
		other := x.App(2)
		x.carry()
		x.Place(a, "w1", "w2")
		x.Place(other, "w1")
		x.Report(a, 0, fsm.ExecutorRunning)
		x.Report(a, 1, fsm.ExecutorFailed, 3)
		x.Place(a, "w1")
		x.Do(&fsm.KillExecutors{AppID: a.ID, IDs: []int{2}, At: now()}, nil)
		x.carry()
		// It is not told of the end of 2, which it asked for, nor of another application's
		// executor.
		driverHeard(t, d, "added 0 on host-w1:7000", "added 1 on host-w2:7000", "updated 0 RUNNING",
			"updated 1 FAILED", "added 2 on host-w1:7000")
		x.Do(&fsm.WorkerLost{ID: "w1", Reason: "gone", At: now()}, nil)
		x.carry()
		driverHeard(t, d, "updated 0 LOST with host-w1", "removed worker w1")
	})
}

func TestTakeoverTellsAllThereIs(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		a := x.App(1)
		x.Place(a, "w1", "w1", "w1", "w2", "w2", "w2")
		x.Report(a, 0, fsm.ExecutorRunning)
		x.Report(a, 1, fsm.ExecutorExited, 1)
		time.Sleep(recentEnds + time.Second) // the end of 1 is long told
		x.Report(a, 2, fsm.ExecutorExited, 1)
		x.Do(&fsm.KillExecutors{AppID: a.ID, IDs: []int{4}, At: now()}, nil)
		x.Report(a, 3, fsm.ExecutorRunning)
		x.Report(a, 5, fsm.ExecutorRunning)
		x.Do(&fsm.DecommissionWorker{ID: "w2", At: now()}, nil)
		side := newDriverSide("dialled")
		x.set(func() { x.dial = func() (*driverSide, error) { return side, nil } })
		x.takeOver()
		driverHeard(t, side, "registered "+a.ID, "master "+theMaster,
			"added 0 on host-w1:7000", "updated 0 RUNNING",
			"added 2 on host-w1:7000", "updated 2 EXITED",
			"added 3 on host-w2:7000", "updated 3 DECOMMISSIONED",
			"added 5 on host-w2:7000", "updated 5 DECOMMISSIONED")
		x.carry() // the events of all this come after the term has begun
		driverHeard(t, side)
		x.Place(a, "w1")
		x.carry()
		driverHeard(t, side, "added 6 on host-w1:7000")
	})
}

// A driver that was answered long ago knows its id. Another driver at its address must not be
// given it.
func TestTakeoverOfAnOldApplicationNamesTheMasterOnly(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		x.App(1)
		x.Events()
		time.Sleep((2 * time.Minute))
		d := x.arrives()
		x.takeOver()
		defer x.endTerm()
		driverHeard(t, d, "master "+theMaster)
	})
}

func TestTakeoverPrefersTheDriversOwnConnection(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		a := x.App(1)
		d := x.arrives()
		x.takeOver()
		driverHeard(t, d, "registered "+a.ID, "master "+theMaster)
		if x.dials != 0 {
			t.Error("it was dialled all the same")
		}
	})
}

func TestBrokenLineIsReplacedAndSynchronised(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		first := x.arrives()
		a := x.App(1)
		x.carry()
		x.Place(a, "w1")
		x.carry()
		driverHeard(t, first, "registered "+a.ID, "added 0 on host-w1:7000")
		time.Sleep(time.Minute)
		second := newDriverSide("dialled")
		x.set(func() { x.dial = func() (*driverSide, error) { return second, nil } })
		x.Report(a, 0, fsm.ExecutorRunning)
		first.breaks()
		synctest.Wait()
		driverHeard(t, second, "registered "+a.ID, "master "+theMaster, "added 0 on host-w1:7000", "updated 0 RUNNING")
		x.carry()
		driverHeard(t, second) // what the events say was part of the beginning
		x.Report(a, 0, fsm.ExecutorExited, 1)
		x.carry()
		driverHeard(t, second, "updated 0 EXITED")
	})
}

// A send that fails leaves events behind it; the application's end must not get lost among them.
func TestEndBehindAFailedSendIsTold(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		first := x.arrives()
		a := x.App(1)
		x.carry()
		x.Place(a, "w1")
		x.Report(a, 0, fsm.ExecutorRunning)
		x.Finish(a, fsm.AppKilled)
		second := newDriverSide("dialled")
		x.set(func() { x.dial = func() (*driverSide, error) { first.breaks(); return second, nil } })
		first.mu.Lock()
		first.fail = true
		first.mu.Unlock()
		x.set(func() { x.here = nil })
		x.carry()
		time.Sleep(time.Second)
		driverHeard(t, second, "removed: KILLED")
	})
}

func TestLineThatBreaksAtOnceIsNotTriedInASpin(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		x.set(func() {
			x.dial = func() (*driverSide, error) {
				d := newDriverSide("dialled")
				d.breaks()
				return d, nil
			}
		})
		x.App(1)
		x.carry()
		time.Sleep(time.Minute)
		x.set(func() {
			if x.dials < 5 || x.dials > 60 {
				t.Errorf("%d dials in a minute", x.dials)
			}
		})
	})
}

func TestDriverThatRefusesIsGone(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.arrives()
		x.App(1)
		x.carry()
		time.Sleep(time.Minute)
		began := time.Now()
		d.breaks()
		synctest.Wait()
		end := x.lastEnd()
		if end.State != fsm.AppFailed || !strings.Contains(end.Message,
			"gone without unregistering: nothing listens at driver:1") {
			t.Errorf("%s: %s", end.State, end.Message)
		}
		if time.Since(began) != 0 {
			t.Errorf("it took %s", time.Since(began))
		}
		x.carry()
		if x.connected() != 0 {
			t.Error("its link is still there")
		}
	})
}

// appOfDriver registers an application from a driver of cluster mode that runs on w1.
func (x *drivers) appOfDriver() (*fsm.App, *fsm.Driver) {
	x.t.Helper()
	var submitted fsm.DriverSubmittedResult
	x.Do(&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: fsmtest.Release, Submitted: now()},
		ID: fsm.IDPattern{Prefix: "driver-"}}, &submitted)
	x.Do(&fsm.ApplyPlan{At: now(), Drivers: []fsm.DriverPlacement{{DriverID: submitted.DriverID, WorkerID: "w1"}}}, nil)
	c := x.AppRequest(1)
	c.App.DriverID = submitted.DriverID
	var done fsm.AppRegistered
	x.Do(c, &done)
	a, _ := x.State().App(done.AppID)
	d, ok := x.State().DriverOf(a)
	if !ok {
		x.t.Fatal("the application has no driver")
	}
	return a, d
}

// The driver unregistered while there was no leader, or was killed: its worker knows, and has not
// reported it yet.
func TestApplicationEndsAsItsDriverInClusterMode(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for driver, want := range map[fsm.DriverState]fsm.AppState{fsm.DriverFinished: fsm.AppFinished,
			fsm.DriverKilled: fsm.AppKilled, fsm.DriverFailed: fsm.AppFailed} {
			x := newDrivers(t)
			_, d := x.appOfDriver()
			x.takeOver()
			time.Sleep(time.Second)
			x.Do(&fsm.DriverStateChanged{ID: d.RunID, State: driver, WorkerID: "w1", At: now(), Retained: 10}, nil)
			x.carry()
			time.Sleep(time.Minute)
			if end := x.lastEnd(); end.State != want || len(x.gone) != 0 {
				t.Errorf("driver %s, application %s, declared gone: %q", driver, end.State, x.gone)
			}
			x.endTerm()
		}
	})
}

// The process of the driver lives on, without Spark. To a new leader, that looks like a firewall.
func TestApplicationThatItsDriverOutlivesEnds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for _, kill := range []bool{false, true} {
			x := newDrivers(t)
			_, d := x.appOfDriver()
			want, reason := fsm.AppFailed, "cannot be reached"
			if kill {
				x.Do(&fsm.KillDriver{ID: d.ID, At: now(), Retained: 10}, nil)
				want, reason = fsm.AppKilled, "gone without unregistering"
			}
			x.takeOver()
			time.Sleep(unregisterGrace + workerGrace + time.Second)
			if kept := x.State().AppCount() == 1; kept == kill {
				t.Errorf("kill %t: the application is kept: %t", kill, kept)
			}
			time.Sleep(driverGrace + lastDriverRetry)
			if end := x.lastEnd(); end.State != want || !strings.Contains(end.Message, reason) {
				t.Errorf("kill %t: %s: %s", kill, end.State, end.Message)
			}
			x.endTerm()
		}
	})
}

func TestAnotherProcessAtTheDriversAddressIsNotTheDriver(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		x.set(func() { x.dial = func() (*driverSide, error) { return nil, fmt.Errorf("ask: %w", errNoDriver) } })
		x.App(1)
		x.takeOver()
		time.Sleep(time.Second)
		if end := x.lastEnd(); end.State != fsm.AppFailed || !strings.Contains(end.Message, "not a Spark driver") {
			t.Errorf("%s: %s", end.State, end.Message)
		}
	})
}

// A new leader that finds a driver gone waits for its message to another master.
func TestUnregistrationInFlightIsAwaited(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		a := x.App(1)
		x.takeOver()
		time.Sleep(100 * time.Millisecond)
		x.Finish(a, fsm.AppFinished)
		x.carry()
		time.Sleep(time.Minute)
		if end := x.lastEnd(); end.State != fsm.AppFinished || len(x.gone) != 0 {
			t.Errorf("%s, declared gone: %q", end.State, x.gone)
		}
	})
}

func TestUnreachableDriverIsWaitedFor(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		x.set(func() { x.dial = func() (*driverSide, error) { return nil, errTimeout } })
		x.App(1)
		x.takeOver()
		time.Sleep(driverGrace - time.Second)
		if x.State().AppCount() != 1 {
			t.Fatal("given up too early")
		}
		time.Sleep(4 * time.Second)
		if end := x.lastEnd(); end.State != fsm.AppFailed ||
			!strings.Contains(end.Message, "cannot be reached for 6") ||
			!strings.Contains(end.Message, errTimeout.Error()) {
			t.Errorf("%s: %s", end.State, end.Message)
		}
		x.set(func() {
			if x.dials < 20 || x.dials > 60 {
				t.Errorf("%d dials in a minute", x.dials)
			}
		})
	})
}

func TestRelayServesWhereADialDoesNot(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for _, err := range []error{errTimeout, errRefused} { // behind an address translation a refusal proves nothing
			x := newDrivers(t)
			via := newDriverSide("relayed")
			x.set(func() {
				x.dial = func() (*driverSide, error) { return nil, err }
				x.relay = func() (*driverSide, error) { return via, nil }
			})
			a := x.App(1)
			x.takeOver()
			driverHeard(t, via, "registered "+a.ID, "master "+theMaster)
			x.set(func() { x.relay = func() (*driverSide, error) { return nil, errors.New("no connection there") } })
			x.Finish(a, fsm.AppFinished)
			via.breaks() // it unregistered with the other master, and closed
			x.carry()
			time.Sleep(time.Minute + driverGrace)
			if len(x.gone) != 0 {
				t.Errorf("declared gone: %q", x.gone)
			}
			x.endTerm()
		}
	})
}

func TestUnregisterAndCloseInOneBreathIsFinished(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.arrives()
		a := x.App(1)
		x.carry()
		d.heard()
		x.Finish(a, fsm.AppFinished) // the connection counts as ended when its last message has taken effect
		d.breaks()
		synctest.Wait()
		x.carry()
		time.Sleep(time.Second)
		if end := x.lastEnd(); end.State != fsm.AppFinished || len(x.gone) != 0 {
			t.Errorf("%s, declared gone: %q", end.State, x.gone)
		}
		driverHeard(t, d)
		if x.connected() != 0 {
			t.Error("its link is still there")
		}
	})
}

func TestEndThatTheDriverDidNotAskForIsTold(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for _, s := range []fsm.AppState{fsm.AppKilled, fsm.AppFailed} {
			x := newDrivers(t)
			d := x.arrives()
			a := x.App(1)
			x.carry()
			d.heard()
			x.Finish(a, s)
			x.carry()
			driverHeard(t, d, "removed: "+s.String())
			x.endTerm()
		}
	})
}

// The state may be ahead of the events: an application that has ended already when its driver is
// connected.
func TestLineThatComesWithTheEnd(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.arrives()
		x.Events() // of the workers
		a := x.App(1)
		x.Finish(a, fsm.AppKilled)
		evs := x.Events()
		x.n.Handle(evs[0]) // AppChanged
		synctest.Wait()
		driverHeard(t, d, "registered "+a.ID) // a driver that is not told so cannot make sense of the end
		for _, ev := range evs[1:] {
			x.n.Handle(ev)
		}
		synctest.Wait()
		driverHeard(t, d, "removed: KILLED")

		b := x.App(2)
		x.Finish(b, fsm.AppKilled)
		x.n.Handle(x.Events()[0])
		time.Sleep(dialTimeout + time.Second) // an event that never comes holds nothing
		if x.connected() != 0 {
			t.Error("a connection waits forever")
		}
	})
}

// Ten executors can fail in a tenth of a second, and the first connection to a driver may take
// longer.
func TestDriverOfAShortApplicationGetsAllMessages(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		a := x.App(1)
		x.Place(a, "w1")
		x.Report(a, 0, fsm.ExecutorFailed, 1)
		x.Finish(a, fsm.AppFailed)
		d := x.arrives()
		x.carry()
		time.Sleep(driverStartup)
		synctest.Wait()
		driverHeard(t, d, "registered "+a.ID, "added 0 on host-w1:7000", "updated 0 FAILED", "removed: FAILED")
	})
}

// With a fixed spark.driver.port the next driver has the address of the last. It must not be
// stopped instead.
func TestSuccessorIsNotToldOfItsPredecessorsEnd(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		first := x.arrives()
		a := x.App(1)
		x.carry()
		driverHeard(t, first, "registered "+a.ID)
		x.set(func() { x.dial = func() (*driverSide, error) { return nil, errTimeout } }) // its host lost its power
		first.breaks()
		time.Sleep(10 * time.Second)
		second := x.arrives()
		again := x.AppRequest(1)
		again.App.Description = []byte("another one")
		var out fsm.AppRegistered
		x.Do(again, &out)
		x.carry()
		time.Sleep(time.Minute)
		for _, s := range second.heard() {
			if strings.HasPrefix(s, "removed") {
				t.Errorf("the new driver got %q", s)
			}
		}
		if _, live := x.State().App(out.AppID); !live || out.AppID == a.ID {
			t.Errorf("its application %s is not live", out.AppID)
		}
	})
}

// spark.master.useAppNameAsAppId: an id may come back at once.
func TestIDThatComesBackIsAnotherApplication(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		d := x.arrives()
		named := func(port int) {
			c := x.AppRequest(port)
			c.ID = fsm.IDPattern{Exact: "nightly"}
			x.Do(c, nil)
		}
		named(1)
		x.carry()
		driverHeard(t, d, "registered nightly")
		a, _ := x.State().App("nightly")
		x.Finish(a, fsm.AppFinished)
		named(2)
		x.carry() // both in one go
		driverHeard(t, d, "registered nightly")
		if x.connected() != 1 || x.State().AppCount() != 1 {
			t.Errorf("%d drivers, %d applications", x.connected(), x.State().AppCount())
		}
	})
}

func TestEndThatCouldNotBeCommittedIsTriedAgain(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		x.set(func() { x.refusal = errors.New("no quorum") })
		x.App(1)
		x.carry()
		time.Sleep(10 * time.Second)
		x.set(func() {
			if len(x.gone) < 3 {
				t.Errorf("tried %d times", len(x.gone))
			}
			x.refusal = nil
		})
		time.Sleep(10 * time.Second)
		if x.lastEnd().State != fsm.AppFailed {
			t.Error("it did not end")
		}
	})
}

func TestDriverThatCannotBeSpokenTo(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		make := x.n.new
		x.n.new = func(a *fsm.App, takeover bool) *driverNotifier {
			l := make(a, takeover)
			l.dialectErr = errors.New("no class table of build 9.9")
			return l
		}
		d := x.arrives() // its own connection shows its dialect
		a := x.App(1)
		x.carry()
		driverHeard(t, d, "registered "+a.ID)
		time.Sleep(time.Minute)
		d.breaks()
		synctest.Wait()
		if end := x.lastEnd(); end.State != fsm.AppFailed ||
			!strings.Contains(end.Message, "cannot be spoken to: no class table of build 9.9") || x.dials != 0 {
			t.Errorf("%s: %s, after %d dials", end.State, end.Message, x.dials)
		}
	})
}

func TestNothingIsSaidAfterTheTerm(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		d := x.arrives()
		a := x.App(1)
		x.carry()
		d.heard()
		x.endTerm()
		x.Place(a, "w1")
		for _, ev := range x.Events() {
			x.n.Handle(ev)
		}
		d.breaks()
		time.Sleep(time.Hour)
		driverHeard(t, d)
		if len(x.gone) != 0 || x.State().AppCount() != 1 {
			t.Error("an ended term still decides")
		}
	})
}

func TestNotifierPassesLostRelaysOn(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		x.arrives()
		a := x.App(1)
		x.carry()
		x.n.PeerGone(wire.Address{Host: "driver", Port: 2})
		l := x.n.drivers[a.Seq]
		if len(l.relayLost) != 0 {
			t.Error("another driver's relay")
		}
		for range 3 {
			x.n.PeerGone(wire.Address{Host: "driver", Port: 1})
		}
		if len(l.relayLost) != 1 {
			t.Error("no signal")
		}
	})
}

// A new leader repeats the ends of the last minute. A driver that is about to register from the
// address of one that is gone must not be stopped by that (found by scripts/chaos).
func TestEndIsNotSentToADriverThatIsGone(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		a := x.App(1)
		x.carry() // refused: gone
		time.Sleep(time.Minute)
		final := x.lastEnd()
		if final == nil || final.ID != a.ID || final.State != fsm.AppFailed {
			t.Fatalf("the application of a driver that is gone: %+v", final)
		}
		x.carry()
		next := newDriverSide("dialled")
		x.link(final, false).tellEnd(next, final)
		driverHeard(t, next)
	})
}

// Only an executor that ended by itself counts against the tasks that ran there. An end is
// uncharged if it has the exit status 56 or names the worker's host, and the latter costs the
// shuffle output of all of that host's executors.
func TestWhichEndsAreChargedToTasks(t *testing.T) {
	t.Parallel()
	code := 143
	for _, tc := range []struct {
		e      fsm.Executor
		status int // 0: none
		host   string
	}{
		{fsm.Executor{State: fsm.ExecutorExited, ExitStatus: &code}, 143, ""},
		{fsm.Executor{State: fsm.ExecutorFailed}, 0, ""},
		{fsm.Executor{State: fsm.ExecutorKilled, ExitStatus: &code}, exitUncharged, ""}, // its worker stopped
		// a refused launch, or its worker does not have it
		{fsm.Executor{State: fsm.ExecutorLost}, exitUncharged, ""},
		{fsm.Executor{State: fsm.ExecutorLost, HostLost: true}, 0, "h"},
		{fsm.Executor{State: fsm.ExecutorDecommissioned}, 0, ""},
		{fsm.Executor{State: fsm.ExecutorDecommissioned, Preemption: &fsm.Preemption{}}, 0, ""},
		{fsm.Executor{State: fsm.ExecutorDecommissioned, Preemption: &fsm.Preemption{Killed: true}}, exitUncharged, ""},
		{fsm.Executor{State: fsm.ExecutorExited, ExitStatus: &code, Preemption: &fsm.Preemption{}}, exitUncharged, ""},
	} {
		tc.e.WorkerHost = "h"
		u := executorUpdated(&tc.e)
		status := 0
		if u.ExitStatus != nil {
			status = *u.ExitStatus
		}
		if status != tc.status || u.WorkerHost != tc.host {
			t.Errorf("%s, host lost: %v: told with exit status %d and host %q, want %d and %q", tc.e.State,
				tc.e.HostLost, status, u.WorkerHost, tc.status, tc.host)
		}
	}
}

var errRefused = fmt.Errorf("dial: %w", syscall.ECONNREFUSED)

func inTime(t *testing.T, test func(t *testing.T)) {
	t.Parallel()
	synctest.Test(t, test)
}

var errTimeout = errors.New("i/o timeout")
