package scheduler_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

func TestChoiceOfVictims(t *testing.T) {
	t.Parallel()
	// Each case fills a worker of 8 cores, and returns the executor that yields to a new user's first executor.
	for name, fill := range map[string]func(c *shared) fsm.Victim{
		"youngest executor of the richest user": func(c *shared) fsm.Victim {
			c.running("ana", 3, 1)
			return fairShare(c.running("ben", 5, 1), 4)
		},
		"equal users by name": func(c *shared) fsm.Victim {
			c.running("ben", 4, 1)
			return fairShare(c.running("ana", 4, 1), 3)
		},
		"lowest priority": func(c *shared) fsm.Victim {
			low := c.running("ana", 2, 1)
			c.running("ana", 6, 1, withPriority(5))
			return fairShare(low, 1)
		},
		"largest application": func(c *shared) fsm.Victim {
			large := c.running("ana", 5, 1)
			c.running("ana", 3, 1)
			return fairShare(large, 4)
		},
		"youngest application": func(c *shared) fsm.Victim {
			c.running("ana", 4, 1)
			return fairShare(c.running("ana", 4, 1), 3)
		},
		"richest queue for its weight": func(c *shared) fsm.Victim {
			c.running("ana@heavy", 5, 1)
			return fairShare(c.running("ben@light", 3, 1), 2)
		},
		"not from a guarantee": func(c *shared) fsm.Victim {
			c.running("ana@guaranteed", 6, 1)
			return fairShare(c.running("ben@light", 2, 1), 1)
		},
		"youngest application of a fifo queue": func(c *shared) fsm.Victim {
			c.running("ana@fifo", 6, 1)
			return fairShare(c.running("ben@fifo", 2, 1), 1)
		},
		"idle application of the poorest user": func(c *shared) fsm.Victim {
			idle := c.running("ben", 1, 1)
			c.running("ana", 7, 1)
			c.setActivity(idle, fsm.AppIdle)
			return fsm.Victim{AppID: idle, Reason: fsm.PreemptIdle}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 8, queue("default", nil), queue("light", nil), queue("fifo", fifo),
				queue("heavy", func(q *fsm.QueueSpec) { q.Weight = 3 }), queue("guaranteed", guaranteed(6)))
			want := fill(c)
			c.wanting("zoe", 1, 1)
			c.wantVictims(want)
		})
	}
}

func TestClaimDescribesTheRequest(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("w", 8, 32<<10, accelerated(3, 0))
	ana := c.running("ana", 3, 1, withGPU)
	app, driver := c.wanting("ben", 1, 2, withGPU), c.driverOf("cy", 1, func(d *fsm.Driver) { d.Needs = gpus(1) })
	wantEqual(t, "claims", c.claims(fsm.DefaultPreemption().AfterMS), []fsm.Claim{
		{For: fsm.Claimant{AppID: app, Queue: "default", User: "ben"}, WorkerID: "w", Cores: 2, MemoryMB: 1024,
			Resources: gpus(1), Victims: []fsm.Victim{fairShare(ana, 2)}},
		{For: fsm.Claimant{DriverID: driver, Queue: "default", User: "cy"}, WorkerID: "w", Cores: 1, MemoryMB: 1024,
			Resources: gpus(1), Victims: []fsm.Victim{fairShare(ana, 1)}},
	})
}

func TestReasonOfAPreemption(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, giver, claimant string
		priority              int
		want                  fsm.PreemptReason
	}{
		{name: "higher priority", giver: "ana", claimant: "ana", priority: 1, want: fsm.PreemptPriority},
		{name: "same priority", giver: "ana", claimant: "ana", want: fsm.PreemptFairShare},
		{name: "other user", giver: "ana", claimant: "ben", priority: 1, want: fsm.PreemptFairShare},
		{name: "other queue", giver: "ana", claimant: "ana@fifo", priority: 1, want: fsm.PreemptFairShare},
		{name: "guarantee", giver: "ana", claimant: "ben@etl", want: fsm.PreemptGuarantee},
		{name: "within a guaranteed queue", giver: "ana@etl", claimant: "ben@etl", want: fsm.PreemptFairShare},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 4, queue("default", nil), queue("fifo", fifo), queue("etl", guaranteed(8)))
			c.worker("tiny", 4, 512) // it makes the guarantee larger than what executors can get
			giver := c.running(tt.giver, 4, 1)
			c.wanting(tt.claimant, 1, 1, withPriority(tt.priority))
			c.wantVictims(fsm.Victim{AppID: giver, ID: 3, Reason: tt.want})
		})
	}
}

