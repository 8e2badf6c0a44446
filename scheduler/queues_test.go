package scheduler_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// shared is a cluster with queues and a clock.
type shared struct {
	*cluster
	at int64
}

func queue(name string, change func(*fsm.QueueSpec)) fsm.QueueSpec {
	q := fsm.NewQueue(name)
	if change != nil {
		change(&q)
	}
	return q
}

// newShared returns a cluster with the default timings, and with the default queue unless others are given.
func newShared(t *testing.T, workers, cores int, queues ...fsm.QueueSpec) *shared {
	t.Parallel()
	c := &shared{cluster: newCluster(t, settings()), at: 1}
	c.apply(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	c.workers(workers, cores, cores*4096)
	c.configure(func(config *fsm.QueueConfig) {
		if len(queues) > 0 {
			config.Queues = queues
		}
	})
	return c
}

func (c *shared) configure(change func(*fsm.QueueConfig)) {
	config := c.state().QueueSettings().Config
	change(&config)
	c.apply(&fsm.ConfigureQueues{Config: config}, nil)
}

// submit registers an application of "user" or "user@queue" with Spark's defaults.
func (c *shared) submit(who string, change ...func(*fsm.App)) string {
	user, queue, _ := strings.Cut(who, "@")
	return c.app(fsm.Profile{MemoryMB: 1024, Target: fsm.Unlimited}, fsm.Unlimited, func(a *fsm.App) {
		a.Admission = fsm.Admission{Principal: user, Queue: queue}
		for _, f := range change {
			f(a)
		}
	})
}

func executorsOf(cores, memoryMB int) func(*fsm.App) {
	return func(a *fsm.App) { a.Profiles[0].Cores, a.Profiles[0].MemoryMB = cores, memoryMB }
}

func (c *shared) report(state fsm.ExecutorState, of func(*fsm.Executor) bool) {
	s := c.state()
	for w := range s.Workers() {
		for e := range s.ExecutorsOn(w.ID) {
			if of(e) {
				c.apply(&fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, State: state, MaxRetries: -1}, nil)
			}
		}
	}
}

// place makes a pass and starts its executors.
func (c *shared) place() scheduler.Outcome {
	c.t.Helper()
	out := scheduler.Plan(c.state(), c.set, scheduler.Input{At: c.at})
	var applied fsm.PlanApplied
	if c.apply(&out.Plan, &applied); applied.Refused > 0 || len(out.Faults) > 0 {
		c.t.Fatalf("%d placements refused of %+v", applied.Refused, out)
	}
	c.report(fsm.ExecutorRunning, func(e *fsm.Executor) bool { return e.State == fsm.ExecutorLaunching })
	return out
}

// claims returns the round for claimants that have waited for some time.
func (c *shared) claims(waitedMS int64) []fsm.Claim {
	return scheduler.Preempt(c.state(), c.set, scheduler.PreemptInput{At: c.at,
		Since: func(string) int64 { return c.at - waitedMS }})
}

func (c *shared) preempt() (victims []fsm.Victim) {
	claims := c.claims(1e6)
	c.apply(&fsm.PreemptExecutors{Claims: claims, At: c.at}, nil)
	for _, claim := range claims {
		victims = append(victims, claim.Victims...)
	}
	return victims
}

// round places, preempts once, lets the victims exit, and places again.
func (c *shared) round() []fsm.Victim {
	c.t.Helper()
	c.at++
	c.place()
	victims := c.preempt()
	c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
	c.place()
	return victims
}

func (c *shared) wantCores(ids []string, want ...int) {
	c.t.Helper()
	var got []int
	for _, id := range ids {
		got = append(got, c.mustApp(id).Cores)
	}
	if !slices.Equal(got, want) {
		c.t.Fatalf("cores of %v: %v, want %v", ids, got, want)
	}
}

// wantExplained checks the cause, and that the reason or the advice has each text.
func (c *shared) wantExplained(id string, cause scheduler.Cause, texts ...string) {
	c.t.Helper()
	all, _ := scheduler.Explain(c.state(), c.set, id, c.at)
	if len(all) != 1 || all[0].Cause != cause || slices.ContainsFunc(texts, func(text string) bool {
		return !strings.Contains(all[0].Reason+"\n"+all[0].Advice, text)
	}) {
		c.t.Fatalf("explained: %+v, want %v with %q", all, cause, texts)
	}
}

