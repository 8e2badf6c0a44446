package scheduler_test

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

var queueNames = []string{"q0", "q1", "q2"}

// drawLabels returns a label in one of n cases.
func drawLabels(t *rapid.T, n int) []string {
	if rapid.IntRange(1, n).Draw(t, "labelled") == n {
		return []string{"ssd"}
	}
	return nil
}

func drawAdmission(t *rapid.T) fsm.Admission {
	return fsm.Admission{Principal: rapid.SampledFrom([]string{"ana", "ben", "cy"}).Draw(t, "user"),
		Queue:    rapid.SampledFrom(queueNames).Draw(t, "queue"),
		Priority: rapid.SampledFrom([]int{0, 0, 0, 1}).Draw(t, "priority")}
}

func drawQuota(t *rapid.T, what string) fsm.Quota {
	return rapid.SampledFrom([]fsm.Quota{{}, {}, {}, {Percent: 30}, {Cores: new(5)}, {MemoryMB: new(3000)},
		{GPUs: new(2)}}).Draw(t, what)
}

// drawQueues returns queues in which only fairness limits preemption.
func drawQueues(t *rapid.T) (c fsm.QueueConfig) {
	for _, name := range queueNames[:rapid.IntRange(1, len(queueNames)).Draw(t, "queues")] {
		q := fsm.NewQueue(name)
		q.Weight = float64(rapid.IntRange(1, 3).Draw(t, "weight"))
		q.Guaranteed, q.Max, q.MaxPerUser = drawQuota(t, "guaranteed"), drawQuota(t, "max"), drawQuota(t, "maxPerUser")
		q.MaxAppsPerUser = rapid.SampledFrom([]int{0, 0, 2}).Draw(t, "maxAppsPerUser")
		q.Order = rapid.SampledFrom([]fsm.QueueOrder{fsm.OrderFair, fsm.OrderFair, fsm.OrderFIFO}).Draw(t, "order")
		q.ExecutorCores = rapid.SampledFrom([]int{0, 0, 3}).Draw(t, "executorCores")
		q.Labels, q.Preemptible = drawLabels(t, 5), rapid.IntRange(0, 5).Draw(t, "preemptible") < 5
		c.Queues = append(c.Queues, q)
	}
	return c
}

func newSharedCluster(t *rapid.T, config fsm.QueueConfig) *randomCluster {
	c := &randomCluster{t: t, set: drawSettings(t), m: fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }})}
	c.must(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	c.must(&fsm.ConfigureQueues{Config: config}, nil)
	return c
}

// placeAll applies plans until nothing more is placed, starts the executors, and returns the first plan.
func (c *randomCluster) placeAll() fsm.ApplyPlan {
	in := scheduler.Input{At: int64(c.index), Seed: c.index}
	out := scheduler.Plan(c.m.State(), c.set, in)
	if again := scheduler.Plan(c.m.State(), c.set, in); !reflect.DeepEqual(out, again) || len(out.Faults) > 0 {
		c.t.Fatalf("two plans for the same input, or a panic:\n%+v\n%+v", out, again)
	}
	var applied fsm.PlanApplied
	if c.must(&out.Plan, &applied); applied.Refused != 0 {
		c.t.Fatalf("%d lines of a fresh plan were refused: %+v", applied.Refused, out.Plan)
	}
	if out.Again == in.At {
		c.placeAll()
	}
	c.report(fsm.ExecutorRunning, func(e *fsm.Executor) bool { return e.State == fsm.ExecutorLaunching })
	return out.Plan
}

func (c *randomCluster) report(state fsm.ExecutorState, of func(*fsm.Executor) bool) {
	s := c.m.State()
	for w := range s.Workers() {
		for e := range s.ExecutorsOn(w.ID) {
			if of(e) {
				c.must(&fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, State: state, MaxRetries: -1}, nil)
			}
		}
	}
}