func TestWorkerWithTheFewestVictimsIsChosen(t *testing.T) {
	c := newShared(t, 1, 4)
	c.running("ana", 4, 1)
	c.worker("w2", 8, 32<<10)
	large := c.running("ana", 2, 4, withPriority(5))
	c.wanting("ben", 1, 4)
	c.wantVictims(fairShare(large, 1))
}

func TestIdleVictimsDoNotCountAgainstAWorker(t *testing.T) {
	c := newShared(t, 1, 2)
	idle := c.running("ana", 2, 1)
	c.worker("w2", 4, 32<<10)
	c.running("ben", 2, 2)
	c.setActivity(idle, fsm.AppIdle)
	c.wanting("cy", 1, 2)
	c.wantVictims(fsm.Victim{AppID: idle, ID: 1, Reason: fsm.PreemptIdle},
		fsm.Victim{AppID: idle, Reason: fsm.PreemptIdle})
}

func TestVictimIsDroppedIfALaterOneIsEnough(t *testing.T) {
	c := newShared(t, 1, 7)
	c.running("ana", 1, 1)
	large := c.running("ana", 2, 3, withPriority(5))
	c.wanting("ben", 1, 3)
	c.wantVictims(fairShare(large, 1))
}

func TestNothingIsPreemptedOnAWorkerThatTheClaimantCannotUse(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*fsm.App){
		"label":     withLabel("ssd"),
		"GPU":       withGPU,
		"version":   func(a *fsm.App) { a.Release = "other" },
		"too large": executorsOf(1, 1<<20),
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			c.running("ana", 4, 1)
			c.wanting("ben", 1, 1, change)
			c.wantVictims()
		})
	}
	t.Run("excluded", func(t *testing.T) {
		c := newShared(t, 1, 4)
		c.running("ana", 4, 1)
		c.wanting("ben", 1, 1)
		in := scheduler.PreemptInput{At: c.at, Exclude: func(string) bool { return true }}
		wantEqual(t, "claims", scheduler.Preempt(c.state(), c.set, in), nil)
	})
	t.Run("failed start", func(t *testing.T) {
		c := newShared(t, 1, 4)
		ben := c.wanting("ben", 1, 1)
		c.failToStart(ben)
		c.apply(&fsm.HoldWork{ID: ben}, nil)
		ana := c.running("ana", 4, 1)
		c.apply(&fsm.HoldWork{ID: ben, Resume: true}, nil)
		c.wantVictims()
		c.wanting("ben", 1, 1) // the same request of another application
		c.wantVictims(fairShare(ana, 3))
	})
}

func TestRequestThatCanClaimNothingBlocksNoOther(t *testing.T) {
	t.Parallel()
	for name, submit := range map[string]func(c *shared){
		"too large": func(c *shared) { c.wanting("ben", 1, 9) },
		"driver":    func(c *shared) { c.driverOf("ben", 9) },
		"idle":      func(c *shared) { c.setActivity(c.wanting("ben", 1, 1), fsm.AppIdleUnobserved) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			ana := c.running("ana", 4, 1)
			submit(c)
			c.wantVictims()
			c.wanting("ben", 1, 1)
			c.wantVictims(fairShare(ana, 3))
		})
	}
}

func TestPreemptionCountsWhatPlacementIsAboutToTake(t *testing.T) {
	t.Parallel()
	for name, submit := range map[string]func(c *shared){
		"executor": func(c *shared) { c.wanting("ben", 1, 1) },
		"driver":   func(c *shared) { c.driverOf("ben", 1) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 8)
			ana := c.running("ana", 7, 1)
			submit(c)
			c.wantVictims()
			c.wanting("cy", 1, 2)
			c.wantVictims(fairShare(ana, 6), fairShare(ana, 5))
		})
	}
}

func TestOneVictimServesSeveralClaimants(t *testing.T) {
	c := newShared(t, 1, 8)
	ana := c.running("ana", 2, 4)
	apps := []string{ana, c.wanting("ben", 1, 2), c.wanting("cy", 1, 2)}
	c.wantVictims(fairShare(ana, 1))
	c.round()
	c.wantCores(apps, 4, 2, 2)
}

