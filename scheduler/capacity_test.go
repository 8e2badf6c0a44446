package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// addPool configures one pool of workers with 4 GiB for each core.
func (c *shared) addPool(cores, most int) {
	c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "a", Max: most,
		Worker: fsm.PoolWorker{Cores: cores, MemoryMB: cores * 4096, Releases: []string{build}}}}}, nil)
}

// requestInstances does what the pools plan, and returns the number of new instances.
func (c *shared) requestInstances() int {
	starts := scheduler.PlanPools(c.state(), c.set, scheduler.PoolInput{At: c.at}).Start
	for _, id := range starts {
		c.apply(&fsm.AddInstance{Name: fmt.Sprint("instance", c.index), PoolID: id, At: c.at}, nil)
	}
	return len(starts)
}

func TestPreemptionWaitsForAnExpectedWorker(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		then    func(c *shared)
		victims int
	}{
		"not requested yet": {then: func(*shared) {}},
		"starting":          {then: func(c *shared) { c.requestInstances(); c.at += 2*minute - 1 }},
		"late":              {then: func(c *shared) { c.requestInstances(); c.at += 2 * minute }, victims: 2},
		"failing": {then: func(c *shared) { c.apply(&fsm.FailPool{PoolID: 1, Error: "no quota", At: c.at}, nil) },
			victims: 2},
		"too small for all": {then: func(c *shared) { c.addPool(1, 1); c.requestInstances() }, victims: 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			c.addPool(4, 10)
			c.native("ana", 4)
			c.place()
			c.native("ben", 2)
			tt.then(c)
			wantEqual(t, "victims", len(c.preempt()), tt.victims)
		})
	}
}

func TestLatePoolIsReported(t *testing.T) {
	c := newShared(t, 0, 0)
	c.addPool(4, 10)
	app := c.native("ana", 1)
	c.requestInstances()
	c.at += 2 * minute
	c.wantExplained(app, scheduler.WaitsForPool, "waiting for 1 worker of pool a", "the pool is late")
}

func TestIdleExecutorsYieldBeforeAPoolGrows(t *testing.T) {
	c := newShared(t, 1, 4)
	c.addPool(4, 10)
	idle := c.running("ana", 4, 1)
	c.setActivity(idle, fsm.AppIdle)
	c.native("ben", 2)
	wantEqual(t, "instances before the round", c.requestInstances(), 0)
	wantEqual(t, "victims", len(c.preempt()), 2)
	wantEqual(t, "instances during the round", c.requestInstances(), 0)
}

func TestLatePoolDoesNotPreventAWaiver(t *testing.T) {
	c := newShared(t, 1, 1)
	c.addPool(4, 1)
	c.submit("ana", withOverhead(8192))
	c.requestInstances()
	wantEqual(t, "waivers while the worker is expected", len(scheduler.WaiversAt(c.state(), c.at)), 0)
	wantEqual(t, "waivers when it is late", len(scheduler.WaiversAt(c.state(), c.at+2*minute)), 1)
}

func TestDriverLeavesTheLargeWorkerWhileTheSmallOneIsAway(t *testing.T) {
	t.Parallel()
	for name, away := range map[string]fsm.Command{
		"drained":   &fsm.DecommissionWorker{ID: "small"},
		"rebooting": &fsm.WorkerLost{ID: "small", Reason: "stopped"},
		"suspect":   &fsm.SuspectWorker{ID: "small", Since: 1, Reason: "silent", At: 1},
		"disk full": &fsm.SetDiskPressure{ID: "small", Reason: "full", At: 1},
		"broken": &fsm.SetInstallations{ID: "small", Releases: []string{build}, BrokenReleases: []string{build},
			Reason: "no java", At: 1},
	} {
		t.Run(name, func(t *testing.T) {
			// The limit permits the job only if the small worker counts.
			c := newShared(t, 1, 8, queue("default", func(q *fsm.QueueSpec) { q.Max.Percent = 100 }))
			c.worker("small", 2, 4096)
			c.apply(away, nil)
			driver := c.batch(8)
			in := scheduler.Input{At: c.at, Exclude: scheduler.Obstructed(c.state(), c.at)}
			wantEqual(t, "placed drivers", scheduler.Plan(c.state(), c.set, in).Plan.Drivers, nil)
			c.wantExplained(driver, scheduler.NoRoomForExecutor, "a worker that is drained, lost or unusable")
		})
	}
}