func TestWeightsThenUsersThenApplications(t *testing.T) {
	c := newShared(t, 4, 8, queue("etl", func(q *fsm.QueueSpec) { q.Weight = 3 }), queue("adhoc", nil))
	one := executorsOf(1, 512)
	apps := []string{c.submit("ana@etl", one), c.submit("ana@etl", one), c.submit("ben@etl", one),
		c.submit("ana@adhoc", one)}
	c.place()
	c.wantCores(apps, 6, 6, 12, 8)
	if got := scheduler.Shares(c.state()); fmt.Sprintf("%.3f %.3f %.3f", got[0].Entitlement, got[1].Entitlement,
		got[0].Users[1].Entitlement) != "0.750 0.250 0.375" || !got[0].Unbounded || got[0].Running != 3 {
		t.Errorf("shares: %+v", got)
	}
}

// The example of the paper on dominant resource fairness (Ghodsi et al., NSDI 2011).
func TestDominantResources(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("w", 9, 18<<10)
	apps := []string{c.submit("ana", executorsOf(1, 4<<10)), c.submit("ben", executorsOf(3, 1<<10))}
	c.place()
	c.wantCores(apps, 3, 6)
}

func TestGPUsAreShared(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("w", 16, 64<<10, accelerated(4, 0))
	gpu := func(a *fsm.App) { a.Profiles[0].Resources = []fsm.ResourceAmount{{Name: "gpu", Amount: 1}} }
	apps := []string{c.submit("ana", executorsOf(1, 512), gpu)}
	c.place()
	apps = append(apps, c.submit("ben", executorsOf(1, 512), gpu), c.submit("cy", executorsOf(1, 512)))
	c.round()
	c.wantCores(apps, 2, 2, 12)
}

func TestGuaranteeIsLentAndTakenBack(t *testing.T) {
	c := newShared(t, 2, 8, queue("etl", func(q *fsm.QueueSpec) { q.Guaranteed.Percent = 75 }), queue("adhoc", nil))
	apps := []string{c.submit("ana@adhoc")}
	c.place()
	c.wantCores(apps, 16)
	apps = append(apps, c.submit("ben@etl"))
	if victims := c.round(); len(victims) != 3 || victims[0].Reason != fsm.PreemptGuarantee {
		t.Errorf("victims: %+v", victims)
	}
	c.wantCores(apps, 4, 12)
}

func TestSlices(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                                       string
		cores, ofQueue, taskCPUs, memory, maxCores int
		want                                       []int
	}{
		{"half a worker", 4, 0, 0, 1024, 99, []int{2, 2}},
		{"at most four cores", 12, 0, 0, 1024, 99, []int{4, 4, 4}},
		{"a multiple of spark.task.cpus", 10, 0, 3, 1024, 99, []int{6, 3}},
		{"larger if memory is short", 16, 0, 0, 32 << 10, 99, []int{8, 8}},
		{"the size of the queue", 7, 3, 0, 1024, 99, []int{3, 3, 1}},
		{"within spark.cores.max", 16, 0, 2, 1024, 7, []int{4, 2}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, tt.cores, queue("q", func(q *fsm.QueueSpec) { q.ExecutorCores = tt.ofQueue }))
			id := c.submit("ana", func(a *fsm.App) {
				a.MaxCores, a.Profiles[0].TaskCPUs, a.Profiles[0].MemoryMB = tt.maxCores, tt.taskCPUs, tt.memory
			})
			c.place()
			var got []int
			for _, e := range c.live(id) {
				got = append(got, e.Cores)
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("executors of %v cores, want %v", got, tt.want)
			}
		})
	}
}

func TestSliceHasTheCoresOfItsGPUs(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("w", 16, 64<<10, func(w *fsm.Worker) { w.Resources = map[string][]string{"gpu": {"0", "1"}} })
	id := c.submit("ana", func(a *fsm.App) { a.Profiles[0].Resources = []fsm.ResourceAmount{{Name: "gpu", Amount: 1}} })
	c.place()
	if got := c.live(id); len(got) != 2 || got[0].Cores != 8 || got[1].Cores != 8 {
		t.Errorf("got the executors %+v, want two with 8 cores", got)
	}
}

func TestPrioritiesAndFIFO(t *testing.T) {
	c := newShared(t, 1, 8, queue("q", func(q *fsm.QueueSpec) { q.Order = fsm.OrderFIFO }))
	apps := []string{c.submit("ana"), c.submit("ben")}
	c.round()
	c.wantCores(apps, 8, 0)
	apps = append(apps, c.submit("cy", func(a *fsm.App) { a.Admission.Priority, a.MaxCores = 1, 4 }))
	if victims := c.round(); len(victims) != 1 || victims[0].Reason != fsm.PreemptPriority {
		t.Errorf("victims: %+v", victims)
	}
	c.wantCores(apps, 4, 0, 4)
}