func TestLaunchingExecutorIsClaimedWithoutDelay(t *testing.T) {
	c := newShared(t, 1, 4)
	ana := c.wanting("ana", 4, 1)
	c.pass()
	c.wanting("ben", 1, 1)
	if claims := c.claims(0); len(claims) != 1 || claims[0].Victims[0] != fairShare(ana, 3) {
		t.Errorf("claims: got %+v, want executor 3 of %s", claims, ana)
	}
}

func TestHoldReleasesExecutorsForNobody(t *testing.T) {
	c := newShared(t, 1, 5, queue("default", nil),
		queue("safe", func(q *fsm.QueueSpec) { q.Preemptible, q.Max.Percent = false, 100 }))
	held, safe, ana := c.running("ben", 1, 1), c.running("cy@safe", 1, 1), c.running("ana", 3, 1)
	c.apply(&fsm.HoldWork{ID: held}, nil)
	c.apply(&fsm.HoldWork{ID: safe}, nil)
	released := fsm.Victim{AppID: held, Reason: fsm.PreemptHold}
	wantEqual(t, "claims", c.claims(0), []fsm.Claim{{WorkerID: "w1", Victims: []fsm.Victim{released}}})
	c.wanting("di", 1, 1)
	c.wantVictims(released)
	c.wanting("eve", 1, 1)
	c.wantVictims(released, fairShare(ana, 2))
	c.preempt()
	c.wantVictims()
}

// Without a web UI, the next job of an idle application shows only on an executor.
func TestUnobservedIdleApplicationKeepsOneExecutor(t *testing.T) {
	c := newShared(t, 1, 4)
	idle := c.running("ana", 3, 1)
	c.setActivity(idle, fsm.AppIdleUnobserved)
	busy := c.wanting("ben", 9, 1)
	c.round()
	c.wantCores([]string{idle, busy}, 1, 3)

	starting := c.wanting("cy", 1, 1)
	c.round()
	c.wantCores([]string{idle, busy, starting}, 0, 3, 1)

	c.finish(busy)
	c.place()
	c.wantCores([]string{idle}, 1)
}

func TestClaimantTakesASmallerSliceFromIdleExecutors(t *testing.T) {
	c := newShared(t, 1, 8)
	idle, busy := c.running("ana", 3, 1), c.running("ben", 5, 1)
	c.setActivity(idle, fsm.AppIdle)
	claimant := c.submit("cy", withTarget(1))
	if claims := c.claims(0); len(claims) != 1 || claims[0].Cores != 3 {
		t.Errorf("claims: got %+v, want one for 3 cores", claims)
	}
	c.apply(&fsm.PreemptExecutors{Claims: c.claims(0), At: c.at}, nil)
	c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
	c.place()
	c.wantCores([]string{idle, busy, claimant}, 0, 5, 3)
}

func TestVictimBelowALimitMayRunOnAnotherWorker(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, claimant string
		limit          func(*fsm.QueueSpec)
	}{
		{name: "max", claimant: "ben", limit: queueMax(4)},
		{name: "maxPerUser", claimant: "ana", limit: userMax(4)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 16, queue("default", tt.limit), queue("other", nil))
			c.running("cy@other", 8, 1)
			ana := c.running("ana", 4, 1)
			c.worker("ssd", 4, 16<<10, labelled("ssd"))
			claimant := c.wanting(tt.claimant, 1, 2, withLabel("ssd"))
			c.wantVictims(fairShare(ana, 3), fairShare(ana, 2))
			c.round()
			c.wantOn(claimant, "ssd")
		})
	}
}

// An application that has yielded may replace a large executor of its own user only if it fills the capacity.
func TestPreemptedApplicationReservesAllOfALargerVictim(t *testing.T) {
	t.Parallel()
	for target, want := range map[int][]int{4: {4, 0}, 3: {0, 4}} {
		t.Run(fmt.Sprint(target, " executors"), func(t *testing.T) {
			c := newShared(t, 1, 4)
			low := c.running("ana", 1, 4)
			c.worker("ssd", 1, 4096, labelled("ssd"))
			high := c.wanting("ana", target, 1, withPriority(5))
			c.place()
			c.wanting("ben", 1, 1, withLabel("ssd"))
			c.apply(&fsm.PreemptExecutors{At: c.at, Claims: c.claims(minute)[:1]}, nil)
			reserved := 0
			for _, claim := range c.claims(minute) {
				reserved += claim.Cores
			}
			wantEqual(t, "reserved cores", reserved, want[0])
			c.round()
			c.wantCores([]string{high, low}, want...)
		})
	}
}

