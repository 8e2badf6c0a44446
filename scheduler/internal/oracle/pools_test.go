package oracle

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	// never is a time after the end of every simulation.
	never = 10 * horizon
	// promptStart is a start time for which preemption always waits, and longestWait is how long it waits at most.
	promptStart, longestWait = 90, 300
	// trial is the time after which a new worker has proved that its pool works, and shutdown the time to stop one.
	trial, shutdown = 35, 5
)

// pool is a pool with the behavior of its provider.
type pool struct {
	size
	min, max   int
	start      int // the time from the request to the registration; until then, the instance is queued
	failsUntil int // before this time, the provider rejects each start
}

func (p pool) delivers() bool { return p.start < never && p.failsUntil < never }

// provisioning is what the leader and the oracle remember about the pools.
type provisioning struct {
	usedAt     map[string]int64 // see scheduler.PoolInput
	instances  int
	placements []int           // their times
	hasWorked  map[string]bool // by worker ID
}

func (c *cluster) configurePools() {
	if len(c.pools) == 0 {
		return
	}
	var specs []fsm.PoolSpec
	for i, p := range c.pools {
		specs = append(specs, fsm.PoolSpec{Name: fmt.Sprint("p", i), Min: p.min, Max: p.max, IdleAfterMS: 120_000,
			DataAfterMS: 1_800_000, Worker: fsm.PoolWorker{Cores: p.cores, MemoryMB: p.gib << 10, GPUs: p.gpus,
				Labels: p.labels(), Releases: []string{build}}})
	}
	c.apply(&fsm.ConfigurePools{Pools: specs}, nil)
	c.hasWorked = map[string]bool{}
}

func (c *cluster) poolWithID(id uint64) pool { return c.pools[id-1] }

// waitForPools returns the time by which pools may delay a guarantee.
func (c *cluster) waitForPools() int { return min(len(c.pools), 1) * longestWait }

func (c *cluster) noteUse(workerID string) {
	if len(c.pools) > 0 {
		c.hasWorked[workerID], c.placements = true, append(c.placements, c.now)
	}
}

// runPools does what the leader's controller and the providers do.
func (c *cluster) runPools() {
	if len(c.pools) == 0 {
		return
	}
	before := c.index
	for _, in := range slices.Clone(c.state().Instances()) {
		c.provide(in)
	}
	loads := c.reportLoads()
	if c.index != before {
		c.place()
	}
	plan := scheduler.PlanPools(c.state(), settings, scheduler.PoolInput{At: c.at(), Loads: loads, UsedAt: c.usedAt})
	c.usedAt = plan.UsedAt
	for _, change := range plan.Changes {
		c.note("%T %+v", change, change)
		c.apply(change, nil)
	}
	c.checkPoolOrder(plan.Start)
	for _, id := range plan.Start {
		c.instances++
		name := fmt.Sprintf("%s-%03d", c.state().Pool(id).Spec.Name, c.instances)
		c.note("%s is requested", name)
		c.apply(&fsm.AddInstance{Name: name, PoolID: id, At: c.at()}, nil)
	}
	if c.index != before {
		c.next = c.now + 1
	}
	for _, p := range c.state().Pools() {
		c.reached(int(p.RetryAt/1000) + 1)
	}
}

// provide takes the next step of an instance.
func (c *cluster) provide(in fsm.Instance) {
	record, p := c.state().Pool(in.PoolID), c.poolWithID(in.PoolID)
	requested, since := int(in.Requested/1000), int(in.Since/1000)
	move := func(from, to fsm.InstanceState) {
		c.apply(&fsm.MoveInstance{Name: in.Name, From: from, To: to, At: c.at()}, nil)
	}
	switch {
	case in.State == fsm.InstanceRequested && c.now < p.failsUntil:
		c.note("%s fails to start", in.Name)
		c.apply(&fsm.FailPool{PoolID: in.PoolID, Error: "no capacity", At: c.at()}, nil)
		move(in.State, fsm.InstanceStopping)
		move(fsm.InstanceStopping, fsm.InstanceGone)
	case in.State == fsm.InstanceRequested:
		move(in.State, fsm.InstanceLaunching)
		move(fsm.InstanceLaunching, fsm.InstanceQueued)
	case in.State.Starting() && c.reached(requested+p.start):
		w := record.Spec.WorkerFor(in.Name)
		w.Registered, w.Incarnation = c.at(), "1"
		c.note("%s registers", in.Name)
		c.apply(&fsm.RegisterWorker{Worker: w}, nil)
		c.demandChanged = c.now
	case in.State.Starting() && c.now-requested <= longestWait:
		c.reached(c.now + 10) // the leader plans continuously
	case in.State == fsm.InstanceStopping && c.reached(since+shutdown):
		c.checkWasNeeded(in)
		move(in.State, fsm.InstanceGone)
	case in.State == fsm.InstanceRunning && record.Failures > 0 && c.reached(since+trial):
		c.apply(&fsm.ConfirmPool{PoolID: in.PoolID}, nil)
	}
}

