package scheduler_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// batch submits a driver that declares executors with some cores.
func (c *shared) batch(executorCores int) string {
	return c.driver(fsm.Driver{Cores: 1, MemoryMB: 1024, User: "ana", Submitted: c.at,
		Requires: []fsm.Requirement{{Cores: executorCores, HeapMB: 1024}}})
}

// register registers the application of a running driver.
func (c *shared) register(driverID string, executorCores int) string {
	return c.submit("ana", executorsOf(executorCores, 1024), func(a *fsm.App) { a.DriverID = driverID })
}

func TestDriverWaitsIfNoExecutorWouldFit(t *testing.T) {
	c := newShared(t, 1, 8)
	first, second, small := c.batch(7), c.batch(7), c.batch(1)
	if got, want := c.place().Plan.Drivers, []fsm.DriverPlacement{{DriverID: first, WorkerID: "w1"},
		{DriverID: small, WorkerID: "w1"}}; !slices.Equal(got, want) {
		t.Fatalf("placed %v, want %v", got, want)
	}
	c.wantExplained(second, scheduler.NoRoomForExecutor, "7 cores", "wait for "+first)
}

// Stock Spark starts such a driver, and its program may need no executor of that size.
func TestDriverStartsIfItsExecutorsCanNeverFit(t *testing.T) {
	c := newShared(t, 1, 4)
	id := c.batch(4)
	if placed := c.place().Plan.Drivers; len(placed) != 1 {
		t.Fatalf("placed %v, want %s", placed, id)
	}
	c.wantExplained(c.register(id, 4), scheduler.Deadlocked, "its own first executor", "smaller executors")
}

func TestDriversLeaveOneWorkerForUndeclaredExecutors(t *testing.T) {
	c := newShared(t, 3, 4)
	drivers := []string{c.batch(1), c.batch(1), c.batch(1), c.batch(1), c.batch(1)}
	c.place()
	app := c.register(drivers[0], 4)
	c.place()
	c.wantCores([]string{app}, 4)
}

func TestConnectClientsLeaveADriverForTheirServers(t *testing.T) {
	c := newShared(t, 1, 8)
	c.set.MaxDrivers = 2
	for range 2 {
		c.driver(fsm.Driver{MemoryMB: 512, User: "ana", Client: &fsm.ConnectClient{User: "ana", Server: "job"},
			Requires: slices.Repeat([]fsm.Requirement{{Cores: 1, HeapMB: 1024}}, 2)})
	}
	if placed := c.place().Plan.Drivers; len(placed) != 1 {
		t.Errorf("placed %v, want one client", placed)
	}
}

func TestDeadlockIsReportedAndNothingIsKilled(t *testing.T) {
	c := newShared(t, 3, 4)
	c.apply(&fsm.ConfigureQueues{Disable: true}, nil)
	drivers := []string{c.batch(4), c.batch(4), c.batch(4)}
	c.place()
	apps := []string{c.register(drivers[0], 4), c.register(drivers[1], 4)}
	if deadlock := scheduler.FindDeadlock(c.state()); deadlock != nil {
		t.Fatalf("%s, although one driver may still complete", deadlock.Reason())
	}
	apps = append(apps, c.register(drivers[2], 4))
	c.wantExplained(apps[0], scheduler.Deadlocked, "3 drivers", "clusterctl driver kill "+drivers[2])
	c.configure(func(*fsm.QueueConfig) {})
	if victims := c.round(); len(victims) > 0 {
		t.Errorf("preempted %+v", victims)
	}
	c.wantExplained(apps[2], scheduler.Deadlocked, "stop it: clusterctl driver kill "+drivers[2])
	c.apply(&fsm.DriverStateChanged{ID: drivers[2], State: fsm.DriverKilled}, nil)
	c.place()
	c.wantCores(apps[:2], 4, 0)
	c.wantExplained(apps[1], scheduler.WaitsForRoom)
}

func requiring(cores, heapMB int, resources ...fsm.ResourceAmount) func(*fsm.Driver) {
	return func(d *fsm.Driver) {
		d.Requires = []fsm.Requirement{{Cores: cores, HeapMB: heapMB, Resources: resources}}
	}
}

