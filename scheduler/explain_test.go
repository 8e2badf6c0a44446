package scheduler_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// explain returns the only explanation for an application or driver.
func (c *cluster) explain(id string) scheduler.Explanation {
	c.t.Helper()
	all, ok := scheduler.Explain(c.state(), c.set, id, 1000)
	if !ok || len(all) != 1 {
		c.t.Fatalf("%s: %v, %+v", id, ok, all)
	}
	return all[0]
}

// The nearest workers come first, with what is lacking there and who has it.
func TestNearestWorkers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, settings())
	gpus := map[string][]string{"gpu": {"0", "1"}}
	c.worker("full", 8, 4096, func(w *fsm.Worker) { w.Resources = gpus })
	hog := c.app(fsm.Profile{Cores: 6, MemoryMB: 1024, Target: 1,
		Resources: []fsm.ResourceAmount{{Name: "gpu", Amount: 2}}}, 6)
	small := c.app(fsm.Profile{Cores: 1, MemoryMB: 512, Target: 1}, 1)
	c.pass()
	c.worker("small", 2, 4096, func(w *fsm.Worker) { w.Resources = gpus })
	c.worker("drained", 8, 4096, func(w *fsm.Worker) { w.Resources = gpus })
	c.apply(&fsm.DecommissionWorker{ID: "drained"}, nil)
	c.worker("other", 64, 65536, func(w *fsm.Worker) { w.Releases = []string{"other"} })
	needs := []fsm.ResourceAmount{{Name: "gpu", Amount: 1}}
	want := fsm.Profile{Cores: 4, MemoryMB: 2048, Target: 2, Resources: needs}
	id := c.app(want, fsm.Unlimited)
	c.app(want, fsm.Unlimited)

	x := c.explain(id)
	if x.Cause != scheduler.WaitsForRoom || x.Missing != 2 || x.Same != 1 || x.Shape.Cores != 4 {
		t.Errorf("explained: %+v", x)
	}
	var order []string
	for _, w := range x.Nearest {
		order = append(order, w.WorkerID+w.Obstacle.String())
	}
	if !slices.Equal(order, []string{"full", "drainedDECOMMISSIONED", "small"}) {
		t.Fatalf("nearest: %q", order)
	}
	full := scheduler.NearbyWorker{WorkerID: "full",
		Lacks: scheduler.Capacity{Cores: 3, Resources: needs},
		Holders: []scheduler.Holder{
			{AppID: hog, Name: "app", Uses: scheduler.Capacity{Cores: 6, MemoryMB: 1024,
				Resources: []fsm.ResourceAmount{{Name: "gpu", Amount: 2}}}},
			{AppID: small, Name: "app", Uses: scheduler.Capacity{Cores: 1, MemoryMB: 512}},
		}}
	if !reflect.DeepEqual(x.Nearest[0], full) {
		t.Errorf("got  %+v\nwant %+v", x.Nearest[0], full)
	}
	if got := x.Nearest[2].LacksEmpty; got.Cores != 2 || got.MemoryMB != 0 {
		t.Errorf("the small worker lacks %+v when it is empty", got)
	}
}

// An application without any limit always takes more, however large its executors are: it lacks
// something only while it has none, and no number is missing.
func TestWithoutLimits(t *testing.T) {
	t.Parallel()
	c := newCluster(t, settings())
	id := c.app(fsm.Profile{Cores: 8, MemoryMB: 1024, Target: fsm.Unlimited}, fsm.Unlimited)
	if x := c.explain(id); x.Missing != 0 {
		t.Errorf("%d executors are missing", x.Missing)
	}
	c.worker("w1", 8, 4096)
	c.pass()
	if all, ok := scheduler.Explain(c.state(), c.set, id, 1000); !ok || len(all) != 0 {
		t.Errorf("it has an executor and lacks %+v", all)
	}
}

// Each cause is named, and something that lacks nothing is not explained.
func TestCauses(t *testing.T) {
	t.Parallel()
	c := newCluster(t, settings(func(s *scheduler.Settings) { s.MaxDrivers = 1 }))
	one := fsm.Profile{Cores: 1, MemoryMB: 128, Target: 1}
	app := c.app(one, 1)
	check := func(id string, want scheduler.Cause) {
		t.Helper()
		if x := c.explain(id); x.Cause != want || x.Reason == "" {
			t.Errorf("%s: %+v, want %s", id, x.Wait, want)
		}
	}
	check(app, scheduler.NoWorkers)
	c.worker("w", 4, 1024, func(w *fsm.Worker) { w.DriverLeaseMS = 60_000 })
	c.pass()
	if all, ok := scheduler.Explain(c.state(), c.set, app, 0); !ok || len(all) != 0 {
		t.Errorf("an application that has all: %v, %+v", ok, all)
	}
	if _, ok := scheduler.Explain(c.state(), c.set, "none", 0); ok {
		t.Error("an unknown id is explained")
	}
	other := c.app(one, 1, func(a *fsm.App) { a.Release = "other" })
	check(other, scheduler.NoRelease)
	if x := c.explain(other); !slices.Equal(x.Releases, []string{build}) {
		t.Errorf("the workers run %q", x.Releases)
	}
	check(c.app(fsm.Profile{Cores: 5, MemoryMB: 128, Target: 1}, 5), scheduler.TooLarge)
	check(c.app(fsm.Profile{Cores: 2, MemoryMB: 128, Target: 1}, 1), scheduler.CoresMaxTooSmall)
	running := c.driver(fsm.Driver{Cores: 1, MemoryMB: 128, Supervise: true})
	c.pass()
	c.app(fsm.Profile{Cores: 5, MemoryMB: 128, Target: 1}, 5, func(a *fsm.App) { a.DriverID = running })
	check(running, scheduler.TooLarge)
	check(c.driver(fsm.Driver{Cores: 1, MemoryMB: 128}), scheduler.TooManyDrivers)
	c.apply(&fsm.SuspectWorker{ID: "w", Since: 5, Reason: "silent", At: 5}, nil)
	check(c.app(one, 1), scheduler.WorkersUnconfirmed)
	c.apply(&fsm.WorkerLost{ID: "w", At: 7, Reason: "silent", MayStillRun: true}, nil)
	check(running, scheduler.LastRunMayLive)
}

// Every cause and obstacle has a name of its own.
func TestNamesOfCauses(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, c := range scheduler.Causes() {
		if name := c.String(); name == "" || seen[name] {
			t.Errorf("cause %d is called %q", c, name)
		}
		seen[c.String()] = true
	}
	for o := scheduler.Suspect; o <= scheduler.Drained; o++ {
		if name := o.String(); name == "" || seen[name] {
			t.Errorf("obstacle %d is called %q", o, name)
		}
		seen[o.String()] = true
	}
}
