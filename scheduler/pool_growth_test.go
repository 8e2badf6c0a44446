package scheduler_test

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/scheduler"
)

func (c *pooled) wantStarts(want int) {
	c.t.Helper()
	wantEqual(c.t, "new instances", len(scheduler.PlanPools(c.State(), scheduler.DefaultSettings(), c.in).Start), want)
}

func TestPoolGrowsForTasksThatOutlastItsStartTime(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		startMS int64 // of an earlier worker
		load    scheduler.Load
		want    int // workers of 4 cores
	}{
		{name: "short tasks", load: scheduler.Load{Tasks: 40, WorkMS: 1000}, want: 1},
		{name: "an hour of work", load: scheduler.Load{Tasks: 40, WorkMS: 60 * minute}, want: 3},
		{name: "few long tasks", load: scheduler.Load{Tasks: 5, WorkMS: 6000 * minute}, want: 2},
		{name: "no web UI", load: scheduler.Load{Unobservable: true}, want: 10},
		{name: "fast start", startMS: 30_000, load: scheduler.Load{Tasks: 40, WorkMS: 60 * minute}, want: 6},
		{name: "start counts as 5 s", startMS: 1000, load: scheduler.Load{Tasks: 40, WorkMS: 200_000}, want: 2},
		{name: "start counts as 5 min", startMS: 20 * minute, load: scheduler.Load{Tasks: 40, WorkMS: 200 * minute},
			want: 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			spec := pool("a", 50)
			c := newPooled(t, spec)
			if tt.startMS > 0 {
				c.Do(&fsm.AddInstance{Name: "a-earlier", PoolID: 1, At: 1}, nil)
				w := spec.WorkerFor("a-earlier")
				w.Registered = 1 + tt.startMS
				c.Do(&fsm.RegisterWorker{Worker: w}, nil)
				c.Do(&fsm.DecommissionWorker{ID: w.ID}, nil)
			}
			a := c.app(fsm.Unlimited)
			c.Do(&fsm.SetDemand{AppID: a.ID, Demand: fsm.AppDemand{Tasks: 40}}, nil)
			c.in.Loads[a.Seq] = tt.load
			c.wantStarts(tt.want)
		})
	}
}

func TestOnePlanStartsAtMost32Instances(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 50))
	c.app(160)
	c.wantStarts(32)
	c.plan()
	c.wantStarts(8)
	c.plan()
	c.wantStarts(0)
}

func TestFailedPoolRetriesWithOneWorker(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 9))
	a := c.app(12)
	c.Do(&fsm.FailPool{PoolID: 1, Error: "quota exceeded", At: c.in.At}, nil)
	c.in.At = c.State().Pool(1).RetryAt - 1
	c.wantStarts(0)
	c.wantReason(a, scheduler.PoolFailing, "quota exceeded")
	c.in.At++
	c.wantStarts(1)
	c.wantReason(a, scheduler.WaitsForPool, "waiting for pool a to retry after: quota exceeded")
}

func TestPoolReasons(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	first := c.app(4)
	c.wantReason(first, scheduler.WaitsForPool, "waiting for 1 worker of pool a")
	c.plan()
	name := c.State().Instances()[0].Name
	c.Do(&fsm.MoveInstance{Name: name, To: fsm.InstanceLaunching}, nil)
	c.Do(&fsm.MoveInstance{Name: name, From: fsm.InstanceLaunching, To: fsm.InstanceQueued, Detail: "Priority"}, nil)
	c.wantReason(first, scheduler.WaitsForPool, "of pool a; the provider reports: Priority")

	c.Do(&fsm.RegisterWorker{Worker: c.State().Pool(1).Spec.WorkerFor(name)}, nil)
	reasonOf := func(a *fsm.App) string {
		return scheduler.Explainer{State: c.State(), At: c.in.At}.WaitingByID()(a.ID)[0].Reason
	}
	wantEqual(t, "reason with a free worker", reasonOf(first), scheduler.ReasonNotPlacedYet)

	c.after(0)
	second := c.app(4)
	const full = "insufficient free capacity: needs 1 core and 128 MiB on one worker; 1 of 1 ALIVE workers are " +
		"large enough; pool a is at its maximum of 1 worker"
	wantEqual(t, "reason at the maximum", reasonOf(second), full)

	c.Worker("static")
	c.Finish(second, fsm.AppFinished)
	c.app(8)
	c.after(0)
	c.Do(&fsm.ConfigurePools{}, nil)
	c.wantReason(c.app(1), scheduler.WaitsForRoom, "the workers of a changed or removed pool get no new work")
}

func TestPoolWithAMaximumOfZeroOffersNothing(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 0))
	c.wantReason(c.app(1), scheduler.NoWorkers, "no pool has workers with")
}

func TestInstanceIsOverdueAfterTheQueueTimeoutOfItsPool(t *testing.T) {
	t.Parallel()
	spec := pool("a", 1)
	spec.QueueTimeoutMS = 5000
	c := newPooled(t, spec, pool("b", 1))
	a := c.app(4)
	c.plan()
	isOverdue := func(afterMS int64) bool {
		return scheduler.Overdue(c.State(), &c.State().Instances()[0], c.in.At+afterMS)
	}
	wantEqual(t, "overdue before it is queued", isOverdue(minute), false)
	c.queueAll(1)
	wantEqual(t, "overdue before and at the timeout", []bool{isOverdue(4999), isOverdue(5000)}, []bool{false, true})
	c.wantReason(a, scheduler.WaitsForPool, "of pool a")
	c.in.At += 5000
	c.wantReason(a, scheduler.WaitsForPool, "of pool b")
}

