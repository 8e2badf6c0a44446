package fsm

import (
	"fmt"
	"testing"
)

var nightly = ScheduleKey{"ana", "nightly"}

func withSchedule(t *testing.T, retries int) *harness {
	h := newHarness(t)
	h.addSchedule(retries)
	return h
}

// addSchedule adds the schedule nightly, its webhook and a worker.
func (h *harness) addSchedule(retries int) {
	h.worker("w", func(w *Worker) { w.Kind, w.DriverLeaseMS = WorkerGo, 5000 })
	h.do(&PutWebhook{Name: "chat", URL: "http://chat"}, nil)
	h.do(&PutSchedules{Owner: "ana", At: 1, Schedules: []NewSchedule{{Name: "nightly",
		Spec:    &ScheduleSpec{Retries: retries, Notify: []string{"chat"}},
		Uploads: &Uploads{"ana", []string{"ab"}}}}}, nil)
}

func (h *harness) schedule() *Schedule {
	sc, _ := h.m.State().Schedule(nightly)
	return sc
}

// runFor returns the command that starts the run for a due time.
func (h *harness) runFor(due int64) *SubmitDriver {
	return &SubmitDriver{ID: driverIDs, Driver: Driver{Cores: 1, MemoryMB: 1, Build: testBuild, Submitted: due},
		Step: &ScheduleStep{Key: nightly, Version: h.schedule().Version, Through: due, Due: due}}
}

func (h *harness) startRun(due int64) string {
	var done DriverSubmittedResult
	h.do(h.runFor(due), &done)
	h.placeDriver(done.DriverID, "w")
	return done.DriverID
}

func TestDueTimeIsSubmittedOnce(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	command := h.runFor(100)
	h.do(command, nil)
	h.refusedFor(ScheduleChanged, command)
	h.refusedFor(ScheduleChanged, h.runFor(200)) // it would overlap
	h.do(&KillDriver{ID: "driver-0000"}, nil)
	h = h.restored()
	h.refusedFor(ScheduleChanged, command)
	if sc := h.schedule(); len(sc.Runs) != 1 || sc.Through != 100 || h.m.State().DriverCount() != 0 {
		t.Errorf("the schedule is %+v", sc)
	}
}

func TestPartitionedRunBlocksTheNextUntilItsLeaseExpires(t *testing.T) {
	t.Parallel()
	for _, killed := range []string{"never", "before", "during"} {
		h := withSchedule(t, 0)
		id := h.startRun(100)
		if killed == "before" {
			h.do(&ExpireRun{KillDriver{ID: id}}, nil)
		}
		h.do(&WorkerLost{ID: "w", MayStillRun: true}, nil)
		if killed == "during" {
			h.do(&KillDriver{ID: id}, nil)
		}
		if d := h.getDriver(id); d.HoldMS != 5000 {
			t.Errorf("killed %s: the driver is held for %d ms", killed, d.HoldMS)
		}
		h.refusedFor(ScheduleChanged, h.runFor(200))
		h.do(&ReleaseDriver{ID: id, Hold: 1}, nil)
		if run := h.schedule().Runs[0]; run.State != RunFailed || h.m.State().DriverCount() != 0 {
			t.Errorf("killed %s: the run is %+v", killed, run)
		}
		h.do(h.runFor(200), nil)
	}
}

func TestNoticesOfFailureAndRecovery(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	for i, state := range []DriverState{DriverFinished, DriverFailed, DriverFinished, DriverFinished} {
		h.do(&DriverStateChanged{ID: h.startRun(int64(100 + i)), State: state, At: int64(500 + i), Retained: 1}, nil)
	}
	h = h.restored()
	h.refusedFor(WebhookInUse, &RemoveWebhook{"chat"})
	var got [][2]int64
	for n, ok := h.m.State().NextNotice("chat"); ok; n, ok = h.m.State().NextNotice("chat") {
		got = append(got, [2]int64{n.Run.Due, int64(n.Run.State)})
		h.do(&NoteDelivery{Webhook: "chat", Number: n.Number}, nil)
	}
	if fmt.Sprint(got) != fmt.Sprint([][2]int64{{101, int64(RunFailed)}, {102, int64(RunSucceeded)}}) ||
		h.schedule().LastSuccess != 503 {
		t.Errorf("the notices are %v, and the schedule is %+v", got, h.schedule())
	}
	if d, ok := h.m.State().CompletedDriver("driver-0001"); !ok || d.State != DriverFailed {
		t.Error("later drivers have displaced that of the failed run")
	}
}

func TestRestoredScheduleRepeatsNoRun(t *testing.T) {
	t.Parallel()
	for name, atBackup := range map[string]func(*harness){
		"pending":  func(h *harness) { h.do(h.runFor(100), nil) },
		"running":  func(h *harness) { h.startRun(100) },
		"retrying": func(h *harness) { h.do(&DriverStateChanged{ID: h.startRun(100), State: DriverFailed}, nil) },
	} {
		old := withSchedule(t, 1)
		old.do(&TestWebhook{Name: "chat"}, nil)
		atBackup(old)
		h := newHarness(t)
		h.restore(old.snapshot(), func(c *RestoreState) { c.At = 900 })
		h.do(&WorkerLost{ID: "w"}, nil)
		s, sc := h.m.State(), h.schedule()
		if run := sc.Runs[0]; run.State != RunFailed || run.Cause != CauseRestored || s.DriverCount() != 0 {
			t.Errorf("%s: the schedule is %+v", name, sc)
		}
		if w, _ := s.Webhook("chat"); w.Pending != 2 || len(s.PinnedUploads()) != 1 {
			t.Errorf("%s: the webhook is %+v, and the uploads are %v", name, w, s.PinnedUploads())
		}
	}
}

func TestScheduleOfARemovedUser(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.do(addUser("ana", RoleSubmitter, "first"), nil)
	planned := h.runFor(100)
	h.do(&RemoveUser{Name: "ana", At: 50}, nil)
	again := addUser("ana", RoleSubmitter, "second")
	again.At = 60
	h.do(again, nil)
	h.refusedFor(ScheduleChanged, planned)
	h.refusedFor(ScheduleOwnerRemoved, &RequestRun{Key: nightly})
	h.refusedFor(ScheduleOwnerRemoved, &PutSchedules{Owner: "ana", Replace: true,
		Schedules: []NewSchedule{{Name: "nightly", Spec: &ScheduleSpec{}}}})
}

func TestStoppedRunThatExitsWithZeroIsRetried(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 1)
	id := h.startRun(100)
	h.do(&DecommissionWorkers{IDs: []string{"w"}}, nil)
	h.do(&EvictWorkers{IDs: []string{"w"}}, nil)
	h.do(&DriverStateChanged{ID: id, State: DriverFinished}, nil)
	if run := h.schedule().Runs[0]; run.State != RunWaiting {
		t.Errorf("the run is %+v", run)
	}
}

func TestPauseRecordsAWaitingDueTime(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.startRun(100)
	h.do(&PauseSchedule{Key: nightly, Paused: true, At: 250, Outstanding: 200}, nil)
	if n, ok := h.m.State().NextNotice("chat"); !ok || n.Run.State != RunMissed || n.Run.Due != 200 {
		t.Errorf("the notice is %+v", n)
	}
	h.do(&RemoveSchedule{nightly}, nil)
	h.refusedFor(ScheduleStillRunning, &PutSchedules{Owner: "ana",
		Schedules: []NewSchedule{{Name: "nightly", Spec: &ScheduleSpec{}}}})
}
