package scheduler_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/scheduler"
)

const idleAfter, dataAfter = 120_000, 1_800_000

// pooled is a cluster whose pools start and stop workers at once.
type pooled struct {
	*fsmtest.Machine
	t              *testing.T
	in             scheduler.PoolInput
	n              int
	shuffleService bool
}

func pool(name string, most int, labels ...string) fsm.PoolSpec {
	return fsm.PoolSpec{Name: name, Max: most, IdleAfterMS: idleAfter, DataAfterMS: dataAfter,
		Worker: fsm.PoolWorker{Cores: 4, MemoryMB: 4096, Releases: []string{fsmtest.Release}, Labels: labels}}
}

func newPooled(t *testing.T, pools ...fsm.PoolSpec) *pooled {
	c := &pooled{Machine: fsmtest.New(t), t: t, in: scheduler.PoolInput{At: 1, Loads: map[uint64]scheduler.Load{}}}
	c.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	c.Do(&fsm.ConfigurePools{Pools: pools}, nil)
	return c
}

func (c *pooled) app(maxCores int, labels ...string) *fsm.App {
	c.n++
	r := c.AppRequest(c.n)
	r.App.MaxCores, r.App.Admission = maxCores, fsm.Admission{Principal: "ana", Labels: labels}
	var done fsm.AppRegistered
	c.Do(r, &done)
	a, _ := c.State().App(done.AppID)
	return a
}

// plan carries out one plan, without the registration of new workers.
func (c *pooled) plan() {
	plan := scheduler.PlanPools(c.State(), scheduler.DefaultSettings(), c.in)
	c.in.UsedAt = plan.UsedAt
	for _, change := range plan.Changes {
		c.Do(change, nil)
	}
	for _, id := range plan.Start {
		c.n++
		c.Do(&fsm.AddInstance{Name: fmt.Sprintf("%s-%02d", c.State().Pool(id).Spec.Name, c.n), PoolID: id,
			At: c.in.At + int64(c.n)}, nil)
	}
}

// after lets time pass, and then runs the pools and the scheduler until nothing changes.
func (c *pooled) after(ms int64) {
	c.in.At += ms
	for range 5 {
		c.plan()
		for _, in := range c.State().Instances() {
			if w := c.State().Pool(in.PoolID).Spec.WorkerFor(in.Name); in.State.Starting() {
				w.Registered, w.ShuffleService = in.Requested+60_000, c.shuffleService
				c.Do(&fsm.RegisterWorker{Worker: w}, nil)
			} else if in.State == fsm.InstanceStopping {
				c.Do(&fsm.MoveInstance{Name: in.Name, From: in.State, To: fsm.InstanceGone, At: c.in.At}, nil)
			}
		}
		var done fsm.PlanApplied
		out := scheduler.Plan(c.State(), scheduler.DefaultSettings(), scheduler.Input{})
		if c.Do(&out.Plan, &done); done.Refused > 0 {
			c.t.Fatalf("%d placements were refused", done.Refused)
		}
		for a := range c.State().Apps() {
			for e := range c.State().Executors(a) {
				if e.State == fsm.ExecutorLaunching {
					c.Report(a, e.ID, fsm.ExecutorRunning)
				}
			}
		}
	}
	if err := c.State().Invariants(); err != nil {
		c.t.Fatal(err)
	}
}

// want checks the instances, each as its pool, its state and its used cores.
func (c *pooled) want(instances ...string) {
	c.t.Helper()
	var got []string
	for _, in := range c.State().Instances() {
		text := strings.Split(in.Name, "-")[0] + " " + in.State.String()
		if w, ok := c.State().Worker(in.Name); ok {
			text += fmt.Sprint(" ", w.CoresUsed)
		}
		got = append(got, text)
	}
	if !slices.Equal(got, instances) {
		c.t.Fatalf("the instances are %q, want %q", got, instances)
	}
}

func (c *pooled) setIdle(a *fsm.App) {
	c.in.Loads[a.Seq] = scheduler.Load{}
	c.Do(&fsm.SetDemand{AppID: a.ID, Demand: fsm.AppDemand{IdleSince: c.in.At}}, nil)
}