// settle places and preempts until nothing changes. Every claim must be followed by its placement.
func (c *randomCluster) settle() {
	const maxRounds = 40
	c.placeAll()
	for round := 0; ; round++ {
		claims := scheduler.Preempt(c.m.State(), c.set, scheduler.PreemptInput{At: int64(c.index)})
		if len(claims) == 0 {
			break
		}
		if round > maxRounds-4 {
			c.t.Logf("%s%+v", c.describe(), claims)
		}
		if round == maxRounds {
			c.t.Fatal("preemption does not stop")
		}
		c.checkVictims(claims)
		var done fsm.ExecutorsPreempted
		if c.must(&fsm.PreemptExecutors{Claims: claims, At: int64(c.index)}, &done); done.Skipped > 0 {
			c.t.Fatalf("%d fresh claims were skipped: %+v", done.Skipped, claims)
		}
		c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
		c.checkPlaced(claims, c.placeAll())
	}
	if err := c.m.State().Invariants(); err != nil {
		c.t.Fatal(err)
	}
}

// describe returns the queues and who holds what.
func (c *randomCluster) describe() (text string) {
	s := c.m.State()
	for _, q := range s.QueueConfig().Queues {
		text += fmt.Sprintf("%s: weight %g, %v, guaranteed %v, max %v, per user %v, holds %v of %v\n", q.Name, q.Weight,
			q.Order, q.Guaranteed.Of(s.Capacity()), q.Max.Of(s.Capacity()), q.MaxPerUser.Of(s.Capacity()),
			s.QueueHoldings(q.Name), s.Capacity())
	}
	for a := range s.Apps() {
		text += fmt.Sprintf("%s: %v, activity %d, holds %v\n", a.ID, a.Admission, a.Activity, a.Holdings().Used)
	}
	return text
}

func (c *randomCluster) checkVictims(claims []fsm.Claim) {
	for _, claim := range claims {
		for _, v := range claim.Victims {
			a, _ := c.m.State().App(v.AppID)
			if !c.m.State().Queue(a.Admission.Queue).Preemptible || v.AppID == claim.For.AppID {
				c.t.Fatalf("%s must not be preempted: %+v", a.ID, claim)
			}
		}
	}
}

func (c *randomCluster) checkPlaced(claims []fsm.Claim, plan fsm.ApplyPlan) {
	for _, claim := range claims {
		a, _ := c.m.State().App(claim.For.AppID)
		i := slices.IndexFunc(plan.Executors, func(p fsm.ExecutorPlacement) bool {
			return a != nil && p.AppSeq == a.Seq && p.WorkerID == claim.WorkerID && p.Cores == claim.Cores
		})
		if i >= 0 {
			plan.Executors = slices.Delete(plan.Executors, i, i+1)
		} else if claim.For.ID() != "" && !slices.Contains(plan.Drivers,
			fsm.DriverPlacement{DriverID: claim.For.DriverID, WorkerID: claim.WorkerID}) {
			c.t.Fatalf("no placement follows %+v\nof %+v", claim, claims)
		}
	}
}

// checkNothingFits asks the state machine, which has its own checks, to place every request on every worker.
func (c *randomCluster) checkNothingFits() {
	s := c.m.State()
	var all fsm.ApplyPlan
	for w := range s.Workers() {
		for a := range s.AppsWantingExecutors() {
			for _, p := range a.Profiles {
				cores := p.Cores
				if cores == 0 {
					cores = max(p.TaskCPUs, 1)
				}
				all.Executors = append(all.Executors,
					fsm.ExecutorPlacement{AppSeq: a.Seq, Profile: p.ID, WorkerID: w.ID, Cores: cores})
			}
		}
		for d := range s.WaitingDrivers() {
			if s.DriverCount()-s.WaitingDriverCount() < c.set.MaxDrivers {
				all.Drivers = append(all.Drivers, fsm.DriverPlacement{DriverID: d.ID, WorkerID: w.ID})
			}
		}
	}
	var applied fsm.PlanApplied
	if c.must(&all, &applied); applied.Started > 0 {
		c.t.Fatalf("%d more placements fit", applied.Started)
	}
}

