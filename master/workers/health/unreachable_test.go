package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
)

// newBusyCluster returns a cluster in the newest format whose leader has heard its workers for a while.
func newBusyCluster(t *testing.T, ids ...string) *testCluster {
	c := newTestCluster(t, ids...)
	c.heartbeat(ids...)
	time.Sleep(10 * time.Second)
	return c
}

// run registers an application, and starts an executor on each of the workers. change may be nil.
func (c *testCluster) run(change func(*fsm.App), workers ...string) *fsm.App {
	c.t.Helper()
	request := c.AppRequest(c.State().AppCount() + 1)
	if change != nil {
		change(&request.App)
	}
	var done fsm.AppRegistered
	c.Do(request, &done)
	return c.startExecutors(done.AppID, workers)
}

func (c *testCluster) startExecutors(appID string, workers []string) *fsm.App {
	a, _ := c.State().App(appID)
	c.Place(a, workers...)
	for id := range workers {
		c.Report(a, id, fsm.ExecutorRunning)
	}
	return a
}

// runDriver starts a cluster-mode driver on a worker, and returns its ID.
func (c *testCluster) runDriver(worker string, supervise bool) string {
	c.t.Helper()
	var done fsm.DriverSubmittedResult
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{
		Cores: 1, MemoryMB: 128, Release: fsmtest.Release, Supervise: supervise, Submitted: now(),
	}}, &done)
	c.Do(&fsm.ApplyPlan{At: now(), Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: worker}}}, nil)
	return done.DriverID
}

// setLease restarts an empty worker with a driver lease.
func (c *testCluster) setLease(id string, lease time.Duration) {
	old, _ := c.State().Worker(id)
	next := *old
	next.Incarnation, next.DriverLeaseMS = "2", lease.Milliseconds()
	c.Do(&fsm.RegisterWorker{Worker: next}, nil)
	c.monitor.SessionStarted(id, next.Incarnation, goHeartbeat)
}

func (c *testCluster) setReplaceAfter(d time.Duration) {
	c.monitor.mu.Lock()
	defer c.monitor.mu.Unlock()
	c.monitor.settings.replaceAfter = d
}

func (c *testCluster) driverState(id string) fsm.DriverState {
	d, ok := c.State().Driver(id)
	if !ok {
		d, _ = c.State().CompletedDriver(id)
	}
	return d.State
}

// running returns the number of an application's running executors; 0 if it has ended.
func (c *testCluster) running(a *fsm.App) int {
	if current, ok := c.State().App(a.ID); ok {
		return current.Running
	}
	return 0
}

// outage freezes workers for a time, and lets them return one by one.
func (c *testCluster) outage(length time.Duration, ids ...string) {
	c.freeze(ids...)
	time.Sleep(length)
	for _, id := range ids {
		c.unfreeze(id)
		time.Sleep(time.Second)
	}
	time.Sleep(3 * time.Second)
}

func TestOutageOfMostWorkersCostsNothing(t *testing.T) {
	for _, x := range []struct{ workers, cut int }{{1, 1}, {2, 2}, {3, 2}, {3, 3}, {20, 11}, {20, 20}} {
		t.Run(fmt.Sprintf("%d of %d", x.cut, x.workers), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				ids := workerIDs(x.workers)
				c := newBusyCluster(t, ids...)
				defer c.stop()
				driver, a := c.runDriver(ids[0], false), c.run(nil, ids...)
				for _, seconds := range []time.Duration{2, 5, 10, 25, 40} {
					c.outage(seconds*time.Second, ids[:x.cut]...)
					if len(c.allLosses()) > 0 || c.running(a) != x.workers ||
						c.driverState(driver) != fsm.DriverRunning {
						t.Fatalf("after %d s: losses %v, %d executors", seconds, c.allLosses(), c.running(a))
					}
				}
				if slices.ContainsFunc(ids, c.monitor.Avoided) || c.record(ids[0]).Flaps != 0 {
					t.Errorf("a worker is avoided or penalized afterwards: %+v", c.record(ids[0]))
				}
				c.freeze(ids[:x.cut]...)
				time.Sleep(59 * time.Second)
				if c.deadCount() != 0 || c.running(a) != x.workers {
					t.Errorf("before the timeout: losses %v, %d executors", c.allLosses(), c.running(a))
				}
				time.Sleep(5 * time.Second)
				if c.deadCount() != x.cut || c.driverState(driver) != fsm.DriverError {
					t.Errorf("after the timeout: losses %v, driver %s", c.allLosses(), c.driverState(driver))
				}
			})
		})
	}
}

// The new leader has no sessions, like masters that return before their route to the workers.
func TestFailoverDuringAnOutageCostsNothing(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ids := workerIDs(3)
		c := newBusyCluster(t, ids...)
		defer func() { c.stop() }()
		driver, a := c.runDriver(ids[0], false), c.run(nil, ids...)
		c.freeze(ids...)
		time.Sleep(10 * time.Second)
		c.stop()
		c.locked(func() { clear(c.sessions) })
		c.newTerm()
		c.heartbeat(ids...)
		time.Sleep(20 * time.Second)
		for _, id := range ids {
			c.unfreeze(id)
			c.locked(func() { c.sessions[id] = true })
			time.Sleep(10 * time.Second)
		}
		if len(c.allLosses()) > 0 || c.running(a) != len(ids) || c.driverState(driver) != fsm.DriverRunning {
			t.Errorf("losses %v, %d executors", c.allLosses(), c.running(a))
		}
	})
}

