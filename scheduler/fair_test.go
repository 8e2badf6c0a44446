package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/test/testutil/bomb"
)

func TestExecutorsAreSpreadOrConsolidatedWithQueues(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		spread bool
		want   []string
	}{
		{name: "spread", spread: true,
			want: []string{"large", "medium", "small", "large", "medium", "large", "medium"}},
		{name: "consolidated", want: []string{"large", "large", "large", "large", "large", "medium", "medium"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.set.SpreadOutApps = tt.spread
			c.worker("large", 5, 32<<10)
			c.worker("medium", 3, 32<<10)
			c.worker("small", 1, 32<<10)
			c.wantOn(c.running("ana", 7, 1), tt.want...)
		})
	}
}

func TestDriversAreSpreadOrConsolidatedWithQueues(t *testing.T) {
	t.Parallel()
	for spread, want := range map[bool][]int{true: {2, 2, 2}, false: {6, 0, 0}} {
		t.Run(fmt.Sprint("spread ", spread), func(t *testing.T) {
			c := newShared(t, 3, 8)
			c.set.SpreadOutDrivers = spread
			for range 6 {
				c.driverOf("ana", 1)
			}
			c.place()
			wantEqual(t, "used cores", c.coresOn(), want)
		})
	}
}

func TestWorkerOfAFailureIsTheLastResortWithQueues(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(c *shared, app string){
		"failed start":       (*shared).failToStart,
		"unreachable driver": func(c *shared, app string) { c.place(); c.cutOff(app, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 8)
			app := c.wanting("ana", 1, 1)
			fail(c, app)
			c.worker("small", 2, 4096)
			c.request(app, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 3})
			c.place()
			c.wantOn(app, "small", "small", "w1")
		})
	}
}

func TestDriverGoesElsewhereWithQueues(t *testing.T) {
	c := newShared(t, 2, 4)
	c.set.SpreadOutDrivers = false
	id := c.driverOf("ana", 1)
	for _, want := range []string{"w1", "w2", "w1"} {
		c.place()
		c.wantOn(id, want)
		d, _ := c.state().Driver(id)
		c.apply(&fsm.DriverStateChanged{ID: d.RunID, State: fsm.DriverError, WorkerFault: true, MaxRetries: -1}, nil)
	}
}

func TestRequestAboveALimitDoesNotBlockSmallerRequests(t *testing.T) {
	t.Parallel()
	for name, limit := range map[string]func(*fsm.QueueSpec){"max": queueMax(3), "maxPerUser": userMax(3)} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 2, 8, queue("limited", limit), queue("other", nil))
			apps := []string{c.wanting("ana@limited", 1, 4), c.wanting("ana@limited", 9, 1),
				c.wanting("ben@other", 9, 1)}
			c.place()
			c.wantCores(apps, 0, 3, 9)
		})
	}
}

func TestLastSliceIsCutToTheLimit(t *testing.T) {
	t.Parallel()
	for name, limit := range map[string]func(*fsm.QueueSpec){"max": queueMax(6), "maxPerUser": userMax(6)} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 16, queue("default", limit))
			app := c.submit("ana")
			c.place()
			c.wantCores([]string{app}, 6)
		})
	}
}

func TestProfileThatDoesNotFitDoesNotBlockTheNext(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		app := c.wanting("ana", 1, 7)
		c.request(app, fsm.Profile{Cores: 7, MemoryMB: 1024, Target: 1},
			fsm.Profile{ID: 1, Cores: 2, MemoryMB: 1024, Target: 2})
		c.place()
		c.wantCores([]string{app}, 4)
	})
}

func jobAfter(id string) func(*fsm.Driver) {
	return func(d *fsm.Driver) {
		d.Supervise, d.Job = true, &fsm.DetachedJob{Folder: fmt.Sprint("job", d.Submitted), RequestChunks: 1, After: id}
	}
}

func TestJobWaitsForItsPredecessorAndBlocksNoOther(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		first := c.driverOf("ana", 1, jobAfter(""))
		second, unrelated := c.driverOf("ana", 1, jobAfter(first)), c.driverOf("ana", 1, jobAfter(""))
		c.place()
		c.wantOn(second)
		c.wantOn(unrelated, "w1")
		c.wantExplained(second, scheduler.WaitsForPredecessor, "it runs when "+first+" has finished")
		c.end(first)
		c.place()
		c.wantOn(second, "w1")
	})
}

func TestDriverOnHoldBlocksNoOther(t *testing.T) {
	c := newShared(t, 1, 8)
	held, other := c.driverOf("ana", 1), c.driverOf("ana", 1)
	c.apply(&fsm.HoldWork{ID: held}, nil)
	c.place()
	c.wantOn(held)
	c.wantOn(other, "w1")
}

