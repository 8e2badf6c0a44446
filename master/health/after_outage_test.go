package health

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestWorkerThatMayHoldAnExitIsAwaitedAfterAnOutage(t *testing.T) {
	for _, x := range []struct{ afterOutage, supervised, reported, awaited bool }{
		{afterOutage: true, supervised: true, awaited: true},
		{afterOutage: true, supervised: true, reported: true},
		{afterOutage: true},
		{supervised: true},
	} {
		t.Run(fmt.Sprintf("%+v", x), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newTestCluster(t, "w")
				defer c.stop()
				driver := c.runDriver("w", x.supervised)
				c.monitor.deps.AfterOutage = x.afterOutage
				if w, _ := c.State().Worker("w"); x.reported {
					c.monitor.SessionStarted("w", w.Incarnation, goHeartbeat)
				}
				c.locked(func() { c.sessions["w"], c.answer = false, func() error { return syscall.ECONNREFUSED } })
				c.begin()
				time.Sleep(59 * time.Second)
				if kept := c.driverState(driver) == fsm.DriverRunning; kept != x.awaited {
					t.Errorf("before the timeout: driver %s, losses %v", c.driverState(driver), c.allLosses())
				}
				time.Sleep(5 * time.Second)
				if c.state("w") != fsm.WorkerDead {
					t.Errorf("after the timeout, the worker is %s", c.state("w"))
				}
			})
		})
	}
}