// A queue's maximum is shared between its users, although the cluster has free capacity.
func TestUsersShareTheMaximum(t *testing.T) {
	c := newShared(t, 4, 8, queue("q", func(q *fsm.QueueSpec) { q.Max.Cores = new(8) }))
	apps := []string{c.submit("ana")}
	c.place()
	apps = append(apps, c.submit("ben"))
	c.wantExplained(apps[1], scheduler.QueueMax, "queue q holds 8 of at most 8 cores (max)", "is preempted for it")
	c.round()
	c.wantCores(apps, 4, 4)
	c.wantExplained(c.submit("cy", executorsOf(6, 1024)), scheduler.QueueMax,
		"raise max of queue q (clusterctl queues apply)")
}

func TestLimitsAreExplained(t *testing.T) {
	c := newShared(t, 2, 8,
		queue("memory", func(q *fsm.QueueSpec) { q.MaxPerUser.MemoryMB = new(512) }),
		queue("single", func(q *fsm.QueueSpec) { q.MaxAppsPerUser = 1 }),
		queue("fast", func(q *fsm.QueueSpec) { q.Labels = []string{"ssd"} }))
	small := func(a *fsm.App) { a.MaxCores = 1 }
	apps := []string{c.submit("ana@memory"), c.submit("ana@single", small), c.submit("ana@single", small),
		c.submit("ana@fast", small), c.submit("ben@single", small)}
	c.apply(&fsm.HoldWork{ID: apps[4]}, nil)
	c.round()
	c.wantCores(apps, 0, 1, 0, 0, 0)
	c.wantExplained(apps[0], scheduler.UserMax, "user ana in queue memory holds 0 of at most 512 MiB", "never start")
	c.wantExplained(apps[2], scheduler.UserMaxApps, "limit of 1 running application in queue single")
	c.wantExplained(apps[3], scheduler.NoLabels, "--labels ssd")
	c.wantExplained(apps[4], scheduler.Held, "clusterctl app resume "+apps[4])
	got := scheduler.Shares(c.state())[1]
	if got.Pending != (fsm.Amount{Cores: 1, MemoryMB: 1024}) || got.Waiting != 2 {
		t.Errorf("share: %+v", got)
	}
	c.worker("ssd", 1, 1024, func(w *fsm.Worker) { w.Labels = []string{"ssd"} })
	if c.place(); c.live(apps[3])[0].WorkerID != "ssd" {
		t.Errorf("placed on %s", c.live(apps[3])[0].WorkerID)
	}
}

func TestDriversLeaveRoomForExecutors(t *testing.T) {
	c := newShared(t, 1, 8)
	var last string
	for range 8 {
		last = c.driver(fsm.Driver{Cores: 1, MemoryMB: 512, User: "ana"})
	}
	if n := len(c.place().Plan.Drivers); n != 4 {
		t.Errorf("%d drivers placed on 8 cores", n)
	}
	c.wantExplained(last, scheduler.DriverShare, "driverShare 50%")
}

func TestFreedCapacityIsReserved(t *testing.T) {
	c := newShared(t, 1, 4)
	apps := []string{c.submit("ana")}
	c.place()
	apps = append(apps, c.submit("ben"))
	if claims := c.claims(fsm.DefaultPreemption().AfterMS - 1); len(claims) > 0 {
		t.Fatalf("claims before the wait is over: %+v", claims)
	}
	c.wantExplained(apps[1], scheduler.WaitsForRoom, apps[0]+" (user ana, queue default) is preempted for it")
	c.preempt()
	c.wantExplained(apps[1], scheduler.Reserved, "worker w1")
	if again := c.preempt(); len(again) > 0 {
		t.Fatalf("more victims while the first is exiting: %+v", again)
	}
	apps = append(apps, c.submit("abe"))
	c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
	c.place()
	c.wantCores(apps, 2, 2, 0)
}