func TestDriversLeaveRoomForOneExecutor(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		limit  func(*fsm.QueueSpec)
		users  []string
		change func(*fsm.Driver)
		want   int
	}{
		{name: "cores", change: requiring(14, 1024), want: 2},
		{name: "memory", change: requiring(1, 61<<10), want: 3},
		{name: "GPUs", want: 2, change: func(d *fsm.Driver) { d.Needs = gpus(1); requiring(1, 1024, gpus(2)...)(d) }},
		{name: "max", limit: queueMax(6), users: []string{"ana", "ben"}, change: requiring(4, 1024), want: 2},
		{name: "maxPerUser", limit: userMax(6), change: requiring(4, 1024), want: 2},
		{name: "maxPerUser of each", limit: userMax(6), users: []string{"ana", "ben"},
			change: requiring(4, 1024), want: 4},
		{name: "max of each queue", limit: queueMax(6), users: []string{"ana", "ana@other"},
			change: requiring(4, 1024), want: 4},
	} {
		for _, onePass := range []bool{true, false} {
			t.Run(fmt.Sprint(tt.name, ", one pass ", onePass), func(t *testing.T) {
				queues := []fsm.QueueSpec{queue("default", tt.limit), queue("other", tt.limit)}
				queues[0].DriverShare, queues[1].DriverShare = 100, 100
				c := newShared(t, 0, 0, queues...)
				c.worker("w", 16, 64<<10, accelerated(4, 0))
				users := tt.users
				if users == nil {
					users = []string{"ana"}
				}
				for i := range 6 {
					c.driverOf(users[i%len(users)], 1, tt.change)
					if !onePass {
						c.place()
					}
				}
				c.place()
				wantEqual(t, "running drivers", 6-c.state().WaitingDriverCount(), tt.want)
			})
		}
	}
}

func TestDriverLeavesTheOnlyLargeWorkerToItsExecutor(t *testing.T) {
	c := newShared(t, 1, 8)
	c.set.SpreadOutDrivers = false
	c.driverOf("ben", 1)
	c.place()
	c.worker("w2", 2, 4096)
	driver := c.batch(7)
	c.place()
	c.wantOn(driver, "w2")
}

func TestDriverAvoidsTheLastWorkerOfItsKindWithoutDrivers(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		first func(*fsm.Worker)
		want  string
	}{
		"equal workers": {first: func(*fsm.Worker) {}, want: "a"},
		"more memory":   {first: func(w *fsm.Worker) { w.MemoryMB *= 2 }, want: "b"},
		"only GPU":      {first: accelerated(1, 0), want: "b"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.set.SpreadOutDrivers = false
			c.worker("a", 4, 8192, tt.first)
			c.worker("b", 4, 8192)
			driver := c.batch(1)
			c.place()
			c.wantOn(driver, tt.want)
		})
	}
}

func TestDriverStartsIfAllDriversCanCompleteInTurn(t *testing.T) {
	c := newShared(t, 1, 8)
	small := c.batch(1)
	c.place()
	large := c.batch(7)
	c.place()
	c.wantOn(large, "w1")

	// The request of the application replaces the declaration, so now both drivers wait for 7 cores.
	app := c.register(small, 7)
	c.wantExplained(app, scheduler.WaitsForRoom)
	c.register(large, 7)
	c.wantExplained(app, scheduler.Deadlocked, "2 drivers", "its executors need 7 cores and 1024 MiB")

	harmless := c.batch(1)
	c.place()
	c.wantOn(harmless, "w1")
}

func TestDriverThatIsBeingKilledHoldsNoCapacityForAdmission(t *testing.T) {
	c := newShared(t, 1, 8)
	first, second := c.batch(7), c.batch(7)
	c.place()
	c.wantOn(second)
	c.apply(&fsm.KillDriver{ID: first}, nil)
	c.place()
	c.wantOn(second, "w1")
}

func TestAdmissionCountsOnlyWorkersThatCouldRunTheExecutor(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(*fsm.Worker)
		then   fsm.Command
		want   int
	}{
		{name: "usable", want: 2},
		{name: "other version", change: func(w *fsm.Worker) { w.Releases = []string{"other"} }, want: 1},
		{name: "without the queue's label", change: labelled("other"), want: 1},
		{name: "drained", then: &fsm.DecommissionWorker{ID: "second"}, want: 1},
		{name: "broken", want: 1, then: &fsm.SetInstallations{ID: "second", Releases: []string{build},
			BrokenReleases: []string{build}, Reason: "no java", At: 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 0, 0, queue("default", func(q *fsm.QueueSpec) { q.Labels = []string{"ssd"} }))
			c.worker("first", 8, 8192, labelled("ssd"))
			c.worker("second", 8, 8192, labelled("ssd"), func(w *fsm.Worker) {
				if tt.change != nil {
					tt.change(w)
				}
			})
			if tt.then != nil {
				c.apply(tt.then, nil)
			}
			c.batch(7)
			c.batch(7)
			wantEqual(t, "placed drivers", len(c.place().Plan.Drivers), tt.want)
		})
	}
}

