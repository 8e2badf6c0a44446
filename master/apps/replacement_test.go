package apps

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestDrainOfTheLastExecutorWaitsForItsReplacement(t *testing.T) {
	for name, replaced := range map[string]bool{"replaced": true, "no capacity": false} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				x := newDrivers(t)
				defer x.endTerm()
				d := x.arrives()
				a := x.App(1)
				x.carry()
				x.Place(a, "w1")
				x.Report(a, 0, fsm.ExecutorRunning)
				x.carry()
				d.heard()
				time.Sleep(time.Hour)
				x.Do(&fsm.DecommissionWorker{ID: "w1", At: now()}, nil)
				x.carry()
				driverHeard(t, d)
				if replaced {
					x.Place(a, "w2")
					x.Report(a, 1, fsm.ExecutorRunning)
					x.carry()
					time.Sleep(executorStartup - replacementCheck)
					synctest.Wait()
					driverHeard(t, d, "added 1 on host-w2:7000", "updated 1 RUNNING")
				}
				time.Sleep(replacementCheck)
				synctest.Wait()
				driverHeard(t, d, "updated 0 DECOMMISSIONED")
			})
		})
	}
}