func TestOneUnreachableWorker(t *testing.T) {
	const early, timeout = 3 * time.Second, time.Minute
	spread := func(c *testCluster) *fsm.App { return c.run(nil, "w1", "w2") }
	ofDriver := func(c *testCluster, worker string, supervise bool) *fsm.App {
		driver := c.runDriver(worker, supervise)
		return c.run(func(a *fsm.App) { a.DriverID = driver }, "w1", "w2")
	}
	fill := func(c *testCluster, executors int) { c.run(nil, slices.Repeat([]string{"w2"}, executors)...) }
	for name, x := range map[string]struct {
		start          func(c *testCluster) *fsm.App // its executor 0 is on w1
		executor, dead time.Duration                 // the silence after which it and w1 are given up
	}{
		"dead host":          {spread, early, early},
		"room elsewhere":     {func(c *testCluster) *fsm.App { return c.run(nil, "w1") }, early, early},
		"only executor left": {func(c *testCluster) *fsm.App { fill(c, 7); return spread(c) }, early, early},
		"nowhere to go":      {func(c *testCluster) *fsm.App { fill(c, 8); return c.run(nil, "w1") }, timeout, timeout},
		"other workers reach it": {func(c *testCluster) *fsm.App {
			c.locked(func() { c.cut["w1"] = true })
			return spread(c)
		}, timeout, timeout},
		"client on the same side": {func(c *testCluster) *fsm.App {
			c.freeze("driver:1")
			return spread(c)
		}, timeout, timeout},
		"its driver is there":  {func(c *testCluster) *fsm.App { return ofDriver(c, "w1", false) }, timeout, timeout},
		"its driver elsewhere": {func(c *testCluster) *fsm.App { return ofDriver(c, "w2", false) }, early, early},
		"another driver is there": {func(c *testCluster) *fsm.App {
			c.runDriver("w1", false)
			return spread(c)
		}, early, timeout},
		"many applications have shuffle files there": {func(c *testCluster) *fsm.App {
			c.enableShuffleService("w1")
			for range maxProbedDrivers + 1 {
				c.leaveShuffleFiles("w1")
			}
			return spread(c)
		}, early, timeout},
		"supervised driver without a lease": {func(c *testCluster) *fsm.App {
			c.runDriver("w1", true)
			return spread(c)
		}, early, timeout},
		"supervised driver with a lease": {func(c *testCluster) *fsm.App {
			c.setLease("w1", 20*time.Second)
			c.runDriver("w1", true)
			return spread(c)
		}, early, timeout},
		"its supervised driver is there": {func(c *testCluster) *fsm.App {
			c.setLease("w1", 20*time.Second)
			return ofDriver(c, "w1", true)
		}, timeout, timeout},
		"only the application asks": {func(c *testCluster) *fsm.App {
			c.setReplaceAfter(0)
			return c.run(func(a *fsm.App) { a.Admission.ReplaceAfterMS = 5000 }, "w1", "w2")
		}, 5 * time.Second, timeout},
		"only another application asks": {func(c *testCluster) *fsm.App {
			c.setReplaceAfter(0)
			c.run(func(a *fsm.App) { a.Admission.ReplaceAfterMS = 5000 }, "w1", "w2")
			return spread(c)
		}, timeout, timeout},
		"the free memory is borrowed": {func(c *testCluster) *fsm.App {
			loan := fsm.Loan{Borrower: fsm.Borrower{DriverID: c.runDriver("w2", false)}, MemoryMB: 8000}
			c.Do(&fsm.SetLoans{Workers: []fsm.WorkerLoans{{WorkerID: "w2", Loans: []fsm.Loan{loan}}}}, nil)
			return c.run(nil, "w1")
		}, timeout, timeout},
		"limit of the application": {func(c *testCluster) *fsm.App {
			spread(c)
			return c.run(func(a *fsm.App) { a.Admission.ReplaceAfterMS = 30_000 }, "w1", "w2")
		}, 30 * time.Second, 30 * time.Second},
		"limit of the site": {func(c *testCluster) *fsm.App {
			c.setReplaceAfter(20 * time.Second)
			return c.run(func(a *fsm.App) { a.Admission.ReplaceAfterMS = 5000 }, "w1", "w2")
		}, 20 * time.Second, 20 * time.Second},
		"commands": {func(c *testCluster) *fsm.App {
			r := c.AppRequest(1)
			r.App.DriverRef, r.App.Session = nil, fsm.SessionHash("session")
			var done fsm.TaskAppRegistered
			c.Do(&fsm.RegisterTaskApp{App: r.App, ID: r.ID}, &done)
			return c.startExecutors(done.AppID, []string{"w1", "w2"})
		}, timeout, timeout},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newBusyCluster(t, "w1", "w2")
				defer c.stop()
				a := x.start(c)
				before, began := c.running(a), time.Now()
				c.freeze("w1")
				c.monitor.Hint(c.ctx, "w1")
				check := func(what string, want time.Duration, done func() bool) {
					for !done() && time.Since(began) < 2*timeout {
						time.Sleep(10 * time.Millisecond)
					}
					latest := want + checkCycle + witnessTimeout
					if want == early {
						latest = 3400 * time.Millisecond
					}
					if d := time.Since(began); d < want-goHeartbeat || d > latest {
						t.Errorf("%s given up after %s, want %s", what, d, want)
					}
				}
				check("executor", x.executor, func() bool { return c.running(a) < before })
				if current, ok := c.State().App(a.ID); ok {
					if e, _ := c.State().Executor(current, 0); !e.HostLost || current.Failures != 0 {
						t.Errorf("executor %+v, %d failures", e, current.Failures)
					}
				}
				check("worker", x.dead, func() bool { return c.state("w1") == fsm.WorkerDead })
			})
		})
	}
}

