package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

func (c *shared) wantTurns(want ...string) {
	c.t.Helper()
	wantEqual(c.t, "turns", scheduler.Turns(c.state(), c.set, c.at), want)
}

func TestTurnsListWorkThatHasNothing(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		c.wanting("ana", 2, 4) // only one executor fits
		c.place()
		ana, ben, bensSecond := c.wanting("ana", 1, 1), c.wanting("ben", 1, 1), c.wanting("ben", 1, 1)
		c.wanting("dan", 0, 1)
		driver := c.driverOf("cy", 1)
		if c.state().QueueConfig() == nil {
			c.wantTurns(driver, ana, ben, bensSecond)
		} else {
			c.apply(&fsm.HoldWork{ID: c.wanting("dan", 1, 1)}, nil)
			c.wantTurns(ben, driver, bensSecond, ana)
		}
	})
}

func TestOrderOfQueues(t *testing.T) {
	c := newShared(t, 4, 8, queue("beyond", nil), queue("completing", guaranteed(2)), queue("first", nil),
		queue("first-below", guaranteed(1)), queue("half-used", guaranteed(2)), queue("quarter-used", guaranteed(4)))
	for _, name := range []string{"beyond", "completing", "half-used", "quarter-used"} {
		c.running("ana@"+name, 1, 1)
	}
	beyond, completing := c.wanting("ana@beyond", 1, 2), c.wanting("ana@completing", 1, 2)
	first, firstBelow := c.wanting("ana@first", 1, 2), c.wanting("ana@first-below", 1, 2)
	halfUsed, quarterUsed := c.wanting("ana@half-used", 1, 1), c.wanting("ana@quarter-used", 1, 1)
	c.wantTurns(quarterUsed, halfUsed, firstBelow, first, completing, beyond)
}

func TestFirstExecutorOfAUserPrecedesPoorerQueues(t *testing.T) {
	c := newShared(t, 4, 8, queue("rich", nil), queue("poor", nil), queue("empty", nil))
	c.running("ana@rich", 8, 1)
	c.running("ben@poor", 1, 1)
	second, first, ofEmptyQueue := c.wanting("ben@poor", 1, 1), c.wanting("cy@rich", 1, 1), c.wanting("di@empty", 3, 8)
	c.wantTurns(ofEmptyQueue, first, second)
}

func TestEqualQueuesAreServedByAge(t *testing.T) {
	c := newShared(t, 1, 8, queue("a", nil), queue("b", nil), queue("c", nil), queue("d", nil))
	c.wantTurns(c.wanting("ana@c", 1, 1), c.driverOf("ana@a", 1), c.wanting("ana@d", 1, 1), c.driverOf("ana@b", 1))
}

func TestWorkOfTheSameMillisecondIsServedInTheOrderOfArrival(t *testing.T) {
	c := newShared(t, 1, 8)
	var apps, drivers []string
	for i, user := range []string{"di", "ben", "cy"} {
		// The IDs sort in the reverse order.
		id, admission := fsm.IDPattern{Prefix: fmt.Sprint("work-", 9-i, "-")}, fsm.Admission{Principal: user}
		var driver fsm.DriverSubmittedResult
		c.apply(&fsm.SubmitDriver{ID: id, Driver: fsm.Driver{Cores: 1, MemoryMB: 1024, Release: build,
			Admission: admission}}, &driver)
		drivers = append(drivers, driver.DriverID)
	}
	c.wantTurns(drivers...)
	for i, user := range []string{"di", "ben", "cy"} {
		c.apply(&fsm.KillDriver{ID: drivers[i]}, nil)
		var app fsm.AppRegistered
		c.apply(&fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: fmt.Sprint("app-", 9-i, "-")}, App: fsm.App{
			Name: "app", Release: build, DriverHost: user, DriverPort: 1, MaxCores: 1,
			Admission: fsm.Admission{Principal: user}, Profiles: []fsm.Profile{{MemoryMB: 1024, Target: 1}}}}, &app)
		apps = append(apps, app.AppID)
	}
	c.wantTurns(apps...)
}