func (c *pooled) wantReason(a *fsm.App, cause scheduler.Cause, text string) {
	c.t.Helper()
	all, _ := scheduler.Explain(c.State(), scheduler.DefaultSettings(), a.ID, c.in.At)
	if len(all) != 1 || all[0].Cause != cause || !strings.Contains(all[0].Reason, text) {
		c.t.Fatalf("the explanations are %+v, want %s: %s", all, cause, text)
	}
}

func TestPoolsGrowOnceForPendingWorkAndShrinkToZero(t *testing.T) {
	c := newPooled(t, pool("a", 2), pool("b", 9), pool("ssd", 9, "ssd"))
	c.after(0)
	c.want()
	large, picky, impossible := c.app(10), c.app(1, "ssd"), c.app(1, "gpu")
	c.plan()
	c.plan()
	c.want("a REQUESTED", "a REQUESTED", "b REQUESTED", "ssd REQUESTED")
	c.wantReason(large, scheduler.WaitsForPool, "waiting for 2 workers of pool a")
	c.wantReason(impossible, scheduler.NoWorkers, "no pool has workers with")
	c.after(dataAfter)
	c.want("a RUNNING 4", "a RUNNING 4", "b RUNNING 2", "ssd RUNNING 1")
	c.Finish(large, fsm.AppFinished)
	c.Finish(picky, fsm.AppFinished)
	c.after(idleAfter - 1)
	c.want("a RUNNING 0", "a RUNNING 0", "b RUNNING 0", "ssd RUNNING 0")
	c.after(1)
	c.want()
	lost := c.State().History().Events(history.EventFilter{Kinds: []history.Kind{history.WorkerLost}})
	if len(lost) > 0 || c.State().WorkerCount() > 0 {
		t.Errorf("the stops have left %d workers and the events %+v", c.State().WorkerCount(), lost)
	}
}

func TestStaticWorkersAreFilledFirst(t *testing.T) {
	spec := pool("a", 3)
	spec.Min = 2
	c := newPooled(t, spec)
	c.Worker("static") // 8 cores
	c.after(0)
	c.app(11)
	c.after(dataAfter)
	c.want("a RUNNING 3", "a RUNNING 0")
}

func TestApplicationWithoutCoreLimitGetsWhatItsTasksNeed(t *testing.T) {
	c := newPooled(t, pool("a", 50))
	shell := c.app(fsm.Unlimited)
	c.after(0)
	c.want("a RUNNING 4")
	c.app(2)
	c.after(0)
	c.want("a RUNNING 4", "a RUNNING 2") // the first has not taken the worker of the second

	c.Do(&fsm.SetDemand{AppID: shell.ID, Demand: fsm.AppDemand{Tasks: 1000}}, nil)
	c.in.Loads[shell.Seq] = scheduler.Load{Tasks: 1000, WorkMS: 10 * 300_000} // 10 cores for five start times
	c.after(0)
	c.want("a RUNNING 4", "a RUNNING 4", "a RUNNING 4")
}

func TestGrowthRespectsQueueLimits(t *testing.T) {
	for name, limit := range map[string]fsm.Quota{"absolute": {Cores: new(8)}, "of the maximum size": {Percent: 20}} {
		t.Run(name, func(t *testing.T) {
			c, config := newPooled(t, pool("a", 10)), fsm.DefaultQueueConfig()
			config.Queues[0].Max = limit
			c.Do(&fsm.ConfigureQueues{Config: config}, nil)
			held := c.app(4)
			c.Do(&fsm.HoldWork{ID: held.ID}, nil)
			c.after(0)
			c.want()
			c.app(100)
			for range 3 {
				c.after(idleAfter)
				c.want("a RUNNING 4", "a RUNNING 4")
			}
		})
	}
}

func TestFailingPoolBacksOffAndTheNextOneGrows(t *testing.T) {
	c := newPooled(t, pool("a", 9, "x"), pool("b", 1))
	c.Do(&fsm.FailPool{PoolID: 1, Error: "quota exceeded", At: c.in.At}, nil)
	c.app(4)
	picky := c.app(12, "x")
	c.plan()
	c.want("b REQUESTED")
	c.wantReason(picky, scheduler.PoolFailing, "pool a cannot start workers: quota exceeded")
	c.in.At += 5000
	c.plan()
	c.plan()
	c.want("a REQUESTED", "b REQUESTED") // one at a time
}