func TestWorkerThatReturnsKeepsItsDriver(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newBusyCluster(t, "w1", "w2", "w3")
		defer c.stop()
		driver := c.runDriver("w1", false)
		own, other := c.run(func(a *fsm.App) { a.DriverID = driver }, "w1", "w2"), c.run(nil, "w1", "w2")
		c.outage(2*time.Second, "w1")
		if c.running(other) != 2 {
			t.Error("an outage of 2 s has cost an executor")
		}
		c.outage(55*time.Second, "w1")
		if c.driverState(driver) != fsm.DriverRunning || c.running(own) != 2 || c.running(other) != 1 {
			t.Errorf("driver %s with %d executors; the other application has %d", c.driverState(driver),
				c.running(own), c.running(other))
		}
		if len(c.allLosses()) > 0 || c.monitor.Avoided("w1") {
			t.Errorf("losses %v, avoided %t", c.allLosses(), c.monitor.Avoided("w1"))
		}
	})
}

func TestLaunchesOnAnUnreachableWorkerAreAbandoned(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newBusyCluster(t, "w1", "w2", "w3")
		defer c.stop()
		c.locked(func() { c.cut["w1"] = true })
		c.freeze("w1")
		time.Sleep(searchTime - time.Second)
		early := c.monitor.Disconnected("w1")
		time.Sleep(2 * time.Second)
		if early || !c.monitor.Disconnected("w1") {
			t.Errorf("abandoned: early %t, on time %t", early, c.monitor.Disconnected("w1"))
		}
		c.freeze("w2")
		time.Sleep(2 * searchTime)
		if c.monitor.Disconnected("w2") {
			t.Error("abandoned while most workers are unreachable")
		}
	})
}

func TestDefaultsKeepAllWorkUntilTheTimeout(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newBusyCluster(t, "w1", "w2", "w3")
		defer c.stop()
		c.setReplaceAfter(config.DefaultFailures.ReplaceAfter)
		a := c.run(nil, "w1", "w2")
		c.freeze("w1")
		time.Sleep(2 * time.Second)
		if !c.monitor.Avoided("w1") || c.record("w1").SuspectedSince == 0 {
			t.Errorf("after 2 s: avoided = %t, record %+v; want a suspect", c.monitor.Avoided("w1"), c.record("w1"))
		}
		time.Sleep(57 * time.Second)
		if c.running(a) != 2 || c.monitor.Disconnected("w1") {
			t.Errorf("after 59 s: %d executors, want 2; launches abandoned: %t", c.running(a),
				c.monitor.Disconnected("w1"))
		}
		time.Sleep(time.Second + checkCycle)
		if reason := c.onlyLoss().reason; !strings.Contains(reason, "(spark.worker.timeout)") {
			t.Errorf("reason = %q, want one that names the timeout", reason)
		}
	})
}

func TestRejectingFirewallRemovesOnlyAnEmptyWorkerEarly(t *testing.T) {
	for name, x := range map[string]struct {
		start func(c *testCluster)
		kept  bool
	}{
		"executor":      {start: func(c *testCluster) { c.run(nil, "w1") }, kept: true},
		"driver":        {start: func(c *testCluster) { c.runDriver("w1", false) }, kept: true},
		"shuffle files": {start: func(c *testCluster) { c.leaveShuffleFiles("w1") }, kept: true},
		"obsolete shuffle files": {start: func(c *testCluster) {
			c.Finish(c.leaveShuffleFiles("w1"), fsm.AppFinished)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newBusyCluster(t, "w1", "w2")
				defer c.stop()
				c.setReplaceAfter(0)
				c.enableShuffleService("w1")
				x.start(c)
				c.locked(func() { c.sessions["w1"], c.refusing = false, true })
				time.Sleep(59 * time.Second)
				if kept := c.state("w1") == fsm.WorkerAlive; kept != x.kept {
					t.Errorf("alive before the timeout: %t, want %t", kept, x.kept)
				}
				time.Sleep(time.Second + checkCycle)
				if !c.onlyLoss().mayStillRun {
					t.Error("a refused connection has counted as proof that the worker has exited")
				}
			})
		})
	}
}
