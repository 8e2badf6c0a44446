package scheduler_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/test/testutil/bomb"
)

// A record over which a pass panics is reported and skipped, and everything else is placed.
func TestFaults(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name      string
		set       scheduler.Settings
		workers   int
		damage    func(s *fsm.State)
		want      []string
		executors int // placed
		drivers   int
	}{
		{"nothing", settings(), 2, func(*fsm.State) {}, nil, 3, 3},
		{"an application", settings(), 2, func(s *fsm.State) { a, _ := s.App("app-0001"); bomb.Text(&a.Release) },
			[]string{"application app-0001"}, 2, 3},
		{"an application, by ids", settings(byID), 2,
			func(s *fsm.State) { a, _ := s.App("app-0001"); bomb.Text(&a.Release) }, []string{"application app-0001"},
			2,
			3},
		{"an application, one worker", settings(), 1,
			func(s *fsm.State) { a, _ := s.App("app-0000"); bomb.Text(&a.Release) }, []string{"application app-0000"},
			2,
			3},
		{"a driver", settings(), 2, func(s *fsm.State) { d, _ := s.Driver("driver-0001"); bomb.Text(&d.Release) },
			[]string{"driver driver-0001"}, 3, 2},
		{"both", settings(), 2, func(s *fsm.State) {
			a, _ := s.App("app-0001")
			d, _ := s.Driver("driver-0001")
			bomb.Text(&a.Release)
			bomb.Text(&d.Release)
		}, []string{"application app-0001", "driver driver-0001"}, 2, 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, tt.set)
			c.workers(tt.workers, 20, 20_000)
			for i := range 3 {
				c.app(fsm.Profile{Cores: 1, MemoryMB: 100 + i, Target: 1}, 1)
				c.driver(fsm.Driver{Cores: 1, MemoryMB: 100 + i})
			}
			tt.damage(c.state())
			for seed := range uint64(8) {
				out := scheduler.Plan(c.state(), c.set, scheduler.Input{Seed: seed})
				var got []string
				for _, f := range out.Faults {
					got = append(got, f.Record())
				}
				slices.Sort(got)
				if fmt.Sprint(got) != fmt.Sprint(tt.want) || len(out.Plan.Executors) != tt.executors ||
					len(out.Plan.Drivers) != tt.drivers {
					t.Fatalf("seed %d: faults %q; %d executors and %d drivers placed, not %d and %d", seed, got,
						len(out.Plan.Executors), len(out.Plan.Drivers), tt.executors, tt.drivers)
				}
			}
		})
	}
}

func TestDiagnoserReportsEachRecordByItself(t *testing.T) {
	t.Parallel()
	c := newCluster(t, settings())
	c.workers(2, 4, 4096)
	damaged, large := c.app(fsm.Profile{Cores: 1, MemoryMB: 100, Target: 1}, 1),
		c.app(fsm.Profile{Cores: 8, MemoryMB: 100, Target: 1}, 8)
	a, _ := c.state().App(damaged)
	bomb.Text(&a.Release)
	diagnose := scheduler.Explainer{State: c.state(), Settings: c.set}.Diagnoser()
	for _, id := range []string{large, damaged, large, damaged} {
		got, _ := diagnose(id)
		if len(got) != 1 || got[0].AppID != id || (got[0].Cause == scheduler.SetAside) != (id == damaged) {
			t.Errorf("%s: %+v", id, got)
		}
	}
	if x := c.explain(large); x.Same != 0 {
		t.Errorf("with advice: %+v", x)
	}
}

// busyCluster has a record of each kind, and work for every planner.
type busyCluster struct {
	*shared
	records map[string]string // IDs by kind
	// claimant preempts a task, and follower runs after the pending driver.
	claimant, follower string
}

func newBusyCluster(t *testing.T, queues bool) busyCluster {
	c := busyCluster{shared: newShared(t, 2, 8, queue("default", noDriverShare)), records: map[string]string{}}
	if !queues {
		c.disableQueues()
	}
	c.addPool(1, 0)
	c.records["running driver"] = c.batch(1)
	c.place()
	c.records["running application"] = c.running("ana", 2, 1)
	c.records["idle server"], _ = c.notebook("eve", 1024)
	c.setIdle(true, c.records["idle server"])
	c.native("ana", 20)
	c.place()
	c.records["pending driver"] = c.driverOf("ben", 1, requiring(1, 1024))
	c.records["pending application"] = c.wanting("cy", 1, 1, withOverhead(1024))
	c.records["pending detached job"] = c.detached("cy", 256)
	c.claimant = c.wanting("dan", 1, 1)
	c.follower = c.driverOf("dan", 0, jobAfter(c.records["pending driver"]))
	return c
}