func TestDriverStartsAfterAnExecutorDidNotFit(t *testing.T) {
	c := newShared(t, 1, 4)
	c.wanting("ana", 1, 5)
	driver := c.driverOf("ben", 1)
	c.place()
	c.wantOn(driver, "w1")
}

// The scheduler groups waiting drivers by size only if there are few sizes.
func TestDriversOfManySizes(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		c.set.MaxDrivers = 2
		for i := range 70 {
			c.driverOf("ana", 7+i)
		}
		first, second, third := c.driverOf("ana", 1), c.driverOf("ana", 1), c.driverOf("ana", 1)
		c.place()
		c.wantOn(first, "w1")
		c.wantOn(second, "w1")
		c.wantOn(third)
		wantEqual(t, "kinds of waiting drivers", len(scheduler.WaitingKinds(c.state(), nil, c.at)), 71)
	})
}

// A pass probes only the workers with the most free cores before it decides to skip a driver.
func TestDriverFindsItsWorkerBehindManyUnsuitable(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		for i := range 40 {
			c.worker(fmt.Sprint("small-memory-", i), 8, 512)
		}
		driver := c.driverOf("ana", 1)
		c.place()
		c.wantOn(driver, "w1")
	})
}

func TestReservationOnAnExcludedWorkerIsNotUsed(t *testing.T) {
	c := newShared(t, 1, 4)
	c.running("ana", 4, 1)
	ben := c.wanting("ben", 1, 1)
	c.preempt()
	c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
	out := scheduler.Plan(c.state(), c.set, scheduler.Input{At: c.at, Exclude: func(string) bool { return true }})
	wantEqual(t, "placements on an excluded worker", out.Plan.Executors, nil)
	wantEqual(t, "time of the next pass", c.place().Again, c.at)
	c.wantOn(ben, "w1")
}

func TestDriverGetsItsReservationBeforeEarlierRequests(t *testing.T) {
	c := newShared(t, 1, 4, queue("default", nil), queue("etl", guaranteed(1)))
	c.running("ana", 4, 1)
	driver := c.driverOf("ben", 1)
	c.preempt()
	c.wantVictims()
	c.wantExplained(driver, scheduler.Reserved, "worker w1", "within 20 s")
	urgent := c.wanting("cy@etl", 1, 1)
	c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
	c.place()
	c.wantOn(driver, "w1")
	c.wantOn(urgent)
}

func TestReservedSliceIsCutToALowerLimit(t *testing.T) {
	c := newShared(t, 1, 8)
	c.submit("ana")
	c.place()
	ben := c.submit("ben")
	c.preempt()
	c.configure(func(config *fsm.QueueConfig) { config.Queues = []fsm.QueueSpec{queue("default", userMax(3))} })
	c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
	c.place()
	c.wantCores([]string{ben}, 3)
}

func TestDamagedApplicationIsSkippedWithQueues(t *testing.T) {
	c := newShared(t, 1, 8)
	damaged := c.wanting("ana", 1, 1)
	c.wanting("ben", 1, 2)
	c.driverOf("cy", 2)
	bomb.Text(&c.mustApp(damaged).Release)
	out := scheduler.Plan(c.state(), c.set, scheduler.Input{At: c.at})
	if len(out.Faults) != 1 || out.Faults[0].AppID != damaged {
		t.Fatalf("faults: got %+v, want only %s", out.Faults, damaged)
	}
	wantEqual(t, "placed executors and drivers", []int{len(out.Plan.Executors), len(out.Plan.Drivers)}, []int{1, 1})
	c.wantVictims()

	x := scheduler.Explainer{State: c.state(), Settings: c.set, At: c.at}
	wantEqual(t, "waiting requests", len(x.Waiting()), 3)
	if got := x.WaitingByID()(damaged); len(got) != 1 || got[0].Cause != scheduler.SetAside {
		t.Errorf("waits: got %+v, want only SET_ASIDE", got)
	}
}

func TestApplicationCountsOnceAgainstMaxAppsPerUser(t *testing.T) {
	t.Parallel()
	for _, clusterMode := range []bool{false, true} {
		t.Run(fmt.Sprint("cluster mode ", clusterMode), func(t *testing.T) {
			c := newShared(t, 1, 8, queue("default", func(q *fsm.QueueSpec) { q.MaxAppsPerUser = 2 }))
			driver := ""
			if clusterMode {
				driver = c.driverOf("ana", 1, func(d *fsm.Driver) { d.Admission.Priority = 5 })
				c.place()
			}
			apps := []string{c.wanting("ana", 2, 1, withPriority(5), withDriver(driver)), c.wanting("ana", 1, 1),
				c.wanting("ana", 1, 1)}
			c.place()
			c.wantCores(apps, 2, 1, 0)
		})
	}
}
