package health

import (
	"testing"
	"time"
)

func TestDisconnectedWorker(t *testing.T) {
	disconnect := func(c *testCluster) { c.locked(func() { c.sessions["w1"] = false }) }
	for name, tc := range map[string]struct {
		fault func(c *testCluster)
		want  bool
	}{
		"silent session": {fault: func(*testCluster) {}, want: true},
		"no session":     {fault: disconnect, want: true},
		"slow commit":    {fault: func(c *testCluster) { c.monitor.SetHandling("w1", true) }},
		"overload":       {fault: func(c *testCluster) { c.locked(func() { c.latency = 450 * time.Millisecond }) }},
		"slow agent restart": {fault: func(c *testCluster) {
			disconnect(c)
			c.locked(func() { c.answer = func() error { return ErrRestarting } })
			time.Sleep(time.Second)
			c.locked(func() { c.answer = func() error { return nil } })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newTestCluster(t, "w1", "w2")
				defer c.stop()
				c.heartbeat("w2")
				stop := c.heartbeatEvery(goHeartbeat, "w1")
				time.Sleep(10 * time.Second)
				stop()
				tc.fault(c)
				time.Sleep(5 * time.Second)
				if r := c.record("w1"); (r.SuspectReason == disconnectedReason) != tc.want ||
					c.monitor.Disconnected("w1") {
					t.Errorf("after 5 s: %+v", r)
				}
				time.Sleep(6 * time.Second)
				if c.monitor.Disconnected("w1") != tc.want || c.monitor.Avoided("w2") {
					t.Errorf("after 11 s: want disconnected: %t", tc.want)
				}
				c.locked(func() { c.sessions["w1"] = true })
				c.heartbeat("w1")
				time.Sleep(2 * time.Second)
				if r := c.record("w1"); c.monitor.Avoided("w1") || r.SuspectedSince != 0 || r.Flaps != 0 ||
					len(c.allLosses()) > 0 {
					t.Errorf("after the fault: %+v, losses %v", r, c.allLosses())
				}
			})
		})
	}
}
