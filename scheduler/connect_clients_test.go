package scheduler_test

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/scheduler"
)

func (c *shared) submitClient(user string, memoryMB int) string {
	return c.driver(fsm.Driver{MemoryMB: memoryMB, Admission: fsm.Admission{Principal: user},
		Client: &fsm.ConnectClient{User: user, Server: "default"}})
}

func (c *shared) isRunning(id string) bool {
	d, ok := c.state().Driver(id)
	return ok && d.State == fsm.DriverRunning
}

// Each limit admits exactly one server with one executor. The clients have the server's size, and come first.
func TestConnectClientsNeverBlockTheirServer(t *testing.T) {
	cores, memoryMB := 2, 2048
	for name, limit := range map[string]func(*fsm.QueueSpec){
		"maxAppsPerUser":    func(q *fsm.QueueSpec) { q.MaxAppsPerUser = 1 },
		"maxPerUser cores":  func(q *fsm.QueueSpec) { q.MaxPerUser.Cores = &cores },
		"maxPerUser memory": func(q *fsm.QueueSpec) { q.MaxPerUser.MemoryMB = &memoryMB },
		"max":               func(q *fsm.QueueSpec) { q.Max.Cores, q.Max.MemoryMB = &cores, &memoryMB },
		"driverShare":       func(q *fsm.QueueSpec) { q.DriverShare = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 2, queue("default", limit))
			var clients []string
			for range 10 { // more than the worker's memory
				clients = append(clients, c.submitClient("ana", 1024))
			}
			c.place()
			server, app := c.notebook("ana", 1024)
			if !c.isRunning(clients[0]) || !c.isRunning(server) {
				t.Fatalf("client running: %v, server running: %v", c.isRunning(clients[0]), c.isRunning(server))
			}
			c.wantCores([]string{app}, 1)
			c.wantExplained(clients[9], scheduler.DriverShare, "Spark Connect clients have reached the driver share")
		})
	}
}

func TestConnectClientsTakeTurnsWithinTheMaximum(t *testing.T) {
	c := newShared(t, 1, 4)
	c.limitUsers(2048)
	large, first, second := c.submitClient("ana", 2049), c.submitClient("ana", 1024), c.submitClient("ana", 1024)
	c.place()
	c.wantExplained(large, scheduler.UserMax, "it requests more than the maxPerUser of queue default")
	c.wantExplained(second, scheduler.DriverShare, "user ana holds 1024 MiB")
	c.apply(&fsm.DriverStateChanged{ID: first, State: fsm.DriverFinished, Retained: 10}, nil)
	if c.place(); !c.isRunning(second) {
		t.Error("the second client does not run after the first")
	}
}

func TestConnectClientsNeedAFiresteelWorker(t *testing.T) {
	shape := (&fsm.Driver{Client: &fsm.ConnectClient{}}).Shape()
	if !(&fsm.Worker{Kind: fsm.WorkerFiresteel}).HasLabels(shape.Labels) || len(shape.RequestedLabels()) != 0 ||
		(&fsm.Worker{Kind: fsm.WorkerJVM}).HasLabels(shape.Labels) {
		t.Errorf("labels %q", shape.Labels)
	}
}

func TestConnectClientsStartWithoutAFreeCore(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		app := c.submit("bob", executorsOf(6, 20*1024))
		c.place()
		c.wantCores([]string{app}, 6)
		first, second, third := c.submitClient("ana", 2048), c.submitClient("ana", 2048), c.submitClient("ana", 2048)
		if c.place(); !c.isRunning(first) || !c.isRunning(second) || c.isRunning(third) {
			t.Errorf("running in 4 GiB: %v, %v, %v", c.isRunning(first), c.isRunning(second), c.isRunning(third))
		}
	})
}

// fullWorker adds a worker whose only core is in use, and which has some memory left.
func (c *shared) fullWorker(id string, freeMB int) {
	c.worker(id, 1, 1024+freeMB)
	c.running("bob", 1, 1)
}