// reportLoads returns what the drivers report. A Spark application that is not idle has many long tasks.
func (c *cluster) reportLoads() map[uint64]scheduler.Load {
	loads := map[uint64]scheduler.Load{}
	for a := range c.state().Apps() {
		if a.RunsTasks() {
			continue
		}
		load, demand := scheduler.Load{Tasks: 8, WorkMS: 1 << 40}, fsm.AppDemand{Tasks: 8}
		if d, ok := c.state().DriverOf(a); ok && d.Idle() {
			load, demand = scheduler.Load{}, fsm.AppDemand{IdleSince: d.Server.IdleSince}
		}
		loads[a.Seq] = load
		if a.Demand != demand {
			c.apply(&fsm.SetDemand{AppID: a.ID, Demand: demand}, nil)
		}
	}
	return loads
}

// checkPoolOrder checks that no pool grows while an earlier one that works could run the same work.
func (c *cluster) checkPoolOrder(starts []uint64) {
	s, added := c.state(), map[uint64]int{}
	for _, id := range starts {
		added[id]++
	}
	for _, later := range s.Pools() {
		if added[later.ID] == 0 || s.PoolSize(later.Spec.Name) < later.Spec.Min {
			continue
		}
		for _, earlier := range s.Pools()[:later.ID-1] {
			canGrow := s.PoolSize(earlier.Spec.Name)+added[earlier.ID] < earlier.Spec.Max
			// The exception for drivers, which leave the last workers of a pool to executors.
			isLeftToExecutors := s.WaitingDriverCount() > 0 && earlier.Spec.Max <= 3
			if canGrow && !isLeftToExecutors && c.isPrompt(&earlier) &&
				c.runsAllOf(c.poolWithID(earlier.ID), c.poolWithID(later.ID)) {
				c.violate("order of pools", "%s grows before %s is full", later.Spec.Name, earlier.Spec.Name)
			}
		}
	}
}

// runsAllOf reports whether a pool's workers are as good as those of another for each job.
func (c *cluster) runsAllOf(p, other pool) bool {
	return p.cores >= other.cores && p.gib >= other.gib && !slices.ContainsFunc(c.jobs, func(j job) bool {
		needsGPUs := j.executor.gpus > p.gpus && j.executor.gpus <= other.gpus
		return other.has(j.executor.label) && (needsGPUs || !p.has(j.executor.label))
	})
}

// isPrompt reports whether a pool has no failures, and starts its workers quickly.
func (c *cluster) isPrompt(record *fsm.Pool) bool {
	p := c.poolWithID(record.ID)
	return record.Failures == 0 && p.failsUntil <= c.now && p.start <= promptStart
}

// checkWasNeeded checks that a worker has had work, unless work was placed elsewhere or has ended while it was
// starting, or a fault has lasted.
func (c *cluster) checkWasNeeded(in fsm.Instance) {
	from, to := int(in.Requested/1000), int(in.Booted/1000)
	placed := func(at int) bool { return at > from && at <= to }
	completed := func(r *run) bool { return r.completed >= from && r.completed <= to }
	lasted := func(f fault) bool { return f.at <= to && f.at+f.lasts >= from }
	wasRelieved := slices.ContainsFunc(c.placements, placed) || slices.ContainsFunc(c.runs, completed) ||
		slices.ContainsFunc(c.faults, lasted)
	isUnused := in.Booted != 0 && !c.hasWorked[in.Name] && c.poolWithID(in.PoolID).min == 0
	if isUnused && !wasRelieved {
		c.violate("needless worker", "%s has had no work", in.Name)
	}
}

// checkPoolsDoNoHarm checks that if finite jobs complete on the static workers alone, they also do beside pools that
// never deliver.
func (c *cluster) checkPoolsDoNoHarm() {
	isEndless := func(j job) bool { return j.work == 0 }
	if len(c.pools) == 0 || slices.ContainsFunc(c.pools, pool.delivers) || slices.ContainsFunc(c.jobs, isEndless) {
		return
	}
	static := c.workload
	static.pools = nil
	for i, r := range simulate(static).runs {
		if r.ended && !c.runs[i].ended {
			c.violate("harm of a pool", "job %d completes only without the pools", i)
		}
	}
}
