package scheduler_test

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// protect reports a loss for some executors of an application, or for all of them.
func (c *shared) protect(appID string, loss fsm.Loss, executors ...int) {
	if executors == nil {
		for _, e := range c.live(appID) {
			executors = append(executors, e.ID)
		}
	}
	for _, id := range executors {
		c.apply(&fsm.SetLosses{Executors: []fsm.ExecutorLoss{{AppID: appID, ID: id, Loss: loss}}, At: c.at}, nil)
	}
}

// endGrace does what the leader does when the grace period of an executor has passed.
func (c *shared) endGrace(appID string, executor int) {
	c.apply(&fsm.StopPreempted{Executors: []fsm.ExecutorKey{{AppID: appID, ID: executor}}, At: c.at}, nil)
}

func (c *shared) exitOf(appID string, executor int) {
	c.report(fsm.ExecutorKilled, func(e *fsm.Executor) bool { return e.AppID == appID && e.ID == executor })
}

func TestBarrierStageIsNotPreempted(t *testing.T) {
	c := newShared(t, 1, 4)
	ana := c.running("ana", 4, 1)
	c.protect(ana, fsm.LossBarrier)
	bob := c.wanting("bob", 1, 1)
	c.wantVictims()
	c.wantExplained(bob, scheduler.WaitsForRoom, "is running a barrier stage", "clusterctl app kill "+ana)
	c.apply(&fsm.HoldWork{ID: ana}, nil)
	c.wantVictims()
	c.apply(&fsm.HoldWork{ID: ana, Resume: true}, nil)
	c.protect(ana, fsm.LossNone)
	c.wantVictims(fairShare(ana, 3))
}

func TestUnprotectedVictimsArePreferred(t *testing.T) {
	for _, loss := range []fsm.Loss{fsm.LossCommand, fsm.LossBlocks} {
		t.Run(loss.String(), func(t *testing.T) {
			c := newShared(t, 1, 6)
			ana, cy := c.running("ana", 4, 1), c.running("cy", 2, 1)
			c.protect(ana, loss)
			c.wanting("bob", 1, 1)
			c.wantVictims(fairShare(cy, 1))
			c.protect(cy, fsm.LossBarrier)
			c.wantVictims(fairShare(ana, 3))
		})
	}
}

func TestClaimantGetsTheFirstCommandsCapacityThatBecomesFree(t *testing.T) {
	c := newShared(t, 1, 3)
	ana := c.running("ana", 3, 1)
	c.protect(ana, fsm.LossCommand)
	bob := c.wanting("bob", 1, 1)
	wantEqual(t, "first victims", c.preempt(), []fsm.Victim{fairShare(ana, 2)})
	c.wantVictims()
	c.endGrace(ana, 2)
	wantEqual(t, "ana's share", c.state().UserHoldings("default", "ana").Used.Cores, 3)
	c.wantExplained(bob, scheduler.Reserved, "a command without retries", "clusterctl app kill "+ana)
	wantEqual(t, "next victims", c.preempt(), []fsm.Victim{fairShare(ana, 0), fairShare(ana, 1)})
	wantEqual(t, "ana's share after that", c.state().UserHoldings("default", "ana").Used.Cores, 3)
	c.wantVictims()
	c.exitOf(ana, 1)
	c.place()
	c.wantCores([]string{ana, bob}, 0, 1)
	c.exitOf(ana, 0)
	c.place()
	c.wantCores([]string{ana, bob}, 1, 1)
}

func TestCommandsGetNoReplacementWhileALargeClaimantWaits(t *testing.T) {
	c := newShared(t, 1, 4)
	ana := c.running("ana", 4, 1)
	c.protect(ana, fsm.LossCommand, 0, 1, 2)
	bob := c.wanting("bob", 1, 3)
	wantEqual(t, "victims", len(c.preempt()), 3)
	c.endGrace(ana, 1)
	c.endGrace(ana, 2)
	repeatable, _ := c.state().Executor(c.mustApp(ana), 3)
	wantEqual(t, "the repeatable task is spared while bob waits anyway", scheduler.Spared(c.state())(repeatable), true)
	c.exitOf(ana, 1)
	c.place()
	c.wantCores([]string{ana, bob}, 1, 0)
	c.exitOf(ana, 2)
	wantEqual(t, "the repeatable task is spared after that", scheduler.Spared(c.state())(repeatable), false)
	c.exitOf(ana, 3)
	c.place()
	c.wantCores([]string{ana, bob}, 1, 3)
}

