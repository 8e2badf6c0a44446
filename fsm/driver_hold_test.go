package fsm

import (
	"slices"
	"testing"
)

// startRunBefore starts a run of nightly at the time 100, on the worker w.
func (h *harness) startRunBefore(nextDue int64) string {
	var done DriverSubmittedResult
	c := h.runFor(100)
	c.Step.NextDue = nextDue
	h.do(c, &done)
	h.placeDriver(done.DriverID, "w")
	return done.DriverID
}

func TestLeaseExtension(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		spec                ScheduleSpec
		supervised, waiting bool
		want                LeaseExtension
	}{
		"next run":   {want: LeaseExtension{Until: hourMS, MaxMS: maxLeaseExtensionMS}},
		"time limit": {spec: ScheduleSpec{TimeLimitMS: 900}, want: LeaseExtension{Until: 1000, MaxMS: 24 * hourMS}},
		"retry": {spec: ScheduleSpec{Retries: 1, RetryDelayMS: 7},
			want: LeaseExtension{Until: hourMS, MaxMS: 7}},
		"overlap":      {spec: ScheduleSpec{AllowOverlap: true}},
		"supervised":   {supervised: true},
		"waiting runs": {waiting: true},
	} {
		h := withSchedule(t, 0)
		h.do(&PutSchedules{Owner: "ana", Replace: true,
			Schedules: []NewSchedule{{Name: "nightly", Spec: &x.spec}}}, nil)
		if x.waiting {
			h.do(&RequestRun{Key: nightly, Due: 1, At: 1}, nil)
		}
		c := h.runFor(100)
		c.Step.NextDue, c.Driver.Supervise = hourMS, x.supervised
		h.do(c, nil)
		if got := h.restored().getDriver("driver-0000").LeaseExtension(); got != x.want {
			t.Errorf("%s: extension = %+v, want %+v", name, got, x.want)
		}
	}
}

func TestLongHoldIsNotifiedAndKeepsItsWorkerListed(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.startRunBefore(hourMS)
	h.do(&WorkerLost{ID: "w", MayStillRun: true, Reason: "silent", At: 200}, nil)
	n, ok := h.m.State().nextNotice("chat")
	if !ok || n.Run.State != RunActive || n.Run.Detail != "worker lost: silent" {
		t.Errorf("notice = %+v, want one about the active run", n)
	}
	h.do(&PruneWorkers{Before: hourMS}, nil)
	if _, listed := h.m.State().Worker("w"); !listed {
		t.Error("the worker was pruned while its driver is held")
	}
}

func TestConfirmDown(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(h *harness){
		"suspect": func(h *harness) { h.do(&SuspectWorker{ID: "w", Since: 1, Reason: "silent"}, nil) },
		"DEAD":    func(h *harness) { h.do(&WorkerLost{ID: "w", MayStillRun: true}, nil) },
		"restarted elsewhere": func(h *harness) {
			next := *h.getWorker("w")
			next.Incarnation, next.Host = "next", "elsewhere"
			h.do(&RegisterWorker{Worker: next, PreviousMayRun: true}, nil)
		},
	} {
		h := withSchedule(t, 0)
		h.startRunBefore(hourMS)
		h.refusedFor(refusalWorkerConnected, &ConfirmDown{ID: "w"})
		fail(h)
		h.do(&ConfirmDown{ID: "w", Reason: "confirmed", Retained: 1}, nil)
		if run := h.schedule().Runs[0]; run.State != RunFailed {
			t.Errorf("%s: the run is %+v, want a failed one", name, run)
		}
	}
}

func TestRunThatNeverStartedCostsNoAttempt(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	id := h.startRun(100)
	h.do(&DriverLost{ID: id, WorkerID: "w", NeverStarted: true}, nil)
	if run := h.schedule().Runs[0]; !h.getDriver(id).Waiting() || run.State != RunActive || len(run.Attempts) != 1 {
		t.Errorf("the driver is %s, and the run %+v; want a pending first attempt", h.getDriver(id).State, run)
	}
}

func TestEndOfAHoldIsShownForThatHoldOnly(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	id, run := heldDriver(h)
	h.ignored(&NoteFenceEnd{Run: run, Fence: 2, Until: 70})
	h.ignored(&NoteFenceEnd{Run: id, Fence: 1, Until: 70})
	earlier := h.getDriver(id)
	h.do(&NoteFenceEnd{Run: run, Fence: 1, Until: 70}, nil)
	equal(t, "end of the hold", h.getDriver(id).FencedUntil, 70)
	equal(t, "end of the hold in the earlier state", earlier.FencedUntil, 0)
	equal(t, "drivers held for w1", slices.Collect(h.state().DriversFencedFor("w1")), []*Driver{h.getDriver(id)})
	equal(t, "w0 and w1 hold drivers", []bool{h.state().FencesDrivers("w0"), h.state().FencesDrivers("w1")},
		[]bool{false, true})

	h.do(&ReleaseDriver{ID: run, Fence: 1, At: 80}, nil)
	h.ignored(&NoteFenceEnd{Run: run, Fence: 1, Until: 90})
	equal(t, "waiting since", h.getDriver(id).WaitingSince(), 80)
}

func TestHoldCountsTowardsTheRetryDelay(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		delayMS, releasedAt int64
		want                bool
	}{
		"held for the delay":        {delayMS: 7000, releasedAt: hourMS - 1, want: true},
		"released for the next run": {delayMS: 7000, releasedAt: hourMS},
		"delay beyond any hold":     {delayMS: maxLeaseExtensionMS + 1, releasedAt: 500},
	} {
		h := withSchedule(t, 0)
		h.do(putSchedule("ana", "nightly", ScheduleSpec{Retries: 1, RetryDelayMS: tc.delayMS}), nil)
		id := h.startRunBefore(hourMS)
		h.do(&WorkerLost{ID: "w", MayStillRun: true}, nil)
		h.do(&ReleaseDriver{ID: id, Fence: 1, At: tc.releasedAt}, nil)
		equal(t, name+": delay passed", h.schedule().Runs[0].DelayPassed, tc.want)
	}
}

func TestShortHoldIsNotNotified(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.startRunBefore(200 + leaseMS)
	h.do(&WorkerLost{ID: "w", MayStillRun: true, At: 200}, nil)
	equal(t, "notices", h.noticedRuns(), nil)
}
