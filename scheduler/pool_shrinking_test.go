package scheduler_test

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const stuckDrain = 10 * minute

// draining returns a pool that is draining its only worker, and the idle application whose executors are there.
func draining(t *testing.T) (*pooled, *fsm.App) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.shuffleService = true
	a := c.app(4)
	c.after(0)
	c.setIdle(a)
	c.after(dataAfter - 1)
	c.want("a RUNNING 4")
	c.after(1)
	c.want("a DRAINING 4")
	return c, a
}

func (c *pooled) resume(a *fsm.App) {
	c.in.Loads[a.Seq] = scheduler.Load{Tasks: 1}
	c.Do(&fsm.SetDemand{AppID: a.ID}, nil)
}

func (c *pooled) forget(a *fsm.App) { delete(c.in.Loads, a.Seq) }

func TestEndOfADrain(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		exit    bool // of the executors
		change  func(*pooled, *fsm.App)
		afterMS int64
		want    string
	}{
		{name: "executors have exited", exit: true, want: "a STOPPING 0"},
		{name: "shuffle files are needed again", exit: true, change: (*pooled).resume, want: "a RUNNING 0"},
		{name: "driver has not reported", exit: true, change: (*pooled).forget, want: "a DRAINING 0"},
		{name: "executors are migrating", afterMS: stuckDrain - 1, want: "a DRAINING 4"},
		{name: "executors are stuck", afterMS: stuckDrain, want: "a DRAINING 0"},
		{name: "migrating with a new job", afterMS: stuckDrain - 1, change: (*pooled).resume, want: "a DRAINING 4"},
		{name: "stuck with a new job", afterMS: stuckDrain, change: (*pooled).resume, want: "a RUNNING 0"},
		{name: "stuck without a report", afterMS: stuckDrain, change: (*pooled).forget, want: "a DRAINING 4"},
		{name: "stuck after a recent job", afterMS: stuckDrain, change: (*pooled).setIdle, want: "a DRAINING 4"},
		{name: "operator undrains it", want: "a RUNNING 0", change: func(c *pooled, _ *fsm.App) {
			c.Do(&fsm.RecommissionWorker{ID: c.State().Instances()[0].Name}, nil)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, a := draining(t)
			for e := range c.State().Executors(a) {
				if tt.exit {
					c.Report(a, e.ID, fsm.ExecutorExited, 0)
				}
			}
			if tt.change != nil {
				tt.change(c, a)
			}
			c.in.At += tt.afterMS
			c.plan()
			c.want(tt.want)
		})
	}
}

func TestDrainOfAnOperatorIsNeitherUndoneNorForced(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.shuffleService = true
	a := c.app(4)
	c.after(0)
	c.setIdle(a)
	c.Do(&fsm.DecommissionWorker{ID: c.State().Instances()[0].Name}, nil)
	c.after(2 * dataAfter)
	c.want("a RUNNING 4")
	for e := range c.State().Executors(a) {
		c.Report(a, e.ID, fsm.ExecutorExited, 0)
	}
	c.resume(a)
	wantEqual(t, "changes", scheduler.PlanPools(c.State(), scheduler.DefaultSettings(), c.in).Changes, nil)
}

func TestInstanceOfALostWorkerIsStopped(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	c.app(4)
	c.after(0)
	c.Do(&fsm.WorkerLost{ID: c.State().Instances()[0].Name}, nil)
	c.plan()
	c.want("a STOPPING 0")
	wantEqual(t, "further changes", scheduler.PlanPools(c.State(), scheduler.DefaultSettings(), c.in).Changes, nil)
}

func TestPoolDrainsNoWorkerOfItsMinimum(t *testing.T) {
	t.Parallel()
	spec := pool("a", 3)
	spec.Min = 2
	c := newPooled(t, spec)
	a := c.app(12)
	c.after(0)
	c.setIdle(a)
	c.after(dataAfter)
	c.want("a RUNNING 4", "a RUNNING 4", "a DRAINING 4")
}

func TestEmptyWorkerWithAFullDiskIsStoppedAtTheMinimum(t *testing.T) {
	t.Parallel()
	spec := pool("a", 1)
	spec.Min = 1
	c := newPooled(t, spec)
	c.after(0)
	c.Do(&fsm.SetDiskPressure{ID: c.State().Instances()[0].Name, Reason: "full", At: 1}, nil)
	c.in.At += idleAfter
	c.plan()
	c.want("a STOPPING 0")
}