func TestPreemptedApplicationTakesItsShareBack(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, owner, other string
		want               []int
	}{
		{name: "applications", owner: "ana", other: "ana", want: []int{4, 4}},
		{name: "users", owner: "ana", other: "ben", want: []int{4, 4}},
		{name: "weights", owner: "ana@heavy", other: "ben", want: []int{6, 2}},
		{name: "guarantee", owner: "ana@etl", other: "ben@heavy", want: []int{7, 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 8, queue("default", nil), queue("etl", guaranteed(7)),
				queue("heavy", func(q *fsm.QueueSpec) { q.Weight = 3 }))
			c.configure(func(config *fsm.QueueConfig) { config.Preemption.Headroom = 0 })
			owner := c.running(tt.owner, 8, 1)
			other := c.wanting(tt.other, 8, 1)
			claim := fsm.Claim{WorkerID: "w1"}
			for id := 1; id < 8; id++ {
				claim.Victims = append(claim.Victims, fairShare(owner, id))
			}
			c.apply(&fsm.PreemptExecutors{Claims: []fsm.Claim{claim}, At: c.at}, nil)
			c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
			taken := fsm.ExecutorPlacement{AppSeq: c.mustApp(other).Seq, WorkerID: "w1", Cores: 1}
			c.apply(&fsm.ApplyPlan{Executors: slices.Repeat([]fsm.ExecutorPlacement{taken}, 7), At: c.at}, nil)
			c.wantCores([]string{owner, other}, 1, 7)
			wantEqual(t, "has yielded", c.mustApp(owner).Yielded, true)
			c.round()
			c.wantCores([]string{owner, other}, tt.want...)
		})
	}
}

func TestVictimsOfOneRoundComeFromTheRichestInTurn(t *testing.T) {
	t.Parallel()
	for name, second := range map[string]string{"users": "ben@a", "queues": "ben@b"} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 6, queue("default", guaranteed(4)), queue("a", nil), queue("b", nil))
			c.worker("x", 6, 24<<10, labelled("x"))
			ana, ben := c.running("ana@a", 6, 1, withLabel("x")), c.running(second, 6, 1)
			cy := c.wanting("cy", 4, 1)
			c.round()
			c.wantCores([]string{ana, ben, cy}, 4, 4, 4)
		})
	}
}

func TestCapacityThatIsBeingFreedOnAnotherWorkerIsUsedFirst(t *testing.T) {
	c := newShared(t, 1, 1)
	held := c.running("ben", 1, 1)
	c.worker("w2", 4, 16<<10)
	c.running("ana", 4, 1)
	c.apply(&fsm.HoldWork{ID: held}, nil)
	c.preempt()
	c.wanting("cy", 1, 1)
	c.wantVictims()
}

func TestNothingIsClaimedTwice(t *testing.T) {
	c := newShared(t, 1, 8)
	c.running("ana", 8, 1)
	c.wanting("ben", 1, 1)
	c.preempt()
	c.at += minute // the quiet period has ended
	c.wantVictims()
}

func TestCapacityThatIsBeingFreedOnAnUnsuitableWorkerDoesNotCount(t *testing.T) {
	c := newShared(t, 1, 1)
	held := c.running("ben", 1, 1)
	c.worker("ssd", 4, 16<<10, labelled("ssd"))
	ana := c.running("ana", 4, 1)
	c.apply(&fsm.HoldWork{ID: held}, nil)
	c.preempt()
	c.wanting("cy", 1, 1, withLabel("ssd"))
	c.wantVictims(fairShare(ana, 3))
}

func TestNothingIsPreemptedElsewhereForAnUnreachableDriver(t *testing.T) {
	c := newShared(t, 1, 4)
	c.running("ana", 4, 1)
	c.worker("w2", 1, 4096)
	ben := c.running("ben", 1, 1)
	c.cutOff(ben, 0)
	c.apply(&fsm.DecommissionWorker{ID: "w2"}, nil)
	c.wantVictims()
}

