package health

import (
	"testing"
	"time"
)

func (c *testCluster) lockedOutWithin(d time.Duration) bool {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if lockedOut, _ := c.monitor.LockedOut(); lockedOut {
			return true
		}
	}
	return false
}

func TestLockout(t *testing.T) {
	disconnect := func(c *testCluster) { c.locked(func() { c.sessions["w1"] = false }) }
	for name, tc := range map[string]struct {
		fault func(c *testCluster)
		want  bool
	}{
		"dropped":     {fault: func(*testCluster) {}, want: true},
		"rejected":    {fault: disconnect, want: true},
		"slow commit": {fault: func(c *testCluster) { c.monitor.AddBusySessions(1) }},
		"hung worker": {fault: func(c *testCluster) { c.freeze("w1") }},
		"another worker connects": {fault: func(c *testCluster) {
			c.Worker("w2")
			c.locked(func() { c.sessions["w2"] = true })
			c.heartbeat("w2")
		}},
		"slow agent restart": {fault: func(c *testCluster) {
			disconnect(c)
			c.locked(func() { c.answer = func() error { return ErrRestarting } })
			time.Sleep(time.Second)
			c.locked(func() { c.answer = func() error { return nil } })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newTestCluster(t, "w1")
				defer c.stop()
				stop := c.heartbeatEvery(goHeartbeat, "w1")
				time.Sleep(10 * time.Second)
				stop()
				tc.fault(c)
				if c.lockedOutWithin(3*time.Second) != tc.want || c.lockedOutWithin(30*time.Second) != tc.want {
					t.Errorf("want lockout: %t", tc.want)
				}
				c.locked(func() { c.sessions["w1"] = true })
				c.monitor.SessionStarted("w1", "1", goHeartbeat)
				time.Sleep(2 * checkInterval)
				if c.lockedOutWithin(time.Second) {
					t.Error("lockout after a message")
				}
			})
		})
	}
}

func TestLockoutOfMostWorkers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2", "local")
		defer c.stop()
		defer c.heartbeatEvery(goHeartbeat, "local")()
		stop1, stop2 := c.heartbeatEvery(goHeartbeat, "w1"), c.heartbeatEvery(goHeartbeat, "w2")
		time.Sleep(10 * time.Second)
		stop1()
		stop2()
		if !c.lockedOutWithin(5 * time.Second) {
			t.Error("no lockout")
		}
		defer c.heartbeatEvery(goHeartbeat, "w1")()
		if time.Sleep(time.Second); c.lockedOutWithin(30 * time.Second) {
			t.Error("lockout of a minority")
		}
	})
}

func TestLockoutAfterAnElection(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1")
		defer c.stop()
		c.sessions["w1"] = false
		c.begin()
		if c.lockedOutWithin(searchTime) || !c.lockedOutWithin(2*time.Second) {
			t.Error("want a lockout only after the grace period")
		}
	})
}

func TestStockWorkerProvesNoLockout(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t)
		defer c.stop()
		c.addSparkWorker()
		c.sessions["w1"] = false
		c.begin()
		if c.lockedOutWithin(30 * time.Second) {
			t.Error("a stock Spark Worker without a session has caused a lockout")
		}
	})
}
