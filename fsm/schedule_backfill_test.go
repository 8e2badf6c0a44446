package fsm

import (
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

// endRun starts a waiting run of nightly, and ends its driver.
func (h *harness) endRun(run uint64, state DriverState) {
	h.t.Helper()
	id := h.submit(h.attemptOf(run))
	h.placeDriver(id, "w")
	h.do(&DriverStateChanged{ID: id, State: state}, nil)
}

// backfill requests runs of nightly, and ends them in order.
func (h *harness) backfill(due []int64, states ...DriverState) {
	h.t.Helper()
	var first RunRequested
	h.do(&RequestRuns{Key: nightly, Due: due, At: 100, Backfill: true}, &first)
	for i, state := range states {
		h.endRun(first.Number+uint64(i), state)
	}
}

func (h *harness) noticedResults() (states []RunState) {
	for _, run := range h.noticedRuns() {
		states = append(states, run.State)
	}
	return states
}

func TestBackfillRecoversWithItsLastMissingTime(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.backfill([]int64{10, 20, 30, 40}, DriverFinished, DriverFailed, DriverFailed, DriverFinished)
	h.do(&DriverStateChanged{ID: h.startRun(200), State: DriverFinished}, nil)
	h = h.restored()
	equal(t, "missing after later successes", h.schedule().MissingDue, []int64{20, 30})

	h.backfill([]int64{30}, DriverFinished)
	equal(t, "failing with one missing time", h.schedule().Failing, true)
	equal(t, "notices", h.noticedResults(), []RunState{RunFailed, RunFailed})

	h.backfill([]int64{20}, DriverFinished)
	equal(t, "failing without missing times", h.schedule().Failing, false)
	equal(t, "notices", h.noticedResults(), []RunState{RunFailed, RunFailed, RunSucceeded})
}

func TestCompleteBackfillDoesNotHideALaterFailure(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.backfill([]int64{10}, DriverFailed)
	h.miss(200, CauseOutage)
	h.backfill([]int64{10}, DriverFinished)
	equal(t, "failing after the backfill", h.schedule().Failing, true)
	h.do(&DriverStateChanged{ID: h.startRun(300), State: DriverFinished}, nil)
	equal(t, "failing after the next run", h.schedule().Failing, false)
}

func TestCancelledTimesOfABackfillAreMissing(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.backfill([]int64{10, 20, 30}, DriverFinished)
	kill := &KillDriver{ID: h.submit(h.attemptOf(2))}
	byUser := Request{ID: "kill", Origin: &history.Origin{User: "ana"}}
	if err := h.apply(byUser.Encode(kill), kill, nil); err != nil {
		t.Fatal(err)
	}
	equal(t, "missing", h.schedule().MissingDue, []int64{20, 30})
}

func TestOnlyResumingAnUnpausedScheduleDismissesMissingTimes(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.backfill([]int64{10}, DriverFailed)
	for _, paused := range []bool{true, true, false} {
		h.do(&PauseSchedule{Key: nightly, Paused: paused, At: 150}, nil)
	}
	equal(t, "missing after a pause", h.schedule().MissingDue, []int64{10})
	h.do(&PauseSchedule{Key: nightly, At: 160}, nil)
	equal(t, "failing after the dismissal", h.schedule().Failing, false)
	equal(t, "notices", h.noticedResults(), []RunState{RunFailed})
}