func TestIdleGoesFirstAndAtOnce(t *testing.T) {
	c := newShared(t, 2, 4)
	apps := []string{c.submit("ana", func(a *fsm.App) { a.MaxCores = 2 }), c.submit("ben")}
	c.place()
	c.apply(&fsm.SetActivity{AppID: apps[0], Activity: fsm.AppIdle}, nil)
	apps = append(apps, c.submit("cy", func(a *fsm.App) { a.MaxCores = 2 }))
	if claims := c.claims(0); len(claims) != 1 || claims[0].Victims[0].Reason != fsm.PreemptIdle {
		t.Fatalf("claims: %+v", claims)
	}
	c.round()
	c.wantCores(apps, 0, 6, 2)
	c.wantExplained(apps[0], scheduler.Idle)
	c.apply(&fsm.SetActivity{AppID: apps[0], Activity: fsm.AppActive}, nil)
	c.round()
	c.wantCores(apps, 2, 4, 2)
}

// An executor cannot shrink, so one that has the whole cluster is replaced.
func TestOnlyExecutorIsReplacedBySmallerOnes(t *testing.T) {
	c := newShared(t, 1, 4)
	c.apply(&fsm.ConfigureQueues{Disable: true}, nil)
	apps := []string{c.submit("ana"), c.submit("ben")}
	c.round()
	c.wantExplained(apps[1], scheduler.WaitsForRoom, "clusterctl queues enable")
	c.configure(func(*fsm.QueueConfig) {})
	c.round()
	c.wantCores(apps, 2, 2)
	apps = append(apps, c.submit("cy"))
	c.round()
	c.wantCores(apps, 1, 2, 1)
}

func TestRoundsAreBoundedAndLeaveHeadroom(t *testing.T) {
	c := newShared(t, 5, 8)
	big := []string{c.submit("ana")}
	c.place()
	for _, left := range []int{36, 32, 28} {
		visitor := c.submit("ben")
		c.round()
		c.wantCores([]string{visitor}, 20)
		c.apply(&fsm.FinishApplication{AppID: visitor, State: fsm.AppFinished}, nil)
		c.at += fsm.DefaultPreemption().QuietMS
		c.place()
		c.wantCores(big, left)
	}
	visitor := c.submit("ben")
	if victims := c.round(); len(victims) > 0 {
		t.Fatalf("a fourth round: %+v", victims)
	}
	c.wantCores([]string{visitor}, 12)
	late := c.submit("cy", executorsOf(8, 32<<10))
	c.apply(&fsm.FinishApplication{AppID: visitor, State: fsm.AppFinished}, nil)
	c.wantExplained(late, scheduler.WaitsForRoom, "protected after 3 rounds")
	c.apply(&fsm.FinishApplication{AppID: late, State: fsm.AppFinished}, nil)
	for again := c.place().Again; again != 0; again = c.place().Again {
		c.at = again
	}
	c.wantCores(big, 40)
}

func TestNativeApplicationsYieldAtOnce(t *testing.T) {
	c := newShared(t, 1, 4)
	c.apply(&fsm.RegisterTaskApp{ID: fsm.IDPattern{Prefix: "array-"}, App: fsm.App{Name: "array", User: "ana",
		Release: build, MaxCores: fsm.Unlimited, Session: fsm.SessionHash("session"),
		Profiles: []fsm.Profile{{Cores: 1, Target: 1000}}}}, nil)
	for range 5 {
		c.place()
		id := c.submit("ben", func(a *fsm.App) { a.MaxCores = 1 })
		if claims := c.claims(0); len(claims) != 1 {
			t.Fatalf("claims: %+v", claims)
		}
		c.round()
		c.apply(&fsm.FinishApplication{AppID: id, State: fsm.AppFinished}, nil)
	}
}

func TestModesAndProtectedQueues(t *testing.T) {
	c := newShared(t, 1, 4, queue("default", nil),
		queue("safe", func(q *fsm.QueueSpec) { q.Preemptible, q.Max.Percent = false, 100 }))
	apps := []string{c.submit("ana@safe")}
	c.place()
	apps = append(apps, c.submit("ben"))
	c.round()
	c.wantExplained(apps[1], scheduler.WaitsForRoom, apps[0], "not preemptible")
	c.apply(&fsm.MoveWork{ID: apps[0], Queue: "default"}, nil)
	for mode, want := range map[fsm.PreemptionMode]int{fsm.PreemptionObserve: 1, fsm.PreemptionNone: 0} {
		c.configure(func(config *fsm.QueueConfig) { config.Preemption.Mode = mode })
		c.wantExplained(apps[1], scheduler.WaitsForRoom, "preemption mode is "+mode.String())
		if claims := c.claims(1e6); len(claims) != want {
			t.Errorf("mode %v: claims %+v", mode, claims)
		}
	}
	c.apply(&fsm.HoldWork{ID: apps[0]}, nil)
	c.round()
	c.wantCores(apps, 0, 4)
}
