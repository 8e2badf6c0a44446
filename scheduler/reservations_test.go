package scheduler_test

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// exitVictims lets all preempted executors exit.
func (c *shared) exitVictims() { c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting) }

func TestReservationIsUsedByTheProfileThatClaimedIt(t *testing.T) {
	t.Parallel()
	claimed := fsm.Profile{ID: 1, Cores: 2, MemoryMB: 1024, Target: 1}
	for name, change := range map[string]func(first *fsm.Profile){
		"other cores":  func(p *fsm.Profile) { p.Cores = 1 },
		"other memory": func(p *fsm.Profile) { p.MemoryMB = 512 },
		"a GPU":        func(p *fsm.Profile) { p.Resources = gpus(1) },
		"no demand":    func(p *fsm.Profile) { p.Target = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.worker("w", 4, 16<<10, accelerated(1, 0))
			c.running("ana", 2, 2)
			first := claimed
			first.ID = 0
			change(&first)
			unwanted := first
			unwanted.Target = 0
			ben := c.submit("ben", func(a *fsm.App) { a.Profiles[0] = unwanted })
			c.request(ben, unwanted, claimed)
			c.preempt()
			c.request(ben, first, claimed)
			c.exitVictims()
			wantEqual(t, "placements", c.place().Plan.Executors,
				[]fsm.ExecutorPlacement{{AppSeq: c.mustApp(ben).Seq, Profile: 1, WorkerID: "w", Cores: 2}})
		})
	}
}

func TestReservationsAreUsedAsTheirVictimsExit(t *testing.T) {
	c := newShared(t, 1, 8)
	ana, ben := c.running("ana", 8, 1), c.wanting("ben", 2, 1)
	c.preempt()
	c.report(fsm.ExecutorKilled, func(e *fsm.Executor) bool { return e.ID == 7 })
	c.place()
	c.wantCores([]string{ana, ben}, 6, 1)
	c.exitVictims()
	c.place()
	c.wantCores([]string{ana, ben}, 6, 2)
}

func TestReservationIsNotUsedAfterAChange(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(c *shared, claimant string)
		want   int
	}{
		{name: "broken installation", change: func(c *shared, _ string) {
			c.apply(&fsm.SetInstallations{ID: "w1", Releases: []string{build}, BrokenReleases: []string{build},
				Reason: "no java", At: 1}, nil)
		}},
		{name: "lower limit", change: func(c *shared, _ string) { c.limitUsers(512) }},
		{name: "lower target", want: 1, change: func(c *shared, claimant string) {
			c.request(claimant, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 1})
		}},
		{name: "hold", change: func(c *shared, claimant string) { c.apply(&fsm.HoldWork{ID: claimant}, nil) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 8)
			c.running("ana", 8, 1)
			ben := c.wanting("ben", 2, 1)
			c.preempt()
			tt.change(c, ben)
			c.exitVictims()
			c.place()
			c.wantCores([]string{ben}, tt.want)
		})
	}
}

// Serving such a claimant from new capacity spares its victim, so it goes before an earlier request.
func TestClaimantThatWantsOnlyItsReservationGetsNewCapacityFirst(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name             string
		target, maxCores int
		want             []int
	}{
		{name: "one executor", target: 1, maxCores: 9, want: []int{1, 0}},
		{name: "spark.cores.max of one", target: 9, maxCores: 1, want: []int{1, 0}},
		{name: "more executors", target: 9, maxCores: 9, want: []int{0, 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 2, queue("default", nil), queue("etl", guaranteed(1)))
			c.running("ana", 2, 1)
			ben := c.wanting("ben", tt.target, 1, func(a *fsm.App) { a.MaxCores = tt.maxCores })
			wantEqual(t, "victims", len(c.preempt()), 1)
			urgent := c.wanting("cy@etl", 1, 1)
			c.worker("added", 1, 4096)
			c.place()
			c.wantCores([]string{ben, urgent}, tt.want...)
		})
	}
}

func TestReservationCountsOnceAgainstALimit(t *testing.T) {
	c := newShared(t, 1, 2, queue("default", nil), queue("small", userMax(1)))
	c.running("ana", 2, 1)
	ben := c.wanting("ben@small", 1, 1)
	c.preempt()
	second := c.wanting("ben@small", 1, 1, withLabel("ssd"))
	c.worker("ssd", 1, 512, labelled("ssd")) // too small for an executor
	c.place()
	c.wantExplained(ben, scheduler.Reserved, "worker w1")
	c.worker("added", 2, 4096, labelled("ssd"))
	c.place()
	c.wantOn(ben, "added")
	c.wantOn(second)
}

func TestPreemptionCountsAUsedReservationOnce(t *testing.T) {
	c := newShared(t, 1, 8)
	ana := c.running("ana", 8, 1)
	c.wanting("ben", 1, 1)
	c.driverOf("cy", 1)
	c.preempt()
	c.exitVictims()
	c.wanting("di", 1, 1)
	c.wantVictims(fairShare(ana, 5))
}

func TestReservedCapacityIsLackingOnlyForOthers(t *testing.T) {
	c := newShared(t, 1, 2)
	c.running("ana", 2, 1)
	ben := c.wanting("ben", 1, 1)
	c.preempt()
	c.exitVictims()
	wantEqual(t, "cores that another request lacks", c.explain(c.wanting("cy", 1, 1)).Nearest[0].Lacks.Cores, 1)
	c.wantExplained(ben, scheduler.Reserved)
	wantEqual(t, "cores that the claimant lacks", c.explain(ben).Nearest[0].Lacks.Cores, 0)
}