func TestOrderWithinAQueue(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		queue func(*fsm.QueueSpec)
		want  []int // indexes in the order of submission
	}{
		{name: "a priority counts among the work of its user", want: []int{2, 1, 3, 0}},
		{name: "a priority counts for all users of a fifo queue", queue: fifo, want: []int{3, 0, 1, 2}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 2, 8, queue("default", tt.queue))
			c.running("ana", 4, 1)
			c.running("ben", 2, 1)
			ids := []string{c.wanting("ana", 1, 1), c.wanting("ben", 1, 1), c.wanting("cy", 1, 1),
				c.wanting("ana", 1, 1, withPriority(5))}
			var want []string
			for _, i := range tt.want {
				want = append(want, ids[i])
			}
			c.wantTurns(want...)
		})
	}
}

func TestApplicationHasTheAgeOfItsDriver(t *testing.T) {
	c := newShared(t, 1, 8)
	driver := c.driverOf("ana", 1)
	c.place()
	later := c.driverOf("ben", 1)
	c.wantTurns(c.wanting("ana", 1, 1, withDriver(driver)), later)
}

func TestSecondDriverOfAUserIsNoFirstExecutor(t *testing.T) {
	c := newShared(t, 1, 8)
	c.driverOf("ana", 1)
	c.place()
	second := c.driverOf("ana", 1)
	c.wantTurns(c.driverOf("ben", 1), second)
}

func TestGPUDoesNotUseUpAGuaranteeOfCores(t *testing.T) {
	c := newShared(t, 0, 0, queue("other", nil),
		queue("ml", func(q *fsm.QueueSpec) { q.Guaranteed.Cores, q.Guaranteed.GPUs = new(4), new(1) }))
	c.worker("w", 8, 32<<10, accelerated(2, 0))
	c.running("ana@ml", 1, 1, withGPU)
	other := c.wanting("ben@other", 1, 1)
	plain := c.wanting("ana@ml", 1, 1)
	c.wantTurns(plain, other)
	c.finish(plain)
	c.wantTurns(other, c.wanting("ana@ml", 1, 1, withGPU))
}

func TestOrderOfQueuesDoesNotDependOnTheirNames(t *testing.T) {
	t.Parallel()
	for _, names := range []string{"abcd", "dcba", "bdac", "cadb", "acbd", "dbca"} {
		for _, shares := range []string{"equal", "rising"} {
			t.Run(names+", "+shares, func(t *testing.T) {
				c := newShared(t, 1, 16, queue("a", nil), queue("b", nil), queue("c", nil), queue("d", nil))
				var want []string
				for i, name := range names {
					cores := 1
					if shares == "rising" {
						cores += i
					}
					c.running("ana@"+string(name), 1, cores)
				}
				for _, name := range names {
					want = append(want, c.wanting("ana@"+string(name), 1, 1))
				}
				c.wantTurns(want...)
			})
		}
	}
}

func TestNewUserOfAFIFOQueueHasNoFirstExecutor(t *testing.T) {
	c := newShared(t, 1, 8, queue("fifo", fifo), queue("poor", nil))
	c.running("ana@fifo", 4, 1)
	c.running("ben@poor", 1, 1)
	newUser := c.wanting("cy@fifo", 1, 1)
	c.wantTurns(c.wanting("ben@poor", 1, 1), newUser)
}

func TestQueueAtItsGuaranteeHasNoAdvantage(t *testing.T) {
	c := newShared(t, 1, 8, queue("etl", guaranteed(3)), queue("poor", nil))
	c.running("ana@etl", 3, 1)
	c.running("ben@poor", 1, 1)
	atGuarantee := c.wanting("ana@etl", 1, 1)
	c.wantTurns(c.wanting("ben@poor", 1, 1), atGuarantee)
}

func TestGuaranteeOfGPUsPrecedesOtherQueues(t *testing.T) {
	c := newShared(t, 0, 0, queue("other", nil), queue("ml", func(q *fsm.QueueSpec) { q.Guaranteed.GPUs = new(2) }))
	c.worker("w", 8, 32<<10, accelerated(2, 0))
	app := c.running("ana@ml", 1, 1, withGPU)
	c.request(app, fsm.Profile{Cores: 1, MemoryMB: 1024, Resources: gpus(1), Target: 2})
	other := c.wanting("ben@other", 1, 1, withGPU)
	c.place()
	c.wantCores([]string{app, other}, 2, 0)
}