func TestLowerMaximumStopsTheNewestEmptyWorkersAtOnce(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 3))
	a := c.app(12)
	c.after(0)
	c.Finish(a, fsm.AppFinished)
	c.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{pool("a", 2)}}, nil)
	c.plan()
	c.want("a RUNNING 0", "a RUNNING 0", "a STOPPING 0")
}

func TestNewLeaderWaitsForTheWholeIdleTime(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	a := c.app(4)
	c.after(0)
	c.Finish(a, fsm.AppFinished)
	c.in.UsedAt = nil
	c.after(10 * idleAfter)
	c.want("a RUNNING 0")
	c.after(idleAfter)
	c.want()
}

func TestDriverKeepsARetiredWorkerUnlessItIsAStalledJob(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		job  *fsm.DetachedJob
		app  bool
	}{
		{name: "Spark driver without executors", app: true},
		{name: "job that has not registered", job: &fsm.DetachedJob{Folder: "job", RequestChunks: 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newPooled(t, pool("a", 1))
			d := c.driver(tt.job)
			c.Do(changed(pool("a", 1)), nil)
			if tt.app {
				c.in.At = c.appOf(d).Submitted
			}
			c.in.At += dataAfter
			wantEqual(t, "changes", scheduler.PlanPools(c.State(), scheduler.DefaultSettings(), c.in).Changes, nil)
		})
	}
}

func TestIdleTimeBeginsWhenTheLastWorkEnds(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	a := c.app(4)
	c.after(0)
	c.after(10 * idleAfter)
	c.Finish(a, fsm.AppFinished)
	c.after(idleAfter - 1)
	c.want("a RUNNING 0")
}

func TestEmptyWorkerOfTheMinimumStays(t *testing.T) {
	t.Parallel()
	spec := pool("a", 2)
	spec.Min = 1
	c := newPooled(t, spec)
	c.after(0)
	c.in.At += 10 * idleAfter
	c.plan()
	c.want("a RUNNING 0")
}

func TestWorkerWithIdleExecutorsIsNotDrainedForPendingWork(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	a := c.app(2)
	c.after(0)
	c.setIdle(a)
	c.app(1)
	c.in.At += dataAfter
	c.plan()
	c.want("a RUNNING 2")
}

func TestRetiredWorkerIsDrainedAlthoughItIsTheMinimum(t *testing.T) {
	t.Parallel()
	spec := pool("a", 1)
	spec.Min = 1
	c := newPooled(t, spec)
	a := c.app(2)
	c.after(0)
	c.setIdle(a)
	c.Do(changed(spec), nil)
	c.in.At += dataAfter
	c.plan()
	c.want("a DRAINING 2")
}

func TestWorkerThatHasLostItsSparkVersionIsReplaced(t *testing.T) {
	t.Parallel()
	for _, most := range []int{1, 2} {
		spec := pool("a", most)
		spec.Min, spec.Worker.Spark = 1, []string{"4.3.0"}
		spec.Worker.Releases = append(spec.Worker.Releases, "z=4.3.0")
		c := newPooled(t, spec)
		c.after(0)
		c.Do(&fsm.SetInstallations{ID: c.State().Instances()[0].Name, Releases: []string{"upgraded"}, At: 1}, nil)
		c.app(4)
		if c.after(0); most == 2 {
			c.want("a RUNNING 0", "a RUNNING 4")
		}
		c.after(idleAfter)
		c.want("a RUNNING 4")
	}
}

func TestPoolOfAnotherProcessorNeitherGrowsNorIsReplaced(t *testing.T) {
	t.Parallel()
	spec := pool("a", 9)
	spec.Min, spec.Worker.Releases = 1, append(spec.Worker.Releases, "z-arm64")
	c := newPooled(t, spec)
	c.after(0)
	name := c.State().Instances()[0].Name
	c.Do(&fsm.SetInstallations{ID: name, Releases: []string{"z-arm64"}, At: 1}, nil)
	a := c.app(36)
	c.after(0)
	c.after(idleAfter)
	c.want("a RUNNING 0")
	wantEqual(t, "instance", c.State().Instances()[0].Name, name)
	c.wantReason(a, scheduler.NoRelease, "no pool has workers with")
}