func TestAdmissionDoesNotCountOnASuspectWorker(t *testing.T) {
	c := newShared(t, 2, 8)
	c.apply(&fsm.SuspectWorker{ID: "w2", Since: 1, Reason: "silent", At: 1}, nil)
	c.batch(7)
	c.batch(7)
	in := scheduler.Input{At: c.at, Exclude: scheduler.Obstructed(c.state(), c.at)}
	wantEqual(t, "placed drivers", len(scheduler.Plan(c.state(), c.set, in).Plan.Drivers), 1)
}

func TestDriverStopsWaitingForAPoolAfterAnHour(t *testing.T) {
	c := newShared(t, 1, 8)
	c.addPool(2, 1)
	driver := c.batch(8)
	out := c.place()
	c.wantOn(driver)
	wantEqual(t, "time of the next pass", out.Again, c.at+60*minute)
	c.at = out.Again
	c.place()
	c.wantOn(driver, "w1")
}

func TestDriverShareAppliesToStaticWorkersBesideAPool(t *testing.T) {
	c := newShared(t, 3, 4)
	c.addPool(4, 10)
	for range 12 {
		c.batch(1)
	}
	wantEqual(t, "placed drivers", len(c.place().Plan.Drivers), 6)
	wantEqual(t, "instances for the others", c.requestInstances(), 2)
}

func TestNoWorkerIsKeptIdleForALimit(t *testing.T) {
	c := newShared(t, 1, 12, queue("limited", queueMax(4)), queue("other", func(*fsm.QueueSpec) {}))
	small := func(user string) string { return c.single(user+"@limited", 1) }
	large, _ := c.behindRecentWork(small, func() string { return c.wanting("ben@limited", 1, 4) })
	other := c.native("dan", 11)
	c.apply(&fsm.MoveWork{ID: other, Queue: "other"}, nil)
	later := small("eve")
	wantEqual(t, "capacity is kept for", c.place().KeptFor, large)
	c.wantCores([]string{other, later}, 11, 0)
}

func TestNewRequestsDoNotProlongTheWaitForALatePool(t *testing.T) {
	c := newShared(t, 1, 4)
	c.addPool(4, 100)
	c.native("ana", 4)
	c.place()
	claimant := c.native("ben", 2)
	c.requestInstances()
	c.at += 2 * minute
	c.native("ana", 8)
	wantEqual(t, "instances for the new demand", c.requestInstances(), 2)
	c.round()
	c.wantCores([]string{claimant}, 2)
}

func TestWorkForOneInstanceDoesNotWaitForAnother(t *testing.T) {
	c := newShared(t, 0, 0)
	c.addPool(4, 10)
	c.native("ana", 4)
	c.requestInstances()
	name := c.state().Instances()[0].Name
	c.apply(&fsm.RegisterWorker{Worker: c.state().Pools()[0].Spec.WorkerFor(name)}, nil)
	c.place()
	claimant := c.wanting("ben", 1, 1, withLabel(fsm.InstanceLabel(name)))
	c.wantExplained(claimant, scheduler.WaitsForRoom)
	c.round()
	c.wantOn(claimant, name)
}

func TestPoolGrowsForWorkThatCannotClaimIdleExecutors(t *testing.T) {
	c := newShared(t, 1, 4)
	c.addPool(4, 10)
	app := c.wanting("ben", 1, 1)
	c.failToStart(app)
	c.request(app, fsm.Profile{Cores: 1, MemoryMB: 1024})
	c.setActivity(c.running("ana", 4, 1), fsm.AppIdle)
	c.request(app, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 1})
	c.at += minute
	wantEqual(t, "victims on the worker of the failed start", c.round(), nil)
	wantEqual(t, "instances", c.requestInstances(), 1)
}

func TestServerOfAScriptStopsWaitingForAPoolWithoutQueues(t *testing.T) {
	c := newShared(t, 1, 8)
	c.disableQueues()
	c.addPool(2, 1)
	server := c.driverOf("ana", 1, requiring(8, 1024), func(d *fsm.Driver) {
		d.Server = &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ana", Name: "job"},
			StoredRole: fsm.ServerRole{Name: "default", StartedFor: fsm.ClientProcess{Run: "run"}}}
	})
	wantEqual(t, "time of the next pass", c.place().Again, c.at+60*minute)
	c.at += 60 * minute
	c.place()
	c.wantOn(server, "w1")
}

func TestDriverShareOfStaticWorkersIsExplained(t *testing.T) {
	c := newShared(t, 1, 4)
	c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "a", Max: 5,
		Worker: fsm.PoolWorker{Cores: 4, MemoryMB: 4096, Releases: []string{"other"}}}}}, nil)
	c.batch(1)
	c.batch(1)
	third := c.batch(1)
	c.place()
	c.wantExplained(third, scheduler.DriverShare, "reached the driver share of queue default", "wait for")
}
