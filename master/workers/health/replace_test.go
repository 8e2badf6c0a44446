package health

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestEarlyRemovalNeedsAWitness(t *testing.T) {
	for name, x := range map[string]struct {
		change func(c *testCluster)
		want   fsm.WorkerState
	}{
		"confirmed":       {func(*testCluster) {}, fsm.WorkerDead},
		"hung witnesses":  {func(c *testCluster) { c.freeze("w2", "w3") }, fsm.WorkerAlive},
		"no AskWitness":   {func(c *testCluster) { c.monitor.deps.AskWitness = nil }, fsm.WorkerAlive},
		"no LoseExecutor": {func(c *testCluster) { c.monitor.deps.LoseExecutor = nil }, fsm.WorkerAlive},
		"heartbeat meanwhile": {func(c *testCluster) {
			time.AfterFunc(witnessTimeout/2, func() { c.monitor.Heard("w1") })
		}, fsm.WorkerAlive},
	} {
		t.Run(name, func(t *testing.T) {
			stepwise(t, func(t *testing.T, c *testCluster) {
				c.makeUnreachable()
				time.Sleep(time.Second)
				c.freeze("w1")
				x.change(c)
				c.pass("w2", "w3")
				if got := c.state("w1"); got != x.want {
					t.Errorf("state = %s, want %s", got, x.want)
				}
				if x.want == fsm.WorkerDead && !c.onlyLoss().mayStillRun {
					t.Error("silence has counted as proof that the worker has exited")
				}
			})
		})
	}
}

func TestWitnessesAreNotAskedNeedlessly(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		var requests atomic.Int64
		c.monitor.deps.AskWitness = func(context.Context, string, []string, time.Duration) map[string]bool {
			requests.Add(1)
			return nil
		}
		c.makeUnreachable()
		time.Sleep(time.Second)
		c.pass("w2", "w3")
		c.pass() // too soon for another request
		c.runDriver("w1", false)
		time.Sleep(time.Second)
		c.pass("w2", "w3") // nothing can be replaced
		if got := requests.Load(); got != 2 {
			t.Errorf("%d requests, want one for each of the 2 witnesses", got)
		}
	})
}

func TestReplacementNeedsAnotherPlaceForTheTasks(t *testing.T) {
	// place starts the application's executor 1 on w2.
	place := func(c *testCluster, a *fsm.App, profile int) {
		var done fsm.PlanApplied
		c.Do(&fsm.ApplyPlan{At: now(), Executors: []fsm.ExecutorPlacement{
			{AppSeq: a.Seq, WorkerID: "w2", Cores: 1, Profile: profile}}}, &done)
		if done.Started != 1 {
			c.t.Fatal("the executor was not started")
		}
	}
	for name, x := range map[string]struct {
		change  func(c *testCluster, a *fsm.App)
		planned fsm.ExecutorPlacement // the application's Seq is 1
		pool    string
		want    bool
	}{
		"full cluster":                    {},
		"its pool replaces the worker":    {pool: "pool", want: true},
		"planned":                         {planned: fsm.ExecutorPlacement{AppSeq: 1}, want: true},
		"planned for another application": {planned: fsm.ExecutorPlacement{AppSeq: 2}},
		"planned with another profile":    {planned: fsm.ExecutorPlacement{AppSeq: 1, Profile: 1}},
		"launching executor":              {change: func(c *testCluster, a *fsm.App) { place(c, a, 0) }, want: true},
		"executor with another profile":   {change: func(c *testCluster, a *fsm.App) { place(c, a, 1) }},
		"running executor": {want: true, change: func(c *testCluster, a *fsm.App) {
			place(c, a, 0)
			c.Report(a, 1, fsm.ExecutorRunning)
		}},
		"decommissioned executor": {change: func(c *testCluster, a *fsm.App) {
			place(c, a, 0)
			c.Do(&fsm.DecommissionWorker{ID: "w2", At: now()}, nil)
		}},
		"worker that was not heard yet": {change: func(c *testCluster, a *fsm.App) { c.Place(a, c.Worker("new").ID) }},
		"only shuffle files": {want: true,
			change: func(c *testCluster, a *fsm.App) { c.Report(a, 0, fsm.ExecutorKilled) }},
	} {
		t.Run(name, func(t *testing.T) {
			stepwise(t, func(t *testing.T, c *testCluster) {
				c.enableShuffleService("w1")
				a := c.run(nil, "w1")
				c.Do(&fsm.RequestExecutors{AppID: a.ID, Targets: []fsm.Profile{{ID: 1, Target: 1}}}, nil)
				c.makeUnreachable()
				if x.change != nil {
					x.change(c, a)
				}
				c.monitor.deps.Plan = func(*fsm.State) fsm.ApplyPlan {
					return fsm.ApplyPlan{Executors: []fsm.ExecutorPlacement{x.planned}}
				}
				w := *c.worker("w1")
				w.Pool = x.pool
				apps, all := c.monitor.beneficiaries(c.State(), &w, 3*second)
				if all != x.want || (len(apps) == 1) != all {
					t.Errorf("%d applications benefit; the worker can be given up: %t, want %t", len(apps), all, x.want)
				}
			})
		})
	}
}

func TestApplicationAtItsLimitGetsAReplacement(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.run(func(a *fsm.App) { a.MaxCores = 2 }, "w1", "w1")
		c.makeUnreachable()
		if apps, _ := c.monitor.beneficiaries(c.State(), c.worker("w1"), 3*second); len(apps) != 1 {
			t.Errorf("%d applications benefit, want 1", len(apps))
		}
	})
}

func TestWhenLaunchesAreAbandoned(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		check := func(when, id string, want bool) {
			t.Helper()
			if got := c.monitor.Disconnected(id); got != want {
				t.Errorf("%s: Disconnected = %t, want %t", when, got, want)
			}
		}
		c.setReplaceAfter(20 * time.Second)
		c.makeUnreachable()
		c.monitor.MarkRestarting(c.ctx, "w2", "1", 0)
		time.Sleep(17 * time.Second)
		check("before the limit", "w1", false)
		time.Sleep(time.Second)
		check("at the limit", "w1", true)
		time.Sleep(10 * time.Second)
		c.monitor.SetHandling("w1", true)
		check("while its message is handled", "w1", false)
		check("during a restart", "w2", false)
		check("unknown worker", "unknown", false)
	})
}