// With any queues and any work, plans can be carried out, preemption stops, nothing is preempted without a
// placement, no permitted request fits in the capacity that stays free, and all that waits is explained.
func TestQueueProperties(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		c := newSharedCluster(t, drawQueues(t))
		c.admit = func() fsm.Admission {
			a := drawAdmission(t)
			a.Labels = drawLabels(t, 6)
			return a
		}
		for range rapid.IntRange(1, 4).Draw(t, "steps") {
			c.grow()
			c.rest()
			c.settle()
			c.checkNothingFits()
			c.checkExplained()
			c.disturb()
			if rapid.IntRange(0, 3).Draw(t, "other queues") == 3 {
				c.must(&fsm.ConfigureQueues{Config: drawQueues(t)}, nil)
			}
		}
	})
}

// rest makes some applications idle, and holds some.
func (c *randomCluster) rest() {
	for a := range c.m.State().Apps() {
		switch fate := rapid.IntRange(0, 15).Draw(c.t, "fate of "+a.ID); fate {
		case 13, 14:
			c.must(&fsm.SetActivity{AppID: a.ID, Activity: fsm.Activity(fate - 12)}, nil)
		case 15:
			if c.m.State().QueueConfig() != nil {
				c.must(&fsm.HoldWork{ID: a.ID}, nil)
			}
		}
	}
}

func (c *randomCluster) checkExplained() {
	x := scheduler.Explainer{State: c.m.State(), Settings: c.set}
	for _, w := range x.Waiting() {
		all, _ := x.Explain(w.AppID + w.DriverID)
		if w.Reason == "" || !slices.ContainsFunc(all, func(e scheduler.Explanation) bool {
			return e.Profile == w.Profile && e.Cause == w.Cause && e.Reason == w.Reason
		}) {
			c.t.Fatalf("listed as %+v, explained as %+v", w, all)
		}
	}
	for _, q := range scheduler.Shares(c.m.State()) {
		if !(q.Entitlement >= 0 && q.Entitlement <= 1+1e-6) {
			c.t.Fatalf("entitlement of %+v", q)
		}
	}
}

// Users who want everything arrive one after the other. In the end each queue holds its entitlement, and
// the users of a queue equal parts, within one executor. First executors precede weights, so the former holds only if
// each user is entitled to one.
func TestSharesConverge(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var config fsm.QueueConfig
		for _, name := range queueNames {
			q := fsm.NewQueue(name)
			q.Weight = float64(rapid.IntRange(1, 3).Draw(t, "weight"))
			config.Queues = append(config.Queues, q)
		}
		c, size := newSharedCluster(t, config), rapid.IntRange(1, 4).Draw(t, "executor cores")
		cores := size * rapid.IntRange(2, 4).Draw(t, "executors per worker")
		for i := range rapid.IntRange(1, 8).Draw(t, "workers") {
			c.must(&fsm.RegisterWorker{Worker: fsm.Worker{ID: fmt.Sprint("w", i), Host: fmt.Sprint("h", i), Port: 1,
				Cores: cores, MemoryMB: cores * 1024, Releases: builds}}, nil)
		}
		for i := range rapid.IntRange(1, 8).Draw(t, "applications") {
			c.must(&fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: "app-"}, App: fsm.App{Name: "a", DriverHost: "d",
				DriverPort: i + 1, Release: build, MaxCores: fsm.Unlimited, Admission: drawAdmission(t),
				Profiles: []fsm.Profile{{Cores: size, MemoryMB: 512, Target: fsm.Unlimited}}}}, nil)
			c.settle()
		}
		executor := float64(size)/float64(c.m.State().Capacity().Cores) + 1e-6
		shares := scheduler.Shares(c.m.State())
		isAmple := !slices.ContainsFunc(shares, func(q scheduler.QueueShare) bool {
			return len(q.Users) > 1 && q.Users[0].Entitlement < executor-2e-6
		})
		for _, q := range shares {
			if isAmple && math.Abs(q.Share-q.Entitlement) > executor {
				t.Fatalf("queue %s holds %.3f, and is entitled to %.3f; an executor is %.3f", q.Name, q.Share,
					q.Entitlement, executor)
			}
			for _, u := range q.Users {
				isOff := isAmple && math.Abs(u.Share-u.Entitlement) > executor
				if isOff || q.Users[0].Share-u.Share > executor {
					t.Fatalf("users of %s: %+v; an executor is %.3f", q.Name, q.Users, executor)
				}
			}
		}
	})
}
