package scheduler_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/scheduler"
)

// driver submits a driver with one core, and returns it after the pools have reacted.
func (c *pooled) driver(job *fsm.DetachedJob) *fsm.Driver {
	var done fsm.DriverSubmittedResult
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: fsmtest.Release, Job: job, Supervise: job != nil}}, &done)
	c.after(0)
	d, _ := c.State().Driver(done.DriverID)
	return d
}

func (c *pooled) appOf(d *fsm.Driver) *fsm.App {
	c.n++
	r := c.AppRequest(c.n)
	r.App.MaxCores, r.App.DriverID = 2, d.ID
	var done fsm.AppRegistered
	c.Do(r, &done)
	a, _ := c.State().App(done.AppID)
	return a
}

// queueAll makes the provider queue the requested instances of a pool.
func (c *pooled) queueAll(pool uint64) {
	for _, in := range c.State().Instances() {
		if in.PoolID == pool && in.State == fsm.InstanceRequested {
			c.Do(&fsm.MoveInstance{Name: in.Name, To: fsm.InstanceLaunching, At: c.in.At}, nil)
			c.Do(&fsm.MoveInstance{Name: in.Name, From: fsm.InstanceLaunching, To: fsm.InstanceQueued, At: c.in.At},
				nil)
		}
	}
}

func changed(p fsm.PoolSpec) *fsm.ConfigurePools {
	p.Options = map[string]string{"image": "new"}
	return &fsm.ConfigurePools{Pools: []fsm.PoolSpec{p}}
}

func TestRetiredWorkerGetsNoNewWork(t *testing.T) {
	c := newPooled(t, pool("a", 2))
	c.app(1)
	c.after(0)
	c.Do(changed(pool("a", 2)), nil)
	c.app(4)
	c.after(0)
	c.want("a RUNNING 1", "a RUNNING 4")
	third := c.app(1)
	c.after(0)
	c.want("a RUNNING 1", "a RUNNING 4")
	c.wantReason(third, scheduler.WaitsForRoom, "a-02 gets no new work, and is replaced when it is empty")
}

func TestSurplusWorkersGetNoNewWork(t *testing.T) {
	c := newPooled(t, pool("a", 2))
	large := c.app(3)
	c.app(1)
	c.app(1)
	c.after(0)
	c.Finish(large, fsm.AppFinished)
	c.want("a RUNNING 1", "a RUNNING 1")
	c.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{pool("a", 1)}}, nil)
	c.app(6)
	c.after(0)
	c.want("a RUNNING 4", "a RUNNING 1")
}

func TestApplicationFinishesBesideItsDriverIfNoPoolCanRunIt(t *testing.T) {
	otherSpark := pool("a", 5)
	otherSpark.Worker.Releases = []string{"other"}
	for name, successor := range map[string]fsm.PoolSpec{"full": pool("a", 1), "unsuitable": otherSpark} {
		c := newPooled(t, pool("a", successor.Max))
		d := c.driver(nil)
		c.Do(changed(successor), nil)
		c.app(3)
		c.driver(nil)
		a := c.appOf(d)
		c.after(0)
		c.want("a RUNNING 3")
		if a, _ = c.State().App(a.ID); a.Cores != 2 {
			t.Errorf("%s: the application of the driver has %d cores", name, a.Cores)
		}
	}
}

