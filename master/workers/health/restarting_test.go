package health

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// crashAgent ends the session of a worker, whose supervisor answers from now on.
func (c *testCluster) crashAgent(id string) {
	c.locked(func() { c.sessions[id], c.answer = false, func() error { return ErrRestarting } })
	c.monitor.CheckID(c.ctx, id)
}

func (c *testCluster) startAgent(id string) {
	w, _ := c.State().Worker(id)
	next := *w
	next.Agent = fsm.WorkerAgent{Generation: w.Agent.Generation + 1, Start: fsm.AgentCrashed}
	c.Do(&fsm.RegisterWorker{Worker: next}, nil)
	c.locked(func() { c.sessions[id], c.answer = true, func() error { return nil } })
	c.monitor.SessionStarted(id, w.Incarnation, goHeartbeat)
}

func (c *testCluster) restarting(id string) bool {
	w, _ := c.State().Worker(id)
	return w.Restarting()
}

func newRunningCluster(t *testing.T) *testCluster {
	c := newTestCluster(t, "w")
	c.heartbeat("w")
	time.Sleep(2 * silenceGrace)
	return c
}

func TestRestartsCountAsNoFailure(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newRunningCluster(t)
		defer c.stop()
		for i := range 10 {
			c.crashAgent("w")
			time.Sleep(time.Duration(1+5*i) * time.Second)
			if !c.restarting("w") || !c.monitor.Avoided("w") {
				t.Fatalf("restart %d: in the state %t, avoided %t", i, c.restarting("w"), c.monitor.Avoided("w"))
			}
			c.startAgent("w")
			if c.restarting("w") || c.monitor.Avoided("w") {
				t.Fatalf("restart %d does not end with the session", i)
			}
			time.Sleep(time.Millisecond)
		}
		if losses := c.allLosses(); len(losses) > 0 || c.record("w") != (fsm.WorkerHealth{}) {
			t.Errorf("losses %v, record %+v", losses, c.record("w"))
		}
	})
}

func TestRestartIsBoundedAcrossLeaders(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newRunningCluster(t)
		defer func() { c.stop() }()
		began := time.Since(c.created)
		c.crashAgent("w")
		for range 2 {
			time.Sleep(20 * time.Second)
			c.stop()
			c.newTerm()
			if !c.monitor.Avoided("w") {
				t.Error("a new leader would place work on it")
			}
			c.begin()
		}
		time.Sleep(time.Minute)
		l := c.onlyLoss()
		if after := l.after - began; after < time.Minute || after > time.Minute+time.Second ||
			!strings.Contains(l.reason, "did not restart") {
			t.Errorf("lost after %s: %s", after, l.reason)
		}
	})
}

func TestHostFailsDuringARestart(t *testing.T) {
	for name, x := range map[string]struct {
		fail  func(*testCluster)
		limit time.Duration
	}{
		"hung": {func(c *testCluster) { c.freeze("w") }, time.Minute + checkCycle},
		"gone": {func(c *testCluster) { c.locked(func() { c.answer = func() error { return ErrExited } }) },
			600 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newRunningCluster(t)
				defer c.stop()
				w, _ := c.State().Worker("w")
				c.monitor.MarkRestarting(c.ctx, "w", w.Incarnation, 0)
				c.crashAgent("w")
				time.Sleep(3 * time.Second)
				x.fail(c)
				time.Sleep(x.limit)
				c.onlyLoss()
			})
		})
	}
}

// A greeting may arrive just after the new agent has opened its session.
func TestStrayGreetingIsCorrected(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newRunningCluster(t)
		defer c.stop()
		c.crashAgent("w")
		time.Sleep(time.Second)
		c.locked(func() { c.sessions["w"], c.answer = true, func() error { return nil } })
		time.Sleep(time.Second)
		if c.restarting("w") || c.monitor.Avoided("w") {
			t.Error("it is still restarting")
		}
	})
}