func TestShrinkingMigratesBlocksAndKeepsTheLastCopy(t *testing.T) {
	c := newPooled(t, pool("a", 2))
	a := c.app(8)
	c.after(0)
	c.after(2 * dataAfter)
	c.want("a RUNNING 4", "a RUNNING 4") // it is active
	c.setIdle(a)
	c.after(idleAfter)
	c.want("a RUNNING 4", "a DRAINING 4")
	exit := func() {
		for e := range c.State().Executors(a) {
			if e.State == fsm.ExecutorDecommissioned {
				c.Report(a, e.ID, fsm.ExecutorExited, 0)
			}
		}
	}
	exit()
	c.after(dataAfter - idleAfter - 1)
	c.want("a RUNNING 4")
	c.after(1)
	exit()
	c.after(0)
	c.want()
	c.wantReason(a, scheduler.Idle, "idle")
	c.Do(&fsm.SetDemand{AppID: a.ID}, nil)
	c.after(0)
	c.want("a RUNNING 4", "a RUNNING 4")
}

func TestShrinkingKeepsDriversAndShuffleFiles(t *testing.T) {
	c := newPooled(t, pool("a", 2))
	c.shuffleService = true
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 4, MemoryMB: 128, Release: fsmtest.Release}}, nil)
	a := c.app(1)
	c.after(0)
	c.Do(&fsm.RequestExecutors{AppID: a.ID, Targets: []fsm.Profile{{Cores: 1, MemoryMB: 128}}}, nil)
	c.Do(&fsm.KillExecutors{AppID: a.ID, IDs: []int{0}}, nil)
	c.Do(&fsm.ConfigurePools{}, nil) // not even the removal of the pool stops them
	c.after(2 * dataAfter)
	c.want("a RUNNING 4", "a RUNNING 0")
	c.Do(&fsm.ReleaseShuffleFiles{WorkerID: c.State().Instances()[1].Name, AppID: a.ID}, nil)
	c.after(0)
	c.want("a RUNNING 4")
}

func TestChangedPoolCountsItsOldWorkersTowardsTheMaximum(t *testing.T) {
	c := newPooled(t, pool("a", 1))
	first := c.app(4)
	c.after(0)
	c.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{pool("a", 1, "new")}}, nil)
	c.app(2, "new")
	c.after(0)
	c.want("a RUNNING 4")
	c.Finish(first, fsm.AppFinished)
	c.after(0)
	c.want("a RUNNING 2")
	if pools := c.State().Pools(); len(pools) != 1 {
		t.Errorf("the pools are %+v", pools)
	}
}

func TestNewLeaderAsksTheDriverBeforeItShrinks(t *testing.T) {
	c := newPooled(t, pool("a", 1))
	a := c.app(4)
	c.after(0)
	c.setIdle(a)
	clear(c.in.Loads)
	c.after(2 * dataAfter)
	c.want("a RUNNING 4")
	c.in.Loads[a.Seq] = scheduler.Load{Tasks: 1}
	c.after(0)
	c.want("a RUNNING 4")
}

func TestWorkersThatAcceptNoWorkDoNotHoldBackThePool(t *testing.T) {
	spec := pool("a", 3)
	spec.Min = 1
	c := newPooled(t, spec)
	c.after(0)
	first := c.State().Instances()[0].Name
	c.Do(&fsm.SetDiskPressure{ID: first, Reason: "full", At: 1}, nil)
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: fsmtest.Release}}, nil)
	c.plan()
	c.want("a RUNNING 0", "a REQUESTED")

	c = newPooled(t, spec)
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: fsmtest.Release}}, nil)
	c.after(0)
	c.Do(&fsm.DecommissionWorker{ID: c.State().Instances()[0].Name}, nil)
	c.after(dataAfter)
	c.after(dataAfter)
	c.want("a RUNNING 1", "a RUNNING 0")
}