func TestAdmissionOnStaticWorkersCountsOnNoPool(t *testing.T) {
	t.Parallel()
	for name, failing := range map[string]bool{"working": false, "failing": true} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 8)
			c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "a", Max: 1,
				Worker: fsm.PoolWorker{Cores: 8, MemoryMB: 8192, Releases: []string{build}}}}}, nil)
			if failing {
				c.apply(&fsm.FailPool{PoolID: 1, Error: "quota exceeded", At: 1}, nil)
			}
			c.batch(7)
			c.batch(7)
			wantEqual(t, "placed drivers", len(c.place().Plan.Drivers), 1)
		})
	}
}

func TestNothingIsPreemptedForADriverThatIsNotAdmitted(t *testing.T) {
	c := newShared(t, 1, 8)
	c.batch(7)
	c.running("ben", 7, 1)
	c.batch(7)
	c.wantVictims()
}

func TestDeadlockAdviceStopsTheYoungestDrivers(t *testing.T) {
	t.Parallel()
	for drivers, suffix := range map[int]string{4: "", 6: " (and 2 more)"} {
		t.Run(fmt.Sprint(drivers, " drivers"), func(t *testing.T) {
			c := newShared(t, 1, 8)
			c.disableQueues()
			var ids, apps []string
			for range drivers {
				ids = append(ids, c.batch(7))
			}
			c.place()
			for _, id := range ids {
				apps = append(apps, c.register(id, 7))
			}
			slices.Reverse(ids)
			got := c.explain(apps[0])
			wantEqual(t, "blockers", got.Blockers, ids[:drivers-1])
			wantEqual(t, "reason of the oldest", got.Reason, fmt.Sprintf("deadlock: %d drivers are waiting for their "+
				"first executors, and hold the capacity that these need; its executors need 7 cores and 1024 MiB",
				drivers))
			const anonymous = "add a worker or raise any limit in the way, or stop a driver and submit it again " +
				"later or with smaller executors"
			wantEqual(t, "anonymous advice", got.AnonymousAdvice, anonymous)
			wantEqual(t, "advice", got.Advice,
				anonymous+": clusterctl driver kill "+strings.Join(ids[:3], " && clusterctl driver kill ")+suffix)
			c.wantExplained(c.wanting("ben", 1, 8), scheduler.WaitsForRoom)
		})
	}
}

func TestNoDeadlockIfAWorkerOnlyNeedsRepair(t *testing.T) {
	c := newShared(t, 1, 4)
	driver := c.batch(4)
	c.place()
	c.register(driver, 4)
	c.worker("w2", 4, 4096)
	c.apply(&fsm.SetDiskPressure{ID: "w2", Reason: "full", At: 1}, nil)
	wantEqual(t, "deadlock", scheduler.FindDeadlock(c.state()), nil)
}

func TestDeadlockAtALimit(t *testing.T) {
	t.Parallel()
	for name, limit := range map[string]func(*fsm.QueueSpec){"max": queueMax(4), "maxPerUser": userMax(4)} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 2, 8, queue("default", limit))
			older, younger := c.driverOf("ana", 1), c.driverOf("ana", 1)
			c.place()
			app := c.register(older, 3)
			wantEqual(t, "deadlock while a driver may complete", scheduler.FindDeadlock(c.state()), nil)
			c.register(younger, 3)
			c.wantExplained(app, scheduler.Deadlocked)
			wantEqual(t, "blockers", c.explain(app).Blockers, []string{younger})
		})
	}
}

func TestDriverStartsIfItsExecutorsCanNeverFitALimit(t *testing.T) {
	c := newShared(t, 1, 16, queue("default", queueMax(4)))
	driver := c.batch(4)
	c.place()
	c.wantOn(driver, "w1")
}

