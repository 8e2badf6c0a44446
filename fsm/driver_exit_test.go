package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

func ownExit(run string, s DriverState) *DriverStateChanged {
	return &DriverStateChanged{ID: run, State: s, WorkerID: "w", Unsignaled: true, At: 900}
}

// interruptions are what the masters can do about a driver on worker w before they have its exit.
var interruptions = map[string]func(h *harness, id string){
	"kill": func(h *harness, id string) { h.do(&KillDriver{ID: id}, nil) },
	"eviction": func(h *harness, _ string) {
		h.do(&DecommissionWorkers{IDs: []string{"w"}}, nil)
		h.do(&EvictWorkers{IDs: []string{"w"}}, nil)
	},
	"dead worker":   func(h *harness, _ string) { h.do(&WorkerLost{ID: "w"}, nil) },
	"silent worker": func(h *harness, _ string) { h.do(&WorkerLost{ID: "w", MayStillRun: true}, nil) },
	"new incarnation": func(h *harness, _ string) {
		h.worker("w", func(w *Worker) { w.Incarnation = "next" })
	},
	"kill and dead worker": func(h *harness, id string) {
		h.do(&KillDriver{ID: id}, nil)
		h.do(&WorkerLost{ID: "w"}, nil)
	},
}

func TestUnsignaledExitDecides(t *testing.T) {
	t.Parallel()
	for name, interrupt := range interruptions {
		for _, supervise := range []bool{false, true} {
			h := withSchedule(t, 0)
			id := h.driver(func(d *Driver) { d.Supervise = supervise })
			h.placeDriver(id, "w")
			h.app(1, func(a *App) { a.DriverID = id })
			interrupt(h, id)
			other := ownExit(id, DriverFinished)
			other.WorkerID = "other"
			h.refused(CodeUnknownDriver, other)
			h.do(ownExit(id, DriverFinished), nil)
			h.refused(CodeUnknownDriver, ownExit(id, DriverFailed))
			d, ok := h.restored().m.State().CompletedDriver(id)
			if !ok || d.State != DriverFinished || d.WorkerID != "w" || d.Exception != "" || len(d.EndedRuns) > 0 {
				t.Errorf("%s, supervised %v: the driver is %+v", name, supervise, d)
			}
			if a := h.lastApp().App; a.State != AppFinished {
				t.Errorf("%s, supervised %v: the application is %s", name, supervise, a.State)
			}
		}
	}
}

func TestUnsignaledExitCompletesAScheduledRun(t *testing.T) {
	t.Parallel()
	for name, interrupt := range interruptions {
		for retries := range 2 {
			for _, expired := range []bool{false, true} {
				h := withSchedule(t, retries)
				id := h.startRun(100)
				if expired {
					h.do(&ExpireRun{KillDriver{ID: id}}, nil)
				}
				interrupt(h, id)
				h.do(&ClearCompleted{}, nil) // the schedule retains its driver
				h.do(ownExit(id, DriverFinished), nil)
				sc := h.schedule()
				if run := sc.Runs[0]; run.State != RunSucceeded || run.Cause != 0 || sc.Failing ||
					sc.Drivers[0].State != DriverFinished {
					t.Errorf("%s, %d retries, expired %v: the schedule is %+v", name, retries, expired, sc)
				}
			}
		}
	}
}

func TestLateExitCancelsARetryUntilItIsPlaced(t *testing.T) {
	t.Parallel()
	for placed, want := range map[bool]RunState{false: RunSucceeded, true: RunActive} {
		h := withSchedule(t, 1)
		id := h.startRun(100)
		h.do(&WorkerLost{ID: "w"}, nil)
		again := h.runFor(100)
		again.Step.Due, again.Step.Run = 0, 1
		var retry DriverSubmittedResult
		h.do(again, &retry)
		attempts := []string{id}
		if placed {
			h.worker("v", func(w *Worker) { w.Kind = WorkerFiresteel })
			h.placeDriver(retry.DriverID, "v")
			attempts = append(attempts, retry.DriverID)
		}
		h.do(ownExit(id, DriverFinished), nil)
		_, live := h.m.State().Driver(retry.DriverID)
		if run := h.schedule().Runs[0]; run.State != want || live != placed || !slices.Equal(run.Attempts, attempts) {
			t.Errorf("placed %v: the run is %+v, and the retry is live: %v", placed, run, live)
		}
	}
}

func TestLateExitOfAReplacedRunIsRefused(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	id := h.driver(supervised)
	h.placeDriver(id, "w")
	h.do(&WorkerLost{ID: "w"}, nil)
	h.worker("w")
	h.placeDriver(id, "w")
	h.refused(CodeUnknownDriver, ownExit(id, DriverFinished))
}

func TestOwnFailureIsTheCauseOfAnAttempt(t *testing.T) {
	t.Parallel()
	for _, lost := range []bool{false, true} {
		h := withSchedule(t, 1)
		id := h.startRun(100)
		h.do(&ExpireRun{KillDriver{ID: id}}, nil)
		if lost {
			h.do(&WorkerLost{ID: "w"}, nil)
		}
		exit := ownExit(id, DriverFailed)
		exit.Exception = "exit code 3"
		h.do(exit, nil)
		run := h.schedule().Runs[0]
		if run.State != RunWaiting || run.Cause != CauseDriver || run.Detail != "exit code 3" {
			t.Errorf("lost %v: the run is %+v", lost, run)
		}
	}
}

