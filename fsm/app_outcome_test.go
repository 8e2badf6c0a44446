package fsm

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

// An application unregisters in Spark's shutdown hook, before its worker reports how the driver exited.
func TestLastApplicationFollowsItsDriver(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		format int
		end    DriverState
		want   AppState
	}{
		{4, DriverFailed, AppFailed}, {4, DriverError, AppFailed}, {4, DriverKilled, AppKilled},
		{4, DriverFinished, AppFinished}, {3, DriverFailed, AppFinished},
	} {
		h := firstFormat(t)
		h.do(&RaiseFormat{To: c.format}, nil)
		h.worker("w1")
		id := h.driver()
		h.do(&ApplyPlan{At: 10, Drivers: []DriverPlacement{{DriverID: id, WorkerID: "w1"}}}, nil)
		for port, driver := range []string{id, id, ""} {
			a := h.app(port+1, func(a *App) { a.DriverID = driver })
			h.do(&FinishApplication{AppID: a.ID, State: AppFinished, At: 20}, nil)
		}
		h.do(&DriverStateChanged{ID: id, State: c.end, At: 30}, nil)
		var got []AppState
		for done := range h.restored().m.State().CompletedApps() {
			got = append(got, done.App.State)
		}
		if want := []AppState{AppFinished, c.want, AppFinished}; !slices.Equal(got, want) {
			t.Errorf("format %d, driver %s: applications %v, want %v", c.format, c.end, got, want)
		}
	}
}

// A lost run fails its own application, and not that of an earlier run.
func TestLostRunAmendsOnlyItsOwnApplication(t *testing.T) {
	t.Parallel()
	for started, want := range map[int64]AppState{10: AppFailed, 25: AppFinished} {
		h := newHarness(t)
		h.worker("w1")
		id := h.driver(supervised)
		h.do(&ApplyPlan{At: started, Drivers: []DriverPlacement{{DriverID: id, WorkerID: "w1"}}}, nil)
		a := h.app(1, func(a *App) { a.DriverID = id })
		h.do(&FinishApplication{AppID: a.ID, State: AppFinished, At: 20}, nil)
		h.do(&DriverLost{ID: id, Reason: "lost", At: 30}, nil)
		if got := h.lastApp().App.State; got != want {
			t.Errorf("run started at %d: %s, want %s", started, got, want)
		}
	}
}

func TestApplicationEndsOnce(t *testing.T) {
	t.Parallel()
	for end, want := range map[DriverState][]string{
		DriverKilled: {"KILLED"}, DriverFailed: {"FINISHED", "corrected to FAILED"},
	} {
		h := newHarness(t)
		h.worker("w1")
		id := h.driver()
		h.do(&ApplyPlan{At: 10, Drivers: []DriverPlacement{{DriverID: id, WorkerID: "w1"}}}, nil)
		a := h.app(1, func(a *App) { a.DriverID = id })
		if end == DriverKilled {
			h.do(&KillDriver{ID: id, At: 15}, nil)
		}
		h.do(&FinishApplication{AppID: a.ID, State: AppFinished, At: 20}, nil)
		h.do(&DriverStateChanged{ID: id, State: end, At: 30}, nil)
		var got []string
		for _, e := range h.m.State().History().Events(history.EventFilter{Kinds: []history.Kind{history.AppEnded}}) {
			if e.Corrected {
				e.State = "corrected to " + e.State
			}
			got = append(got, e.State)
		}
		if !slices.Equal(got, want) {
			t.Errorf("driver %s: events %q, want %q", end, got, want)
		}
	}
}