func TestStalledDetachedJobMovesToTheNextWorker(t *testing.T) {
	for name, disturb := range map[string]func(*fsm.Driver) fsm.Command{
		"drained": func(d *fsm.Driver) fsm.Command { return &fsm.DecommissionWorker{ID: d.WorkerID} },
		"retired": func(*fsm.Driver) fsm.Command { return changed(pool("a", 1)) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newPooled(t, pool("a", 1))
			d := c.driver(&fsm.DetachedJob{Folder: "job", RequestChunks: 1})
			c.Do(disturb(d), nil)
			c.Do(&fsm.RegisterTaskApp{ID: fsm.IDPattern{Prefix: "array-"}, App: fsm.App{Name: "array", User: "ana",
				Release: fsmtest.Release, MaxCores: fsm.Unlimited, Session: fsm.SessionHash("session"), DriverID: d.ID,
				Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 1, Target: 12}}, Submitted: c.in.At}}, nil)
			c.after(29_000)
			if now, _ := c.State().Driver(d.ID); now.EvictRequested {
				t.Fatal("the driver has had no time to store its results")
			}
			c.after(1000)
			if now, _ := c.State().Driver(d.ID); !now.EvictRequested {
				t.Fatalf("the driver is %+v", now)
			}
			c.Do(&fsm.DriverStateChanged{ID: d.RunID, WorkerID: d.WorkerID, State: fsm.DriverKilled}, nil)
			c.after(0)
			if now, ok := c.State().Driver(d.ID); !ok || now.WorkerID == "" || now.WorkerID == d.WorkerID {
				t.Errorf("the driver is %+v", now)
			}
		})
	}
}

func TestBlockedPoolYieldsToTheNextAndKeepsItsPlaceInTheQueue(t *testing.T) {
	c := newPooled(t, pool("a", 9, "x"), pool("b", 9))
	c.app(4)
	c.app(4, "x")
	c.plan()
	c.queueAll(1)
	c.in.At += fsm.DefaultQueueTimeoutMS - 1
	c.plan()
	c.want("a QUEUED", "a QUEUED")
	c.in.At++
	c.plan()
	c.plan()
	c.want("a QUEUED", "a QUEUED", "b REQUESTED")
	c.in.At += idleAfter
	c.plan()
	c.want("a QUEUED", "a STOPPING", "b REQUESTED") // only pool a can run the second application
}

func TestFailingPoolGrowsOnlyAfterAWorkerHasProvedIt(t *testing.T) {
	c := newPooled(t, pool("a", 9))
	c.Do(&fsm.FailPool{PoolID: 1, Error: "bad image", At: c.in.At}, nil)
	c.app(12)
	c.after(5000)
	c.want("a RUNNING 4")
	c.Do(&fsm.ConfirmPool{PoolID: 1}, nil)
	c.after(0)
	c.want("a RUNNING 4", "a RUNNING 4", "a RUNNING 4")
}

func TestWorkerOfACheckIsKept(t *testing.T) {
	c := newPooled(t, pool("a", 1))
	c.Do(&fsm.AddInstance{Name: "a-check", PoolID: 1, KeptUntil: 10 * idleAfter}, nil)
	c.plan()
	c.after(9 * idleAfter)
	c.want("a RUNNING 0")
	c.after(2 * idleAfter)
	c.want()
}

func TestIdleApplicationWithoutWebUIKeepsOneExecutor(t *testing.T) {
	c := newPooled(t, pool("a", 2))
	a := c.app(8)
	c.after(0)
	c.setIdle(a)
	c.in.Loads[a.Seq] = scheduler.Load{Unobservable: true}
	c.after(idleAfter)
	c.want("a RUNNING 4", "a DRAINING 4")
	for e := range c.State().ExecutorsOn(c.State().Instances()[1].Name) {
		c.Report(a, e.ID, fsm.ExecutorExited, 0)
	}
	c.after(2 * dataAfter)
	c.want("a RUNNING 4")
}

// withQueue returns a state with queued instances, and an application that needs some cores.
func withQueue(instances, cores int) *fsm.State {
	spec := pool("a", instances)
	spec.Min = instances
	commands := []fsm.Command{&fsm.RaiseFormat{To: fsm.NewestFormat()},
		&fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}}}
	for i := range instances {
		name := fmt.Sprintf("a-%04d", i)
		commands = append(commands, &fsm.AddInstance{Name: name, PoolID: 1},
			&fsm.MoveInstance{Name: name, To: fsm.InstanceLaunching},
			&fsm.MoveInstance{Name: name, From: fsm.InstanceLaunching, To: fsm.InstanceQueued})
	}
	if cores > 0 {
		r := new(fsmtest.Machine).AppRequest(1)
		r.App.MaxCores = cores
		commands = append(commands, r)
	}
	return fsm.New(fsm.Config{}).State().Assume(commands...)
}