func TestConnectClientTakesTheUsableWorkerWithTheMostMemory(t *testing.T) {
	c := newShared(t, 0, 0)
	c.fullWorker("a", 2048)
	c.fullWorker("b", 4096)
	c.fullWorker("c", 4096)
	c.fullWorker("excluded", 8192)
	c.worker("other version", 1, 16<<10, func(w *fsm.Worker) { w.Releases = []string{"other"} })
	first, second, third := c.submitClient("ana", 3072), c.submitClient("ana", 3072), c.submitClient("ana", 3072)
	c.passExcluding(func(id string) bool { return id == "excluded" })
	c.wantOn(first, "b")
	c.wantOn(second, "c")
	c.wantOn(third)
}

func TestConnectClientsWithoutAFreeCoreRespectLimits(t *testing.T) {
	t.Parallel()
	for name, limit := range map[string]func(c *shared){
		"spark.deploy.maxDrivers": func(c *shared) { c.set.MaxDrivers = 2 },
		"maxPerUser":              func(c *shared) { c.limitUsers(4096) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.fullWorker("w", 32<<10)
			limit(c)
			for range 4 {
				c.submitClient("ana", 1024)
			}
			wantEqual(t, "placed clients", len(c.place().Plan.Drivers), 2)
		})
	}
}

func TestConnectClientWithoutAFreeCoreLeavesMemoryForItsServer(t *testing.T) {
	c := newShared(t, 0, 0, queue("default", noDriverShare))
	c.fullWorker("w", 7<<10)
	for range 4 {
		c.driverOf("ana", 0, requiring(1, 6<<10),
			func(d *fsm.Driver) { d.Client = &fsm.ConnectClient{User: "ana", Server: "default"} })
	}
	wantEqual(t, "placed clients", len(c.place().Plan.Drivers), 2)
}

func TestConnectClientAvoidsAWorkerOnWhichItFailedToStart(t *testing.T) {
	c := newShared(t, 0, 0)
	c.fullWorker("a", 2048)
	c.fullWorker("b", 4096)
	client := c.submitClient("ana", 1024)
	c.place()
	c.wantOn(client, "b")
	d, _ := c.state().Driver(client)
	c.apply(&fsm.DriverStateChanged{ID: d.RunID, State: fsm.DriverError, WorkerFault: true, MaxRetries: -1}, nil)
	c.place()
	c.wantOn(client, "a")
}

func TestConnectClientTakesNoRetiredWorker(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.app(4)
	c.after(0)
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{MemoryMB: 128,
		Release: fsmtest.Release, Client: &fsm.ConnectClient{User: "ana", Server: "default"}}}, nil)
	placed := func() int {
		return len(scheduler.Plan(c.State(), scheduler.DefaultSettings(), scheduler.Input{}).Plan.Drivers)
	}
	wantEqual(t, "placed clients", placed(), 1)
	c.Do(changed(pool("a", 1)), nil)
	wantEqual(t, "placed clients after a change of the pool", placed(), 0)
}

func TestMemoryIsKeptFromClientsOnAWorkerWithoutAFreeCore(t *testing.T) {
	c := newShared(t, 0, 0)
	large := c.wanting("ben", 1, 1, executorsOf(1, 8<<10))
	c.apply(&fsm.HoldWork{ID: large}, nil)
	c.at += 10 * minute
	c.fullWorker("kept", 7<<10)
	c.apply(&fsm.HoldWork{ID: large, Resume: true}, nil)
	client := c.submitClientNow("ana")
	wantEqual(t, "capacity is kept for", c.place().KeptFor, large)
	c.wantOn(client)

	c.worker("other", 1, 2048)
	c.place()
	c.wantOn(client, "other")
}

func TestConnectClientTakesNoDrainedWorker(t *testing.T) {
	c := newShared(t, 1, 2)
	c.apply(&fsm.DecommissionWorker{ID: "w1"}, nil)
	c.submitClient("ana", 1024)
	wantEqual(t, "placed clients", c.place().Plan.Drivers, nil)
}