func TestQueueBeyondItsGuaranteeClaimsAFairShare(t *testing.T) {
	c := newShared(t, 1, 4, queue("default", nil), queue("etl", guaranteed(1)))
	ana, ben := c.running("ana", 3, 1), c.running("ben@etl", 1, 1)
	c.request(ben, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 2})
	c.wantVictims(fairShare(ana, 2))
}

func TestSmallerReplacementOfAVictimIsReserved(t *testing.T) {
	c := newShared(t, 1, 4, queue("default", func(q *fsm.QueueSpec) { q.ExecutorCores = 4 }))
	ana := c.submit("ana", withTarget(1))
	c.place()
	ben := c.wanting("ben", 1, 1)
	c.wanting("cy", 1, 1)
	claimant := func(id, user string) fsm.Claimant { return fsm.Claimant{AppID: id, Queue: "default", User: user} }
	wantEqual(t, "claims", c.claims(minute), []fsm.Claim{
		{For: claimant(ben, "ben"), WorkerID: "w1", Cores: 1, MemoryMB: 1024, Victims: []fsm.Victim{fairShare(ana, 0)}},
		{For: claimant(ana, "ana"), WorkerID: "w1", Cores: 3, MemoryMB: 1024},
	})
}

func TestOnlyExecutorIsNotTakenIfItsReplacementCouldNotStart(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		both   func(*fsm.App)
		change func(q *fsm.QueueSpec)
	}{
		"one GPU":     {both: withGPU},
		"new label":   {change: func(q *fsm.QueueSpec) { q.Labels = []string{"ssd"} }},
		"lower limit": {change: func(q *fsm.QueueSpec) { q.MaxPerUser.MemoryMB = new(512) }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 0, 0, queue("default", func(q *fsm.QueueSpec) { q.ExecutorCores = 4 }), queue("b", nil))
			c.worker("w", 4, 16<<10, accelerated(1, 0))
			changes := []func(*fsm.App){withTarget(1)}
			if tt.both != nil {
				changes = append(changes, tt.both)
			}
			c.submit("ana", changes...)
			c.place()
			c.configure(func(config *fsm.QueueConfig) {
				config.Queues = []fsm.QueueSpec{queue("default", tt.change), queue("b", nil)}
			})
			c.wanting("ben@b", 1, 1, changes...)
			c.wantVictims()
		})
	}
}

func TestTasksHaveNoQuietPeriod(t *testing.T) {
	c := newShared(t, 1, 4)
	tasks := c.native("ana", 4)
	c.place()
	ben := c.wanting("ben", 1, 1)
	c.round()
	c.request(ben, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 2})
	c.round()
	c.wantCores([]string{tasks, ben}, 2, 2)
}

func TestOnlyVictimsWithinTheLimitMakeRoomBelowIt(t *testing.T) {
	c := newShared(t, 1, 16, queue("default", userMax(4)))
	c.running("ben", 4, 1)
	c.running("ana", 1, 1)
	large := c.running("ana", 3, 1)
	c.wanting("ana", 1, 1)
	c.wantVictims(fairShare(large, 2))
}

func TestClaimantNeedsRoomOnItsWorkerAndBelowALimit(t *testing.T) {
	c := newShared(t, 1, 4, queue("default", queueMax(4)), queue("other", nil))
	ana := c.running("ana", 4, 1)
	c.worker("ssd", 2, 8192, labelled("ssd"))
	idle := c.running("cy@other", 1, 2, withLabel("ssd"))
	c.setActivity(idle, fsm.AppIdle)
	c.wanting("ben", 1, 1, withLabel("ssd"))
	c.wantVictims(fsm.Victim{AppID: idle, Reason: fsm.PreemptIdle}, fairShare(ana, 3))
}

func TestVictimOfASecondProfileHasItsOwnSize(t *testing.T) {
	c := newShared(t, 1, 4)
	ana := c.running("ana", 1, 1)
	c.request(ana, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 1},
		fsm.Profile{ID: 1, Cores: 1, MemoryMB: 4096, Target: 3})
	c.place()
	c.configure(func(config *fsm.QueueConfig) {
		config.Queues = []fsm.QueueSpec{queue("default", func(q *fsm.QueueSpec) { q.Max.MemoryMB = new(13 << 10) })}
	})
	c.wanting("ben", 1, 1, executorsOf(1, 4096))
	c.wantVictims(fairShare(ana, 3))
}
