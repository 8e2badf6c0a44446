package scheduler_test

import (
	"slices"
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
