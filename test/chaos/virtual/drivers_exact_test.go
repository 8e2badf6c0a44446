package virtual

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// exact is a sequence of events without a violation, unless one part is broken.
type exact struct {
	name   string
	broken string
	steps  func(f *fleet)
}

// TestDriverRunsExactly tests sequences of events that random faults seldom cause.
func TestDriverRunsExactly(t *testing.T) {
	for _, x := range []exact{
		{"a worker is frozen while a launch is under way", lateLaunches, lateLaunch},
		{"a leader is thawed and reads heartbeats of its worker", acksUnconfirmed, staleAcks},
		{"a worker is cut off, comes back, and is cut off again", holdsMixed, awayAgain},
		{"a worker starts elsewhere with the same id", newIncarnationFrees, elsewhere},
	} {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			if v := x.run(t, 1, "", hasty); len(v) > 0 {
				t.Errorf("with the rule: %v", v)
			}
			for seed := int64(1); seed <= 30; seed++ { // the order of simultaneous events is not determined by the seed
				if v := x.run(t, seed, x.broken, hasty); slices.ContainsFunc(v,
					func(v violation) bool { return v.kind == "two runs" }) {
					t.Logf("%s, seed %d: %s", x.broken, seed, v[0].text)
					return
				}
			}
			t.Errorf("not caught: %s", x.broken)
		})
	}
}

func (x exact) run(t *testing.T, seed int64, broken string, settings fleetSettings) (out []violation) {
	synctest.Test(t, func(*testing.T) {
		f := newFleet(seed, broken, 3, settings)
		f.runTime = time.Hour
		f.await("three workers", func(s *fsm.State) bool {
			n := 0
			for w := range s.Workers() {
				if w.State == fsm.WorkerAlive {
					n++
				}
			}
			return n == 3 && f.c.leader() != nil
		})
		x.steps(f)
		if broken == "" {
			f.endAll()
		}
		f.close()
		out = f.c.ledger.violations
	})
	return out
}

// await waits until want reports true for the leader's state.
func (f *fleet) await(what string, want func(*fsm.State) bool) {
	for range 3000 {
		if m := f.c.leader(); m != nil {
			if p := m.running(); p != nil && want(p.state.State()) {
				return
			}
		}
		_ = rest(f.ctx, 20*time.Millisecond) // virtual
	}
	f.c.ledger.violate("no progress", "%s: not within a minute", what)
}

// supervised submits n supervised drivers.
func (f *fleet) supervised(n int) {
	for i := range n {
		tag := fmt.Sprintf("exact-%d", i)
		cmd := &fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-", Width: 4}, Key: tag, KeepMS: 1 << 30,
			Driver: driverOf(tag, true)}
		for try := 0; ; try++ {
			ctx, cancel := context.WithTimeout(f.ctx, 5*time.Second)
			_, ok := f.ask(ctx, f.c.any(), cmd, fmt.Sprint(tag, try))
			cancel()
			if ok {
				break
			}
		}
	}
}

// placed submits three drivers, waits until one runs on each worker, and returns one of the
// workers.
func (f *fleet) placed() *driverWorker {
	f.supervised(3)
	var on string
	f.await("three drivers run", func(s *fsm.State) bool {
		n := 0
		for d := range s.Drivers() {
			if d.State == fsm.DriverRunning {
				on = d.WorkerID
				n++
			}
		}
		return n == 3
	})
	f.await("their processes run", func(*fsm.State) bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return len(f.alive) == 3
	})
	return f.present(on)
}

func (f *fleet) relaunched(runs int) {
	f.await("the drivers run again", func(*fsm.State) bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.started >= runs
	})
}

// lateLaunch: drivers are placed on a frozen worker before the leader notices, and elsewhere after
// their holds. Then the worker is thawed, reads the launches, and cannot send anything for a while.
func lateLaunch(f *fleet) {
	k := f.present("w3") // the first drivers are placed there
	f.links.change(func() { f.links.frozen[k.addr] = true })
	f.supervised(4)
	f.await("the frozen worker is lost", func(s *fsm.State) bool {
		w, ok := s.Worker(k.id)
		return ok &&
			w.State == fsm.WorkerDead
	})
	f.relaunched(4)
	time.Sleep(time.Second)
	f.links.change(func() {
		for _, m := range f.c.all() {
			f.links.cut[[2]string{k.addr, m.id}] = true
		}
		delete(f.links.frozen, k.addr)
	})
	time.Sleep(5 * time.Second)
}

// staleAcks: a worker reaches only the leader, which is frozen and replaced. When that is thawed,
// just before the end of the lease, it reads heartbeats that were sent long after the begin of the
// next term, while its raft does not know of that term yet.
func staleAcks(f *fleet) {
	k := f.placed()
	leader := f.c.leader()
	f.impatient.Store(true) // no witness finds the next leader in time, and a late loss would hide the violation
	leader.raftWakesAfter = 300 * time.Millisecond
	for _, m := range f.c.all() {
		if m != leader {
			f.cut(k.addr, true, m)
		}
	}
	leader.freeze()
	time.Sleep(f.settings.lease - time.Second)
	leader.thaw()
	f.relaunched(4)
	time.Sleep(5 * time.Second)
	f.cut(k.addr, false, f.c.all()...)
}

// awayAgain: a worker is cut off until it is lost, comes back, and is cut off again before the
// first hold has ended.
func awayAgain(f *fleet) {
	k := f.placed()
	gone := func(s *fsm.State) bool { w, ok := s.Worker(k.id); return ok && w.State == fsm.WorkerDead }
	f.cut(k.addr, true, f.c.all()...)
	f.await("it is lost", gone)
	f.cut(k.addr, false, f.c.all()...)
	f.await("it is back", func(s *fsm.State) bool { return !gone(s) })
	time.Sleep(5 * time.Second)
	f.cut(k.addr, true, f.c.all()...)
	f.relaunched(4)
	time.Sleep(15 * time.Second)
	f.cut(k.addr, false, f.c.all()...)
}

// elsewhere: a worker is cut off, and another process registers with its id while it still runs.
func elsewhere(f *fleet) {
	k := f.placed()
	f.cut(k.addr, true, f.c.all()...)
	f.next(k.id)
	f.relaunched(4)
	time.Sleep(15 * time.Second)
	f.cut(k.addr, false, f.c.all()...)
}
