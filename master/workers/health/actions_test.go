package health

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

var errNoQuorum = errors.New("no quorum")

func TestRevokedWorkerMayStillRun(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		for range 2 {
			c.monitor.MarkRevoked(c.ctx, c.worker("w1"))
		}
		if l := c.onlyLoss(); l.reason != "certificate revoked" || !l.mayStillRun || c.record("w1").Flaps != 0 {
			t.Errorf("loss %+v, record %+v; want a revocation with a lease and without a penalty", l, c.record("w1"))
		}
	})
}

func TestStopByAPoolIsNoFailure(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		_, d := given(suspect, second, refused, leaving, idle).decide()
		c.monitor.withWorker("w1", func(_ *fsm.State, w *tracked) { c.monitor.startAction(c.ctx, w, d) })
		synctest.Wait()
		if l := c.onlyLoss(); l.reason != "its pool has stopped it" || l.mayStillRun || c.record("w1").Flaps != 0 {
			t.Errorf("loss %+v, record %+v; want a stop without a lease or a penalty", l, c.record("w1"))
		}
	})
}

func TestQueuedLossIsDecidedAgain(t *testing.T) {
	for name, x := range map[string]struct {
		meanwhile func(c *testCluster)
		want      int
	}{
		"still silent": {meanwhile: func(*testCluster) {}, want: 1},
		"heartbeat":    {meanwhile: func(c *testCluster) { c.monitor.Heard("w1") }},
		"deregistered": {meanwhile: func(c *testCluster) { c.lose("w1") }},
		"registered again": {meanwhile: func(c *testCluster) {
			c.lose("w1")
			c.Worker("w1")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			stepwise(t, func(t *testing.T, c *testCluster) {
				c.setReplaceAfter(0)
				c.makeUnreachable()
				for range maxConcurrentLosses {
					c.monitor.lossSlots <- struct{}{}
				}
				time.Sleep(time.Minute)
				c.monitor.CheckID(c.ctx, "w1")
				synctest.Wait()
				x.meanwhile(c)
				<-c.monitor.lossSlots
				synctest.Wait()
				if got := c.allLosses(); len(got) != x.want {
					t.Errorf("losses %v, want %d", got, x.want)
				}
			})
		})
	}
}

func TestSuspicionCountsOnlyIfTheLeaderIsHealthy(t *testing.T) {
	for name, x := range map[string]struct {
		gossipScore, flaps int
		stalled            bool
	}{"healthy": {flaps: 1}, "unhealthy gossip": {gossipScore: 1}, "stalled": {stalled: true}} {
		t.Run(name, func(t *testing.T) {
			stepwise(t, func(t *testing.T, c *testCluster) {
				c.monitor.deps.GossipScore = func() int { return x.gossipScore }
				c.monitor.clock.wasLate = x.stalled
				c.makeUnreachable()
				c.pass("w1")
				if r := c.record("w1"); r.Flaps != x.flaps || r.SuspectedSince != 0 {
					t.Errorf("record = %+v, want no suspicion and %d flaps", r, x.flaps)
				}
			})
		})
	}
}

func TestFailedCommitsAreLogged(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		const givenUp = "executor on an unreachable worker given up"
		m, logged := c.monitor, c.watchLog()
		commitAll := func(ctx context.Context, err error) {
			c.commitErr = err
			m.deps.SaveSuspect = func(context.Context, *fsm.SuspectWorker) error { return err }
			m.deps.SaveRestarting = func(context.Context, *fsm.SetRestarting) error { return err }
			m.deps.LoseExecutor = func(context.Context, *fsm.Executor, string) error { return err }
			m.saveSuspect(ctx, &fsm.SuspectWorker{})
			m.saveRestarting(ctx, c.worker("w1"), true)
			m.loseExecutors(ctx, []*fsm.Executor{{ID: 0}, {ID: 1}}, "")
			m.saveLoss(ctx, c.worker("w1"), Failure{}, nil)
		}
		commitAll(c.ctx, errNoQuorum)
		logged("worker suspicion not committed", "worker restart not committed", givenUp,
			"executor loss not committed, retrying", "worker loss not committed, retrying")
		commitAll(c.ctx, &fsm.Refusal{Code: fsm.CodeUnknownWorker})
		logged(givenUp, givenUp)
		endedTerm, cancel := context.WithCancel(c.ctx)
		cancel()
		commitAll(endedTerm, errNoQuorum)
		logged(givenUp, givenUp)
		commitAll(c.ctx, nil)
		logged(givenUp, givenUp)
		m.deps.LoseExecutor = nil
		m.loseExecutors(c.ctx, []*fsm.Executor{{}}, "")
		logged()
	})
}

func TestTransitionsAreReported(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		logged := c.watchLog()
		c.setReplaceAfter(0)
		c.makeUnreachable()
		logged("worker suspected", "suspected worker does not answer")
		first := c.worker("w1")
		c.answer = func() error { return nil }
		for range 2 {
			time.Sleep(time.Second)
			c.pass("w2", "w3")
		}
		logged("worker responds to probes but is not connected")
		continued := c.record("w1").SuspectedSince == first.Health().SuspectedSince
		if Responds(first) || !Responds(c.worker("w1")) || !continued {
			t.Errorf("records %+v and %+v, want one suspicion whose reason changes", first.Health(), c.record("w1"))
		}
		c.pass("w1")
		logged("suspected worker answers again")
		c.monitor.MarkRestarting(c.ctx, "w1", "1", 0)
		c.pass("w1")
		logged("worker restarting, its executors and drivers keep running")
		c.makeUnreachable()
		c.answer = func() error { return ErrExited }
		time.Sleep(time.Second)
		c.pass("w2", "w3")
		logged("worker suspected", "suspected worker does not answer", "worker lost")
	})
}