func TestBlocksKeepOneExecutor(t *testing.T) {
	c := newShared(t, 1, 4)
	ana := c.running("ana", 3, 1, executorsOf(1, 5<<10))
	c.protect(ana, fsm.LossBlocks, 1, 2)
	c.setActivity(ana, fsm.AppIdle)
	bob := c.wanting("bob", 3, 1, executorsOf(1, 5<<10))
	idle := func(id int) fsm.Victim { return fsm.Victim{AppID: ana, ID: id, Reason: fsm.PreemptIdle} }
	wantEqual(t, "victims", c.round(), []fsm.Victim{idle(0), idle(2)})
	c.wantVictims()
	c.wantExplained(bob, scheduler.WaitsForRoom, "has cached data that cannot migrate", "clusterctl app kill "+ana)
}

func TestHeldApplicationGathersItsBlocksOnOneExecutor(t *testing.T) {
	c := newShared(t, 1, 2)
	ana := c.running("ana", 2, 1)
	c.protect(ana, fsm.LossBlocks)
	c.apply(&fsm.HoldWork{ID: ana}, nil)
	held := func(id int) fsm.Victim { return fsm.Victim{AppID: ana, ID: id, Reason: fsm.PreemptHold} }
	wantEqual(t, "first victims", c.preempt(), []fsm.Victim{held(0)})
	c.wantVictims()
	c.exitOf(ana, 0)
	wantEqual(t, "last victims", c.preempt(), []fsm.Victim{held(1)})
	c.protect(ana, fsm.LossStrandedBlocks, 1)
	c.endGrace(ana, 1)
	c.running("bob", 2, 1)
}

func TestHeldApplicationKeepsAnExecutorThatCouldNotBeReplaced(t *testing.T) {
	c := newShared(t, 1, 2)
	ana := c.running("ana", 1, 1, executorsOf(1, 5<<10))
	c.protect(ana, fsm.LossBlocks)
	c.apply(&fsm.HoldWork{ID: ana}, nil)
	c.wantVictims()
	c.protect(ana, fsm.LossNone)
	c.wantVictims(fsm.Victim{AppID: ana, Reason: fsm.PreemptHold})
}

func TestIdleServerWithACacheLendsItsCoresOrStops(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		server, app := c.notebook("ana", 1024)
		c.protect(app, fsm.LossBlocks)
		c.setIdle(true, server)
		bob := c.running("bob", 6, 1)
		c.end(bob)
		c.wanting("bob", 1, 1, executorsOf(1, 23<<10))
		c.wantVictims()
		c.wantStopped(server)
	})
}

func TestLoansOfProtectedExecutorsAreNotReclaimed(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		ana := c.fixed("ana", 1, 4<<10)
		c.place()
		loan := c.loan(ana, 0, 18<<10)
		c.lend(loan)
		c.fixed("ben", 1, 5<<10)
		for _, loss := range []fsm.Loss{fsm.LossBarrier, fsm.LossBlocks, fsm.LossFixedBlocks} {
			c.protect(ana, loss)
			c.wantReclaimed(c.round())
		}
		c.protect(ana, fsm.LossNone)
		c.wantReclaimed(c.round(), loan)
	})
}

func (c *pooled) protect(a *fsm.App, loss fsm.Loss) {
	for e := range c.State().Executors(a) {
		c.Do(&fsm.SetLosses{Executors: []fsm.ExecutorLoss{{AppID: a.ID, ID: e.ID, Loss: loss}}}, nil)
	}
}