func TestPlanningIsLinear(t *testing.T) {
	allocated := func(instances int) int64 {
		s := withQueue(instances, 4*instances)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		plan := scheduler.PlanPools(s, scheduler.DefaultSettings(), scheduler.PoolInput{At: 1})
		runtime.ReadMemStats(&after)
		if len(plan.Start)+len(plan.Changes) > 0 {
			t.Errorf("the plan is %+v", plan)
		}
		return int64(after.TotalAlloc - before.TotalAlloc)
	}
	if small, large := allocated(200), allocated(2000); large > 15*small {
		t.Errorf("a plan allocates %d bytes for 200 instances, and %d for 2,000", small, large)
	}
}

func BenchmarkPlanPools(b *testing.B) {
	for _, cores := range []int{0, 400, 8000} {
		b.Run(fmt.Sprintf("2000 queued, %d cores pending", cores), func(b *testing.B) {
			s := withQueue(2000, cores)
			for b.Loop() {
				scheduler.PlanPools(s, scheduler.DefaultSettings(), scheduler.PoolInput{At: 1})
			}
		})
	}
}

func TestExecutorsLeaveTheRetiredWorkerOfTheirDriverIfAPoolCanGrow(t *testing.T) {
	c := newPooled(t, pool("a", 2))
	d := c.driver(nil)
	c.Do(changed(pool("a", 2)), nil)
	c.appOf(d)
	wantEqual(t, "executors on the retired worker",
		scheduler.Plan(c.State(), scheduler.DefaultSettings(), scheduler.Input{}).Plan.Executors, nil)
	c.after(0)
	c.want("a RUNNING 1", "a RUNNING 2")
}

func (c *pooled) placements(exclude func(string) bool) []fsm.ExecutorPlacement {
	return scheduler.Plan(c.State(), scheduler.DefaultSettings(), scheduler.Input{Exclude: exclude}).Plan.Executors
}

// native registers an array of tasks. driverID is empty unless it is detached.
func (c *pooled) native(driverID string, tasks int) *fsm.App {
	var done fsm.TaskAppRegistered
	c.Do(&fsm.RegisterTaskApp{ID: fsm.IDPattern{Prefix: "array-"}, App: fsm.App{Name: "array", User: "ana",
		Release: fsmtest.Release, MaxCores: fsm.Unlimited, Session: fsm.SessionHash("session"), DriverID: driverID,
		Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 1, Target: tasks}}, Submitted: c.in.At}}, &done)
	a, _ := c.State().App(done.AppID)
	return a
}

func TestWhenExecutorsStartOnTheRetiredWorkerOfTheirDriver(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		change   func(c *pooled, a *fsm.App)
		excluded bool
		want     int
	}{
		{name: "new pool fails", want: 2, change: func(c *pooled, _ *fsm.App) {
			c.Do(&fsm.FailPool{PoolID: 2, Error: "bad image", At: 1}, nil)
		}},
		{name: "new pool fails, and the worker is excluded", excluded: true, change: func(c *pooled, _ *fsm.App) {
			c.Do(&fsm.FailPool{PoolID: 2, Error: "bad image", At: 1}, nil)
		}},
		{name: "last worker of the new pool is starting", change: func(c *pooled, _ *fsm.App) { c.plan() }},
		{name: "application has an executor", change: func(c *pooled, a *fsm.App) {
			c.Do(&fsm.FailPool{PoolID: 2, Error: "bad image", At: 1}, nil)
			c.Do(&fsm.ApplyPlan{Executors: c.placements(nil)[:1]}, nil)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newPooled(t, pool("a", 2))
			d := c.driver(nil)
			c.Do(changed(pool("a", 2)), nil)
			tt.change(c, c.appOf(d))
			wantEqual(t, "placements", len(c.placements(func(string) bool { return tt.excluded })), tt.want)
		})
	}
}