func TestAdmissionAppliesALimitInPercent(t *testing.T) {
	c := newShared(t, 1, 16, queue("default", func(q *fsm.QueueSpec) { q.Max.Percent, q.DriverShare = 50, 100 }))
	for range 4 {
		c.batch(6)
	}
	wantEqual(t, "placed drivers", len(c.place().Plan.Drivers), 2)
}

func TestDriverThatCanNeverCompleteCountsOnlyWithItsCores(t *testing.T) {
	c := newShared(t, 1, 8)
	c.batch(8)
	c.batch(1)
	c.place()
	blocked, patient := c.batch(7), c.batch(6)
	c.place()
	c.wantOn(blocked)
	c.wantOn(patient, "w1")
}

func TestDriverJoinsAnotherOnTheLargestWorker(t *testing.T) {
	c := newShared(t, 0, 0)
	c.set.SpreadOutDrivers = false
	c.worker("b", 8, 8192)
	c.batch(1)
	c.place()
	c.worker("a", 4, 8192)
	driver := c.batch(1)
	c.place()
	c.wantOn(driver, "b")
}

func TestWhatIsADeadlock(t *testing.T) {
	t.Parallel()
	whole := fsm.Profile{Cores: 8, MemoryMB: 1024, Target: 1}
	small := fsm.Profile{ID: 1, Cores: 1, MemoryMB: 1024, Target: 1}
	for _, tt := range []struct {
		name    string
		service *fsm.Server
		change  func(c *shared, app string)
		want    bool
	}{
		{name: "driver", want: true},
		{name: "server", want: true,
			service: &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ana", Name: "default"}}},
		{name: "spare server", service: &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer}}},
		{name: "another profile has an executor", change: func(c *shared, app string) {
			c.request(app, whole, small)
			c.place()
		}},
		{name: "only another profile is wanted", change: func(c *shared, app string) {
			c.request(app, fsm.Profile{Cores: 8, MemoryMB: 1024}, small)
		}},
		{name: "a failing pool could run it", change: func(c *shared, _ string) {
			c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "a", Max: 1,
				Worker: fsm.PoolWorker{Cores: 8, MemoryMB: 8192, Releases: []string{build}}}}}, nil)
			c.apply(&fsm.FailPool{PoolID: 1, Error: "quota exceeded", At: 1}, nil)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 8)
			driver := c.submitDriver("ana", 1024, tt.service)
			c.place()
			app := c.wanting("ana", whole.Target, whole.Cores, withDriver(driver))
			if tt.change != nil {
				tt.change(c, app)
			}
			wantEqual(t, "deadlock", scheduler.FindDeadlock(c.state()) != nil, tt.want)
			if tt.want {
				wantEqual(t, "reason", c.explain(app).Reason, "deadlock: a driver holds the capacity that its own "+
					"first executor needs; its executors need 8 cores and 1024 MiB")
			}
		})
	}
}

func TestNonHeapMemoryThatIsWaivedIsNoDeadlock(t *testing.T) {
	c := newShared(t, 1, 2)
	driver := c.driverOf("ana", 1)
	c.place()
	c.submit("ana", withOverhead(7168), withDriver(driver))
	wantEqual(t, "deadlock", scheduler.FindDeadlock(c.state()), nil)
}

func TestPoolAtItsMaximumDoesNotEndADeadlock(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	a := c.appOf(c.driver(nil))
	c.Do(&fsm.RequestExecutors{AppID: a.ID, Targets: []fsm.Profile{{Cores: 1, MemoryMB: 128},
		{ID: 1, Cores: 1, MemoryMB: 4096, Target: 1}}}, nil)
	wantEqual(t, "deadlock", scheduler.FindDeadlock(c.State()) != nil, true)
}

func TestDriverIsNotAdmittedOnAnExcludedOrFullWorker(t *testing.T) {
	t.Parallel()
	for name, occupy := range map[string]func(c *shared){
		"suspect": func(c *shared) { c.apply(&fsm.SuspectWorker{ID: "small", Since: 1, Reason: "silent", At: 1}, nil) },
		"full":    func(c *shared) { c.running("ben", 1, 1, withLabel("small")) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 8)
			c.batch(7)
			c.place()
			c.worker("small", 1, 4096, labelled("small"))
			occupy(c)
			c.wantExplained(c.batch(7), scheduler.NoRoomForExecutor)
		})
	}
}