func TestCorruptRecordStopsOnlyItsOwnWork(t *testing.T) {
	t.Parallel()
	kinds := []string{"running driver", "running application", "idle server", "pending driver", "pending application",
		"pending detached job"}
	corruptions := map[string]func(*fsm.Admission, *string, *[]fsm.Profile){
		"build":    func(_ *fsm.Admission, build *string, _ *[]fsm.Profile) { bomb.Text(build) },
		"queue":    func(a *fsm.Admission, _ *string, _ *[]fsm.Profile) { bomb.Text(&a.Queue) },
		"user":     func(a *fsm.Admission, _ *string, _ *[]fsm.Profile) { bomb.Text(&a.Principal) },
		"no queue": func(a *fsm.Admission, _ *string, _ *[]fsm.Profile) { a.Queue = "removed" },
		"profiles": func(_ *fsm.Admission, _ *string, profiles *[]fsm.Profile) { *profiles = nil },
	}
	for _, queues := range []bool{true, false} {
		for _, kind := range kinds {
			for field, corrupt := range corruptions {
				t.Run(fmt.Sprintf("queues=%v/%s/%s", queues, kind, field), func(t *testing.T) {
					c := newBusyCluster(t, queues)
					if a, isApp := c.state().App(c.records[kind]); isApp {
						corrupt(&a.Admission, &a.Release, &a.Profiles)
					} else {
						d, _ := c.state().Driver(c.records[kind])
						corrupt(&d.Admission, &d.Release, new([]fsm.Profile))
					}
					c.checkPlanners(c.records[kind])
				})
			}
		}
	}
}

func (c busyCluster) checkPlanners(corrupt string) {
	t, s := c.t, c.state()
	if s.QueueConfig() != nil && !slices.ContainsFunc(c.claims(minute), func(x fsm.Claim) bool {
		return x.For.ID() == c.claimant
	}) {
		t.Errorf("nothing is preempted for %s", c.claimant)
	}
	if !slices.Contains(scheduler.Turns(s, c.set, c.at), c.claimant) {
		t.Errorf("%s has no turn", c.claimant)
	}
	scheduler.ServersToStop(s, c.set, scheduler.PreemptInput{At: c.at})
	scheduler.WaiversAt(s, c.at)
	scheduler.Shares(s)
	wantEqual(t, "deadlock", scheduler.FindDeadlock(s), nil)
	if scheduler.PlanPools(s, c.set, scheduler.PoolInput{At: c.at}).UsedAt == nil {
		t.Error("the pools are not planned")
	}

	x := scheduler.Explainer{State: s, Settings: c.set, At: c.at}
	waits := slices.Concat(x.Waiting(), x.WaitingKinds())
	for _, id := range append(slices.Collect(maps.Values(c.records)), c.claimant, c.follower) {
		explanations, _ := x.Explain(id)
		for _, e := range explanations {
			waits = append(waits, e.Wait)
		}
		if d, isDriver := s.Driver(id); isDriver && d.Waiting() {
			waits = append(waits, x.Driver(d))
		}
		waits = append(waits, x.WaitingByID()(id)...)
	}
	for _, w := range waits {
		if id := w.AppID + w.DriverID; w.Cause == scheduler.SetAside && id != corrupt {
			t.Errorf("%q is set aside, want only %s: %s", id, corrupt, w.Reason)
		}
	}

	free := s.Assume(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "free", Host: "free", Port: 1, Cores: 64,
		MemoryMB: 1 << 20, Kind: fsm.WorkerFiresteel, Releases: []string{build}}})
	plan := scheduler.Plan(free, c.set, scheduler.Input{At: c.at}).Plan
	claimant := c.mustApp(c.claimant)
	if !slices.ContainsFunc(plan.Executors, func(p fsm.ExecutorPlacement) bool { return p.AppSeq == claimant.Seq }) {
		t.Errorf("%s is not placed on a free worker", c.claimant)
	}
	if slices.ContainsFunc(plan.Drivers, func(p fsm.DriverPlacement) bool { return p.DriverID == c.follower }) {
		t.Errorf("%s starts before its predecessor has finished", c.follower)
	}
}

// Setting one record aside reads the profiles of all others, so it must not meet a corrupt one.
func TestCorruptSecondProfileBesideAnotherCorruptRecord(t *testing.T) {
	t.Parallel()
	c := newCluster(t, settings())
	c.workers(2, 20, 20_000)
	for i := range 2 {
		c.app(fsm.Profile{Cores: 1, MemoryMB: 100 + i, Target: 1}, 8)
	}
	c.driver(fsm.Driver{Cores: 1, MemoryMB: 100})
	a, _ := c.state().App("app-0000")
	a.Profiles = append(a.Profiles, fsm.Profile{ID: 1, Cores: 1, MemoryMB: 100, Target: 1,
		Resources: []fsm.ResourceAmount{{Name: "gpu", Amount: 1}}})
	bomb.Text(&a.Profiles[1].Resources[0].Name)
	d, _ := c.state().Driver("driver-0000")
	bomb.Text(&d.Release)

	out := scheduler.Plan(c.state(), c.set, scheduler.Input{})
	wantEqual(t, "faults", len(out.Faults), 2)
	wantEqual(t, "executors", len(out.Plan.Executors), 1)
}
