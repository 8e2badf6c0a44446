package health

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLastHeard(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		heard := time.Now()
		time.Sleep(time.Second)
		c.Worker("new")
		c.monitor.SessionStarted("new", "earlier incarnation", goHeartbeat)
		c.lose("w2")
		c.monitor.Heard("w2")
		for id, want := range map[string]time.Time{"w1": heard, "new": c.created, "unknown": c.created} {
			if got := c.monitor.LastHeard(id); !got.Equal(want) {
				t.Errorf("LastHeard(%s) = %s, want %s", id, got, want)
			}
		}
		if got := c.monitor.Silence(); got != time.Second {
			t.Errorf("Silence = %s, want 1s", got)
		}
	})
}

func TestEachSessionHasItsOwnHeartbeatInterval(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.monitor.SessionStarted("w1", "1", 4*time.Second)
		c.monitor.SetHeartbeatInterval("w2", 8*time.Second)
		time.Sleep(4600 * time.Millisecond)
		c.pass()
		c.checkAvoids("after 4.6 s", "w3")
		time.Sleep(100 * time.Millisecond)
		c.pass()
		c.checkAvoids("after 4.7 s", "w1", "w3")
		c.monitor.SessionStarted("w1", "1", goHeartbeat)
		c.checkAvoids("with a new session", "w3")
	})
}

func TestSlowHandlingIsNoSilence(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.monitor.SetHandling("unknown", true)
		c.monitor.SetHandling("w1", true)
		time.Sleep(2 * time.Minute)
		c.pass("w2", "w3")
		c.checkAvoids("during the handling")
		for _, want := range [][]string{nil, {"w1"}} {
			c.monitor.SetHandling("w1", false)
			time.Sleep(time.Second)
			c.pass("w2", "w3")
			c.checkAvoids("after the handling", want...)
		}
	})
}

func TestOnlyTheCurrentAgentAnnouncesARestart(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.startAgent("w1")
		c.monitor.MarkRestarting(c.ctx, "w1", "earlier incarnation", 1)
		c.monitor.MarkRestarting(c.ctx, "w1", "1", 0)
		c.checkAvoids("after outdated announcements")
		early := c.restarting("w1")
		c.monitor.MarkRestarting(c.ctx, "w1", "1", 1)
		c.checkAvoids("after the announcement", "w1")
		c.monitor.CheckID(c.ctx, "w1")
		synctest.Wait()
		c.checkAvoids("after a response, but no message", "w1")
		if early || !c.restarting("w1") {
			t.Errorf("recorded before the announcement: %t; after it: %t", early, c.restarting("w1"))
		}
	})
}
