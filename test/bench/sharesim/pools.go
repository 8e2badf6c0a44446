package sharesim

import (
	"fmt"
	"maps"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	dynamicExecutorCores = 4
	executorIdleTimeout  = 60 // seconds, as spark.dynamicAllocation.executorIdleTimeout
	bootTime, stopTime   = 60, 5
)

// AddPool adds a pool whose workers have a shuffle service, register 60 s after their request, and take 5 s to
// stop. The planner sees only what the REST API of a driver shows.
func (c *Cluster) AddPool(spec fsm.PoolSpec) {
	spec.Worker.MemoryMB, spec.Worker.Releases = spec.Worker.Cores*memoryPerCoreMB, []string{build}
	c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}}, nil)
}

// WorkerHours returns the time of all workers so far, including that in which they start and stop.
func (c *Cluster) WorkerHours() float64 {
	s := c.State()
	if len(s.Pools()) == 0 {
		return float64(s.WorkerCount()*c.Now) / 3600
	}
	return float64(c.instanceSeconds) / 3600
}

// JobTimes returns the seconds from submission to completion, sorted. A job that is running counts until now.
func (c *Cluster) JobTimes() (times []int) {
	for _, a := range c.Apps {
		if a.Ended == 0 {
			times = append(times, c.Now-a.Submitted)
		} else {
			times = append(times, a.Ended-a.Submitted)
		}
	}
	slices.Sort(times)
	return times
}

// allocate does what Spark's dynamic allocation does: it requests executors for all unfinished tasks, and
// releases those that have been idle.
func (c *Cluster) allocate(a *App) {
	record, _ := c.State().App(a.ID)
	p := record.Profiles[0]
	if target := (a.Tasks - a.done + p.Cores - 1) / p.Cores; target != p.Target {
		p.Target = target
		c.apply(&fsm.RequestExecutors{AppID: a.ID, Targets: []fsm.Profile{p}}, nil)
	}
	for _, id := range slices.Sorted(maps.Keys(a.tasks)) {
		if _, known := a.busyAt[id]; !known || len(a.tasks[id]) > 0 {
			a.busyAt[id] = c.Now
		} else if c.Now-a.busyAt[id] >= executorIdleTimeout {
			c.apply(&fsm.KillExecutors{AppID: a.ID, IDs: []int{id}, At: c.at()}, nil)
			delete(a.tasks, id)
		}
	}
}

// load returns what the leader would derive from the application's active stage.
func (c *Cluster) load(a *App) scheduler.Load {
	taskTime := a.TaskTime
	if a.done == 0 {
		taskTime = 0
		for _, ends := range a.tasks {
			if len(ends) > 0 {
				taskTime = max(taskTime, c.Now-(ends[0]-a.TaskTime))
			}
		}
	}
	return scheduler.Load{Tasks: a.Tasks - a.done, WorkMS: int64((a.Tasks - a.done) * taskTime * 1000)}
}

// resize runs the planner of pools and the provider for a second.
func (c *Cluster) resize() {
	if len(c.State().Pools()) == 0 {
		return
	}
	loads := map[uint64]scheduler.Load{}
	for _, a := range c.live {
		record, _ := c.State().App(a.ID)
		loads[record.Seq] = c.load(a)
	}
	plan := scheduler.PlanPools(c.State(), scheduler.DefaultSettings(),
		scheduler.PoolInput{At: c.at(), Loads: loads, UsedAt: c.usedAt})
	c.usedAt = plan.UsedAt
	for _, change := range plan.Changes {
		c.apply(change, nil)
	}
	for _, pool := range plan.Start {
		c.apply(&fsm.AddInstance{Name: fmt.Sprintf("instance-%09d", c.index), PoolID: pool, At: c.at()}, nil)
	}
	s := c.State()
	c.instanceSeconds += len(s.Instances())
	for _, in := range s.Instances() {
		switch age := int(c.at()-in.Since) / 1000; {
		case in.State == fsm.InstanceRequested && age >= bootTime:
			w := s.Pool(in.PoolID).Spec.WorkerFor(in.Name)
			w.Registered, w.ShuffleService = c.at(), true
			c.apply(&fsm.RegisterWorker{Worker: w}, nil)
		case in.State == fsm.InstanceStopping && age >= stopTime:
			for _, a := range c.live {
				c.LostOutputs += a.outputs[in.Name]
			}
			c.apply(&fsm.MoveInstance{Name: in.Name, From: in.State, To: fsm.InstanceGone, At: c.at()}, nil)
		}
	}
}