func TestExclusionStillAppliesBesideARetiredWorker(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.driver(nil)
	c.Do(changed(pool("a", 1)), nil)
	c.Worker("static")
	c.app(1)
	wantEqual(t, "placements", c.placements(func(id string) bool { return id == "static" }), nil)
}

func TestBlockedPoolGrowsForWorkThatOnlyItCanRun(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 9, "x"), pool("b", 9))
	c.app(4, "x")
	c.plan()
	c.queueAll(1)
	c.in.At += fsm.DefaultQueueTimeoutMS
	c.app(4, "x")
	c.plan()
	c.want("a QUEUED", "a REQUESTED")
}

func TestTrialOfAFailedPoolEnds(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 9))
	c.app(4)
	c.after(0)
	c.in.At += 1000
	c.Do(&fsm.FailPool{PoolID: 1, Error: "bad image", At: c.in.At}, nil)
	c.app(12)
	c.after(5000)
	c.want("a RUNNING 4", "a RUNNING 4") // the first is older than the failure, and proves nothing
	c.in.At = c.State().Instances()[1].Since + scheduler.MaxTrialMS - 1
	c.wantStarts(0)
	c.in.At++
	c.wantStarts(1)
}

func TestPoolGrowsForEveryTaskOfAnArray(t *testing.T) {
	t.Parallel()
	for tasks, want := range map[int]int{12: 3, fsm.Unlimited: 9} {
		c := newPooled(t, pool("a", 9))
		c.native("", tasks)
		c.wantStarts(want)
	}
}

func TestRequestForAnInstanceWaitsForThatPool(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1), pool("b", 1))
	c.Do(&fsm.AddInstance{Name: "b-check", PoolID: 2}, nil)
	c.wantReason(c.app(1, fsm.InstanceLabel("b-check")), scheduler.WaitsForPool, "of pool b")
	c.wantReason(c.app(1, fsm.InstanceLabel("b-gone")), scheduler.NoWorkers, "no pool has workers with")
}

func TestDetachedJobWithProgressStaysOnItsRetiredWorker(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(c *pooled, d *fsm.Driver){
		"executor elsewhere": func(c *pooled, d *fsm.Driver) {
			c.Worker("static")
			c.native(d.ID, 1)
			c.after(0)
		},
		"recent exit of an executor": func(c *pooled, d *fsm.Driver) {
			a := c.native(d.ID, 1)
			c.after(0)
			c.Do(&fsm.ExecutorStateChanged{AppID: a.ID, State: fsm.ExecutorKilled, At: dataAfter, MaxRetries: -1}, nil)
		},
		"no demand": func(c *pooled, d *fsm.Driver) { c.native(d.ID, 0) },
		"being killed": func(c *pooled, d *fsm.Driver) {
			c.native(d.ID, 1)
			c.Do(&fsm.KillDriver{ID: d.ID}, nil)
		},
		"executor of another application": func(c *pooled, d *fsm.Driver) {
			c.app(3)
			c.after(0)
			c.native(d.ID, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newPooled(t, pool("a", 1))
			prepare(c, c.driver(&fsm.DetachedJob{Folder: "job", RequestChunks: 1}))
			c.Do(changed(pool("a", 1)), nil)
			c.in.At += dataAfter
			wantEqual(t, "changes", scheduler.PlanPools(c.State(), scheduler.DefaultSettings(), c.in).Changes, nil)
		})
	}
}

func TestStalledJobStaysOnAWorkerThatAcceptsWork(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.native(c.driver(&fsm.DetachedJob{Folder: "job", RequestChunks: 1}).ID, 1)
	c.in.At += dataAfter
	wantEqual(t, "changes", scheduler.PlanPools(c.State(), scheduler.DefaultSettings(), c.in).Changes, nil)
}
