package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// largeShared returns 5,000 workers, with 100 queues if queued, and a function that submits for one of 1,000
// users.
func largeShared(b *testing.B, queued bool) (c *cluster, submit func(user, maxCores int) string) {
	c = newCluster(b, settings())
	c.apply(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	c.workers(5000, 16, 64<<10)
	config := fsm.QueueConfig{Preemption: fsm.DefaultPreemption()}
	for i := range 100 {
		config.Queues = append(config.Queues, fsm.NewQueue(fmt.Sprint("q", i)))
	}
	c.apply(&fsm.ConfigureQueues{Config: config, Disable: !queued}, nil)
	return c, func(user, maxCores int) string {
		return c.app(fsm.Profile{Cores: 4, MemoryMB: 4096, Target: fsm.Unlimited}, maxCores, func(a *fsm.App) {
			a.DriverHost = fmt.Sprint("driver", c.index)
			a.DriverPort = 1
			a.Admission = fsm.Admission{Principal: fmt.Sprint("user", user%1000), Queue: fmt.Sprint("q", user%100)}
		})
	}
}

func (c *cluster) planAndApply() {
	out := scheduler.Plan(c.state(), c.set, scheduler.Input{})
	c.apply(&out.Plan, nil)
}

// BenchmarkLifeOfAnApplication registers, places and ends applications, with and without queues.
func BenchmarkLifeOfAnApplication(b *testing.B) {
	for _, queued := range []bool{false, true} {
		b.Run(fmt.Sprint("queues=", queued), func(b *testing.B) {
			c, submit := largeShared(b, queued)
			for user := 0; b.Loop(); user++ {
				id := submit(user, 4)
				c.planAndApply()
				c.apply(&fsm.FinishApplication{AppID: id, State: fsm.AppFinished, Retained: 200}, nil)
			}
		})
	}
}

// BenchmarkContendedCluster measures passes while 1,000 users want all of a full cluster.
func BenchmarkContendedCluster(b *testing.B) {
	c, submit := largeShared(b, true)
	for user := range 1000 {
		submit(user, fsm.Unlimited)
	}
	b.Run("fill", func(b *testing.B) {
		for b.Loop() {
			scheduler.Plan(c.state(), c.set, scheduler.Input{})
		}
	})
	c.planAndApply()
	b.Run("preempt", func(b *testing.B) {
		for b.Loop() {
			scheduler.Preempt(c.state(), c.set, scheduler.PreemptInput{})
		}
	})
	c.kill("app-0500", c.live("app-0500")[0].ID)
	b.Run("replace one", func(b *testing.B) {
		for b.Loop() {
			scheduler.Plan(c.state(), c.set, scheduler.Input{})
		}
	})
	c.app(fsm.Profile{Cores: 16, MemoryMB: 4096, Target: fsm.Unlimited}, fsm.Unlimited, func(a *fsm.App) {
		a.Admission = fsm.Admission{Principal: "newcomer", Queue: "q0"}
	})
	const hour = 3_600_000
	b.Run("overdue request", func(b *testing.B) {
		for b.Loop() {
			scheduler.Plan(c.state(), c.set, scheduler.Input{At: hour})
		}
	})
	b.Run("claim workers", func(b *testing.B) {
		for b.Loop() {
			scheduler.Preempt(c.state(), c.set, scheduler.PreemptInput{At: hour})
		}
	})
}

// BenchmarkAdmission measures passes for drivers whose executors need a whole worker.
func BenchmarkAdmission(b *testing.B) {
	for _, drivers := range []int{1, 1000} {
		b.Run(fmt.Sprint("drivers=", drivers), func(b *testing.B) {
			c, _ := largeShared(b, true)
			for user := range drivers {
				c.driver(fsm.Driver{Cores: 1, MemoryMB: 1024,
					Requires:  []fsm.Requirement{{Cores: 16, HeapMB: 4096}},
					Admission: fsm.Admission{Principal: fmt.Sprint("user", user), Queue: fmt.Sprint("q", user%100)}})
			}
			for b.Loop() {
				scheduler.Plan(c.state(), c.set, scheduler.Input{})
			}
		})
	}
}

// BenchmarkThousandWaitingDrivers measures passes that place none of 1,000 drivers on 5,000 workers.
func BenchmarkThousandWaitingDrivers(b *testing.B) {
	spark := fsm.Driver{Cores: 1, MemoryMB: 1024, Requires: []fsm.Requirement{{Cores: 16, HeapMB: 4096}}}
	follower := fsm.Driver{MemoryMB: 128, Supervise: true,
		Job: &fsm.DetachedJob{Folder: "job", RequestChunks: 1, TaskMemoryMB: 256, After: "app-0000"}}
	for _, bc := range []struct {
		name   string
		driver fsm.Driver
		cores  int // of the running application
		before func(c *cluster)
	}{
		{name: "full cluster", driver: spark, cores: fsm.Unlimited},
		{name: "after a predecessor", driver: follower, cores: 4},
		{name: "after a predecessor, full cluster", driver: follower, cores: fsm.Unlimited},
		{name: "beside a pool", driver: spark, cores: fsm.Unlimited, before: func(c *cluster) {
			c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "a", Max: 10,
				Worker: fsm.PoolWorker{Cores: 16, MemoryMB: 64 << 10, Releases: []string{build}}}}}, nil)
			c.apply(&fsm.AddInstance{Name: "a-1", PoolID: 1}, nil)
		}},
		{name: "not admitted", cores: 4, before: func(c *cluster) {
			c.worker("large", 64, 64<<10)
			c.driver(fsm.Driver{Cores: 1, MemoryMB: 1024, Admission: fsm.Admission{Principal: "user0", Queue: "q0"},
				Requires: []fsm.Requirement{{Cores: 63, HeapMB: 4096}}})
			c.worker("other", 17, 1024)
		}, driver: fsm.Driver{Cores: 32, MemoryMB: 1024, Requires: []fsm.Requirement{{Cores: 64, HeapMB: 4096}}}},
	} {
		b.Run(bc.name, func(b *testing.B) {
			c, submit := largeShared(b, true)
			if bc.before != nil {
				bc.before(c)
			}
			submit(0, bc.cores)
			c.planAndApply()
			for user := range 1000 {
				bc.driver.Admission.Principal = fmt.Sprint("user", user)
				bc.driver.Admission.Queue = fmt.Sprint("q", user%100)
				c.driver(bc.driver)
			}
			c.planAndApply()
			for b.Loop() {
				if out := scheduler.Plan(c.state(), c.set, scheduler.Input{}); !out.Empty() {
					b.Fatalf("%d drivers are placed", len(out.Plan.Drivers))
				}
			}
		})
	}
}