func TestPoolKeepsTheOnlyCopyOfBlocks(t *testing.T) {
	t.Parallel()
	c := newPooled(t, pool("a", 1))
	a := c.app(4)
	c.after(0)
	c.protect(a, fsm.LossBlocks)
	c.setIdle(a)
	c.after(2 * dataAfter)
	c.want("a RUNNING 4")
	c.protect(a, fsm.LossNone)
	c.after(1)
	c.want("a DRAINING 4")
}

func TestPoolDoesNotEvictBlocksThatCouldNotMigrate(t *testing.T) {
	c, a := draining(t)
	c.protect(a, fsm.LossBlocks)
	for range 3 {
		c.in.At += stuckDrain
		c.plan()
		c.want("a RUNNING 4")
	}
}

func TestClaimantKeepsOneWorkerBehindCommands(t *testing.T) {
	c := newShared(t, 3, 2)
	ana := c.running("ana", 6, 1)
	c.protect(ana, fsm.LossCommand)
	c.wanting("bob", 1, 2)
	victims := c.preempt()
	wantEqual(t, "victims", len(victims), 2)
	for _, v := range victims {
		c.endGrace(ana, v.ID)
	}
	wantEqual(t, "further claims", c.claims(1e6), nil)
	wantEqual(t, "lapsed reservations", scheduler.LapsedReservations(c.state()), nil)
}

func TestClaimantGetsNoMoreThanItsShareBehindCommands(t *testing.T) {
	c := newShared(t, 1, 8)
	bob := c.running("bob", 1, 1)
	ana := c.running("ana", 7, 1)
	c.protect(ana, fsm.LossCommand)
	c.apply(&fsm.RequestExecutors{AppID: bob, Targets: []fsm.Profile{{Target: 8}}}, nil)
	victims := c.preempt()
	wantEqual(t, "victims", len(victims), 3)
	for _, v := range victims {
		c.endGrace(ana, v.ID)
	}
	wantEqual(t, "further claims", c.claims(1e6), nil)
}

// strand leaves the executors of some applications stranded by a drain that has ended.
func (c *shared) strand(appIDs ...string) {
	worker := c.live(appIDs[0])[0].WorkerID
	for _, id := range appIDs {
		c.protect(id, fsm.LossStrandedBlocks)
	}
	c.apply(&fsm.DecommissionWorker{ID: worker, At: c.at}, nil)
	c.apply(&fsm.RecommissionWorker{ID: worker, At: c.at}, nil)
}

func (c *shared) blockedByStranded() (ids []string) {
	for _, a := range scheduler.BlockedByStranded(c.state(), scheduler.Settings{}, scheduler.PreemptInput{At: c.at}) {
		ids = append(ids, a.ID)
	}
	slices.Sort(ids)
	return ids
}

func TestApplicationIsBlockedOnlyByStrandedExecutors(t *testing.T) {
	t.Run("its own", func(t *testing.T) {
		c := newShared(t, 1, 2)
		ana := c.running("ana", 1, 1, executorsOf(1, 5<<10))
		c.strand(ana)
		wantEqual(t, "blocked", c.blockedByStranded(), []string{ana})
		c.apply(&fsm.HoldWork{ID: ana}, nil)
		wantEqual(t, "blocked while it is held", c.blockedByStranded(), nil)
	})
	t.Run("each other's", func(t *testing.T) {
		c := newShared(t, 1, 2)
		ana, bob := c.running("ana", 1, 1, executorsOf(1, 3<<10)), c.running("bob", 1, 1, executorsOf(1, 3<<10))
		c.strand(ana, bob)
		wantEqual(t, "blocked", c.blockedByStranded(), []string{ana, bob})
		c.exitOf(bob, 0)
		wantEqual(t, "blocked after one exit", c.blockedByStranded(), nil)
	})
	t.Run("work that will complete", func(t *testing.T) {
		c := newShared(t, 1, 2)
		ana := c.running("ana", 1, 1, executorsOf(1, 3<<10))
		c.strand(ana)
		c.apply(&fsm.HoldWork{ID: ana}, nil)
		c.running("bob", 1, 1, executorsOf(1, 3<<10))
		c.apply(&fsm.HoldWork{ID: ana, Resume: true}, nil)
		wantEqual(t, "blocked", c.blockedByStranded(), nil)
	})
}
