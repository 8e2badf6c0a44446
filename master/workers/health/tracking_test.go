package health

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestWorkOnAWorker(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		check := func(want work) {
			t.Helper()
			if got := c.monitor.workOn(c.State(), c.worker("w1")); got != want {
				t.Errorf("work = %+v, want %+v", got, want)
			}
		}
		runServer := func(name string) {
			var done fsm.DriverSubmittedResult
			c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{
				Cores: 1, MemoryMB: 128, Release: fsmtest.Release, Submitted: now(),
				Server: &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ana", Name: name}},
			}}, &done)
			c.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: "w1"}}}, nil)
		}
		c.setReplaceAfter(0)
		check(work{})
		runServer("first")
		check(work{drivers: true})
		c.runDriver("w1", false)
		runServer("second")
		for _, ms := range []int64{9000, 5000, 7000, 0} {
			c.run(func(a *fsm.App) { a.Admission.ReplaceAfterMS = ms }, "w1")
		}
		check(work{drivers: true, jobs: true, executors: true, replaceAfter: 5 * time.Second})
	})
}

func TestExitIsAwaitedAfterAFailoverAndALateMessage(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		driver := c.runDriver("w1", true)
		c.makeUnreachable()
		c.stop()
		c.newTerm()
		c.sessions["w1"], c.answer = false, func() error { return ErrExited }
		c.pass()
		c.pass("w1")
		got, r := c.driverState(driver), c.record("w1")
		if got != fsm.DriverRunning || r.SuspectReason != exitedReason {
			t.Errorf("driver %s, record %+v; want a RUNNING driver on an exited worker", got, r)
		}
	})
}

func TestSuspicionEndsWithTheRegistration(t *testing.T) {
	for name, change := range map[string]func(c *testCluster){
		"new incarnation": func(c *testCluster) { c.reregister("w1", func(w *fsm.Worker) { w.Incarnation = "2" }) },
		"dead":            func(c *testCluster) { c.lose("w1") },
		"registered again": func(c *testCluster) {
			c.lose("w1")
			c.Worker("w1")
		},
		"replaced at its address": func(c *testCluster) {
			c.lose("w1")
			c.reregister("w1", func(w *fsm.Worker) { w.ID = "new" })
		},
	} {
		t.Run(name, func(t *testing.T) {
			stepwise(t, func(t *testing.T, c *testCluster) {
				c.makeUnreachable()
				c.checkAvoids("before", "w1")
				change(c)
				c.pass()
				c.checkAvoids("afterwards")
			})
		})
	}
}

func TestOutdatedStateRevivesNoWorker(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		outdated := c.State()
		c.lose("w1")
		c.pass()
		c.monitor.deps.State = func() *fsm.State { return outdated }
		c.monitor.Heard("w1")
		if c.monitor.workers["w1"] != nil {
			t.Error("a dead worker is tracked again")
		}
	})
}

func TestRunWaitsForItsProbes(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		var finished atomic.Int64
		c.monitor.deps.Probe = func(context.Context, *fsm.Worker) error {
			time.Sleep(time.Second)
			finished.Add(1)
			return nil
		}
		c.monitor.CheckID(c.ctx, "w1")
		synctest.Wait()
		c.stop()
		if got := finished.Load(); got != 1 {
			t.Errorf("%d probes have returned before Run, want 1", got)
		}
	})
}

func TestNothingIsCommittedAfterTheTerm(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.makeUnreachable()
		index := c.State().Index()
		var cancel func()
		c.ctx, cancel = context.WithCancel(c.ctx)
		cancel()
		c.pass("w1")
		if commits := c.State().Index() - index; commits != 0 {
			t.Errorf("%d commits, want none", commits)
		}
	})
}

func TestWorkIsObservedAfterEachProbeThatCanRemoveAWorker(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.runDriver("w1", true)
		for _, result := range []outcome{refused, timedOut, reaped} {
			w := &tracked{record: c.worker("w1"), signals: signals{probe: probeResult{outcome: result}}}
			if c.monitor.observe(c.State(), w, false).work.empty() {
				t.Errorf("outcome %d: a worker with a driver counts as empty", result)
			}
		}
	})
}

func TestSmallClusterReconnectsAtOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		defer c.stop()
		if c.monitor.Reconnecting() {
			t.Error("the only worker is said to be waiting for its turn")
		}
	})
}

func TestStallLongerThanTheTimeoutCostsNothing(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		stall := sync.OnceFunc(func() { time.Sleep(2 * time.Minute) })
		c.monitor.deps.State = func() *fsm.State {
			stall()
			return c.State()
		}
		c.refusing = true
		c.begin()
		time.Sleep(2*time.Minute + checkInterval)
		c.checkAvoids("after the stall")
		if got := c.allLosses(); len(got) > 0 {
			t.Errorf("losses %v, want none", got)
		}
	})
}
