package metrics

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// An application unregisters before its driver exits, and the driver's last one gets that outcome.
func TestApplicationsAreCountedByTheirAmendedState(t *testing.T) {
	t.Parallel()
	for end, want := range map[fsm.DriverState][3]int{
		fsm.DriverFinished: {2, 0, 0}, fsm.DriverFailed: {1, 1, 0}, fsm.DriverKilled: {1, 0, 1},
	} {
		c := newCluster(t)
		c.do(&fsm.SetCluster{ID: "c", Format: fsm.NewestFormat()}, worker(0, nil), &fsm.SubmitDriver{
			Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: "b"}, ID: fsm.IDPattern{Prefix: "driver-"}})
		var driver string
		for d := range c.machine.State().Drivers() {
			driver = d.ID
		}
		c.do(&fsm.ApplyPlan{At: 10, Drivers: []fsm.DriverPlacement{{DriverID: driver, WorkerID: "worker-0000"}}})
		for n := range 2 {
			register := app(n, 2)
			register.App.DriverID = driver
			c.do(register)
			for a := range c.machine.State().Apps() {
				c.do(&fsm.FinishApplication{AppID: a.ID, State: fsm.AppFinished, At: 2000, Retained: 10})
			}
		}
		c.do(&fsm.DriverStateChanged{ID: driver, State: end, At: 3000, Retained: 10})
		wantLines(t, scrape(t, c.Handler(http.NotFoundHandler())), fmt.Sprintf(`
firesteel_apps_ended_total{state="finished"} %d
firesteel_apps_ended_total{state="failed"} %d
firesteel_apps_ended_total{state="killed"} %d`, want[0], want[1], want[2]))
	}
}