func TestApplicationsThatTakeAllCores(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                    string
		maxCores, cores, target int
		want                    bool
	}{
		{name: "no limit", maxCores: fsm.Unlimited, cores: 2, target: fsm.Unlimited, want: true},
		{name: "executors of any size", maxCores: fsm.Unlimited, target: 2, want: true},
		{name: "number and size of executors", maxCores: fsm.Unlimited, cores: 1, target: 2},
		{name: "spark.cores.max", maxCores: 8, target: fsm.Unlimited},
	} {
		a := &fsm.App{MaxCores: tt.maxCores, Profiles: []fsm.Profile{{Cores: tt.cores, Target: tt.target}}}
		wantEqual(t, tt.name, scheduler.TakesAllCores(a), tt.want)
	}
}

func TestEachProfileGetsAnExecutorOfAPool(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 9))
	a := c.app(fsm.Unlimited)
	c.after(0)
	c.want("a RUNNING 4")
	c.Do(&fsm.RequestExecutors{AppID: a.ID, Targets: []fsm.Profile{{Cores: 1, MemoryMB: 128, Target: 4},
		{ID: 1, Cores: 3, MemoryMB: 128, Target: 1}}}, nil)
	c.after(0)
	c.want("a RUNNING 4", "a RUNNING 3")
}

func TestNothingIsPreemptedOnARetiredWorker(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.Do(&fsm.ConfigureQueues{Config: fsm.DefaultQueueConfig()}, nil)
	c.app(4)
	c.after(0)
	claims := func() int {
		return len(scheduler.Preempt(c.State(), scheduler.DefaultSettings(), scheduler.PreemptInput{At: c.in.At}))
	}
	claimant := c.app(1)
	wantEqual(t, "claims", claims(), 1)
	c.setIdle(claimant)
	wantEqual(t, "claims of an application without a job", claims(), 0)
	c.resume(claimant)
	c.Do(changed(pool("a", 1)), nil)
	wantEqual(t, "claims on a retired worker", claims(), 0)
}

func TestExcludedWorkerOfAPoolGetsNothing(t *testing.T) {
	t.Parallel()
	spec := pool("a", 1)
	spec.Min = 1
	c := newPooled(t, spec)
	c.after(0)
	c.Worker("static")
	c.app(12)
	for excluded, want := range map[string]int{"static": 4, c.State().Instances()[0].Name: 8} {
		in := scheduler.Input{Exclude: func(id string) bool { return id == excluded }}
		wantEqual(t, "executors without "+excluded,
			len(scheduler.Plan(c.State(), scheduler.DefaultSettings(), in).Plan.Executors), want)
	}
}

func TestLostWorkerIsReplacedAtOnce(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 2))
	c.app(4)
	c.after(0)
	c.Do(&fsm.WorkerLost{ID: c.State().Instances()[0].Name}, nil)
	c.wantStarts(1)
}

func TestPoolWithTooSmallWorkersOffersNothing(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 5, MemoryMB: 128, Release: fsmtest.Release}}, nil)
	wantEqual(t, "cause", scheduler.Waiting(c.State(), nil, c.in.At)[0].Cause, scheduler.NoWorkers)
}

func TestFailedPoolWithAStartingWorkerIsAwaited(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 2))
	a := c.app(4)
	c.plan()
	c.Do(&fsm.FailPool{PoolID: 1, Error: "quota exceeded", At: c.in.At}, nil)
	c.wantReason(a, scheduler.WaitsForPool, "waiting for 1 worker of pool a")
}

func TestDrainedWorkerThatKeepsAPoolAtItsMaximumIsNamed(t *testing.T) {
	t.Parallel()
	for most, want := range map[int]string{
		1: "raise the pool's max, or end that worker's work: clusterctl worker drain a-01 --wait --then-kill",
		2: "",
	} {
		c := newPooled(t, pool("a", most))
		c.Do(&fsm.DecommissionWorker{ID: c.driver(nil).WorkerID}, nil)
		c.app(1)
		wantEqual(t, "advice", scheduler.Waiting(c.State(), nil, c.in.At)[0].Advice, want)
	}
}

func TestPoolsAreNotMentionedIfAStaticWorkerIsBusyOrFree(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.Worker("static")
	first := c.app(8)
	c.wantReason(first, scheduler.WaitsForRoom, scheduler.ReasonNotPlacedYet)
	c.after(0)
	c.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{pool("a", 0)}}, nil)
	c.app(1)
	if got := scheduler.Waiting(c.State(), nil, c.in.At)[0].Reason; strings.Contains(got, "pool") {
		t.Errorf("reason: got %q, want no mention of a pool", got)
	}
}

func TestApplicationWithoutAJobIsNotIdleWithoutPools(t *testing.T) {
	t.Parallel()
	c := newPooled(t)
	a := c.app(1)
	c.setIdle(a)
	c.wantReason(a, scheduler.NoWorkers, "no worker is ALIVE")
}

func TestCapacityIsKeptOnAWorkerOfAPool(t *testing.T) {
	c := newShared(t, 0, 0)
	spec := fsm.PoolSpec{Name: "a", Max: 1, Worker: fsm.PoolWorker{Cores: 4, MemoryMB: 8192, Releases: []string{build}}}
	c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}}, nil)
	c.apply(&fsm.AddInstance{Name: "a-1", PoolID: 1}, nil)
	c.apply(&fsm.RegisterWorker{Worker: spec.WorkerFor("a-1")}, nil)
	large, _ := c.behindRecentWork(c.oneCore, c.fourCores)
	out := c.place()
	wantEqual(t, "capacity is kept for", out.KeptFor, large)
	wantEqual(t, "time of the next pass", out.Again, c.at+10_000)
}
