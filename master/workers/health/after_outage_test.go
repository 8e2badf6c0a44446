package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestWorkerThatMayHoldAnExitIsAwaitedAfterAnOutage(t *testing.T) {
	for _, x := range []struct{ afterOutage, supervised, reported, awaited bool }{
		{afterOutage: true, supervised: true, awaited: true},
		{afterOutage: true, supervised: true, reported: true},
		{afterOutage: true, awaited: true},
		{supervised: true},
	} {
		t.Run(fmt.Sprintf("%+v", x), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newTestCluster(t, "w")
				defer c.stop()
				driver, a := c.runDriver("w", x.supervised), c.run(nil, "w")
				c.monitor.deps.AfterOutage = x.afterOutage
				c.monitor.inherit()
				if w, _ := c.State().Worker("w"); x.reported {
					c.monitor.SessionStarted("w", w.Incarnation, goHeartbeat)
				}
				c.locked(func() { c.sessions["w"], c.answer = false, func() error { return ErrExited } })
				c.begin()
				time.Sleep(59 * time.Second)
				if kept := c.driverState(driver) == fsm.DriverRunning; kept != x.awaited || c.running(a) > 0 {
					t.Errorf("before the timeout: driver %s, %d executors", c.driverState(driver), c.running(a))
				}
				if shown := c.record("w"); x.awaited && !strings.Contains(shown.SuspectReason, "process is gone") {
					t.Errorf("while it is awaited, users see %+v", shown)
				}
				time.Sleep(5 * time.Second)
				if c.state("w") != fsm.WorkerDead {
					t.Errorf("after the timeout, the worker is %s", c.state("w"))
				}
			})
		})
	}
}

// The host reboots during a partition, and the network returns before the worker does.
func TestUnreachableWorkerThatRefusesIsAwaited(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newBusyCluster(t, "w")
		defer c.stop()
		driver := c.runDriver("w", true)
		c.freeze("w")
		time.Sleep(30 * time.Second)
		c.locked(func() { c.sessions["w"], c.refusing = false, true })
		time.Sleep(25 * time.Second)
		if state := c.driverState(driver); state != fsm.DriverRunning {
			t.Errorf("before the timeout, the driver is %s", state)
		}
		time.Sleep(10 * time.Second)
		if loss := c.onlyLoss(); !strings.Contains(loss.reason, "its process is gone") {
			t.Errorf("after the timeout: %+v", loss)
		}
	})
}