func TestLostRunExtendsItsJournalUntilItIsReplaced(t *testing.T) {
	t.Parallel()
	for _, held := range []bool{false, true} {
		h := withSchedule(t, 0)
		id := h.driver(supervised, func(d *Driver) { d.Cores, d.Job = 0, &DetachedJob{Folder: "f"} })
		h.placeDriver(id, "w")
		h.do(&CommitJournal{id, JournalPart{Writer: 1}}, nil)
		h.do(&WorkerLost{ID: "w", MayStillRun: held}, nil)
		h.refused(CodeUnknownDriver, &CommitJournal{id, JournalPart{Writer: 2}})
		h.do(&CommitJournal{id, JournalPart{1, 2, 1}}, nil)
		h.worker("w", func(w *Worker) { w.Incarnation = "next" })
		h.placeDriver(id, "w")
		h.refused(CodeUnknownDriver, &CommitJournal{id, JournalPart{1, 3, 1}})
		if got := h.getDriver(id).Job.Journal; !slices.Equal(got, []JournalPart{{1, 2, 1}}) {
			t.Errorf("held %v: the journal is %v", held, got)
		}
	}
}

func TestLateReportKeepsTheTimeOfTheExit(t *testing.T) {
	t.Parallel()
	const reportedAfter = 400_000
	for exitedAfter, want := range map[int64]int64{100_000: 100_000, -1: reportedAfter, 500_000: reportedAfter} {
		h := withSchedule(t, 0)
		d := h.getDriver(h.startRun(100))
		h.do(&DriverStateChanged{ID: d.ID, WorkerID: "w", State: DriverFinished, Unsignaled: true, Retained: 1,
			Exited: d.Started + exitedAfter, At: d.Started + reportedAfter}, nil)
		driver, run := h.lastDriver().Ended-d.Started, h.schedule().Runs[0].Ended-d.Started
		if driver != want || run != want {
			t.Errorf("exit after %d ms: the driver lasted %d ms and the run %d, want %d",
				exitedAfter, driver, run, want)
		}
	}
}

// A program that handles the signal may exit with 0, although it has not done its work.
func TestExitAfterASignalDoesNotDecide(t *testing.T) {
	t.Parallel()
	for name, exit := range map[string]DriverStateChanged{
		"success after the signal": {State: DriverFinished, WorkerID: "w"},
		"failure after the signal": {State: DriverFailed, WorkerID: "w"},
		"unknown worker":           {State: DriverFinished, Unsignaled: true},
		"no exit of its own":       {State: DriverKilled, WorkerID: "w", Unsignaled: true},
	} {
		h := withSchedule(t, 0)
		exit.ID = h.startRun(100)
		h.do(&ExpireRun{KillDriver{ID: exit.ID}}, nil)
		h.do(&exit, nil)
		run := h.schedule().Runs[0]
		equal(t, name+": state of the run", run.State, RunFailed)
		equal(t, name+": cause", run.Cause, CauseTimeLimit)
	}
}

func TestLateReportsThatDoNotDecideAreRefused(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	lost, server, pending := h.driver(), h.driver(serving(anaKey)), h.driver()
	h.placeDriver(lost, "w")
	h.placeDriver(server, "w")
	h.do(&WorkerLost{ID: "w"}, nil)
	h.refused(CodeUnknownDriver, &DriverStateChanged{ID: lost, State: DriverFinished, WorkerID: "w"})
	h.refused(CodeUnknownDriver, &DriverStateChanged{ID: pending, State: DriverFinished, Unsignaled: true})
	h.refused(CodeUnknownDriver, ownExit(pending, DriverFinished))
	h.refused(CodeUnknownDriver, ownExit(server, DriverFinished))
	h.refused(CodeUnknownDriver, ownExit("unknown", DriverFinished))
}

func TestOwnFailureDuringAnEvictionRelaunchesOnlyASupervisedDriver(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ supervised, evicted, want bool }{
		{supervised: true, evicted: true, want: true}, {supervised: true}, {evicted: true},
	} {
		h := withSchedule(t, 0)
		id := h.driver(func(d *Driver) { d.Supervise = tc.supervised })
		h.placeDriver(id, "w")
		if tc.evicted {
			interruptions["eviction"](h, id)
		}
		h.do(with(ownExit(id, DriverFailed), func(c *DriverStateChanged) { c.Exited = 800 }), nil)
		equal(t, fmt.Sprintf("%+v: live", tc), h.state().Live(id), tc.want)
		if !tc.want {
			equal(t, fmt.Sprintf("%+v: end", tc), h.lastDriver().Ended, 800)
		}
	}
}

func TestLateFailureKeepsAKillAsTheCause(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 1)
	id := h.startRun(100)
	equal(t, "kill", h.by(testOrigin(), &KillDriver{ID: id}), nil)
	h.do(&WorkerLost{ID: "w"}, nil)
	h.notes(ownExit(id, DriverFailed), history.DriverEnded)
	equal(t, "driver state", h.lastDriver().State, DriverFailed)
	equal(t, "cause", h.schedule().Runs[0].Cause, CauseKilled)
}

func TestLateExitOutlivesItsSchedule(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	id := h.startRun(100)
	h.do(&RemoveSchedule{nightly}, nil)
	h.do(&WorkerLost{ID: "w"}, nil)
	h.do(putSchedule("ana", "nightly", ScheduleSpec{}), nil)
	h.do(ownExit(id, DriverFinished), nil)
	equal(t, "driver state", h.lastDriver().State, DriverFinished)
	equal(t, "last success of the new schedule", h.schedule().LastSuccess, 0)
}

func TestSuccessfulDriverLeavesAKilledApplicationKilled(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	id := h.startRun(100)
	a := h.app(1, func(a *App) { a.DriverID = id })
	h.do(&FinishApplication{AppID: a.ID, State: AppKilled}, nil)
	h.do(ownExit(id, DriverFinished), nil)
	equal(t, "application state", h.lastApp().App.State, AppKilled)
}
