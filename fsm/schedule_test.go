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
	h.worker("w", func(w *Worker) { w.Kind, w.DriverLeaseMS = WorkerFiresteel, 5000 })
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
	return &SubmitDriver{ID: driverIDs, Driver: Driver{Cores: 1, MemoryMB: 1, Release: testBuild, Submitted: due},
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
		if d := h.getDriver(id); d.FenceMS != 5000 {
			t.Errorf("killed %s: the driver is held for %d ms", killed, d.FenceMS)
		}
		h.refusedFor(ScheduleChanged, h.runFor(200))
		h.do(&ReleaseDriver{ID: id, Fence: 1}, nil)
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
	for n, ok := h.m.State().nextNotice("chat"); ok; n, ok = h.m.State().nextNotice("chat") {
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

func TestRejectedRunIsNotRetried(t *testing.T) {
	t.Parallel()
	for _, end := range []DriverStateChanged{{State: DriverError}, {State: DriverFailed, Unsignaled: true}} {
		for rejected, want := range map[bool]RunState{false: RunWaiting, true: RunFailed} {
			h := withSchedule(t, 2)
			end.ID = h.startRun(100)
			end.WorkerID = "w"
			end.Rejected = rejected
			h.do(&end, nil)
			if got := h.schedule().Runs[0].State; got != want {
				t.Errorf("state of the run after %+v = %v, want %v", end, got, want)
			}
		}
	}
}

func TestPauseRecordsAWaitingDueTime(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.startRun(100)
	h.do(&PauseSchedule{Key: nightly, Paused: true, At: 250, Outstanding: 200}, nil)
	if n, ok := h.m.State().nextNotice("chat"); !ok || n.Run.State != RunMissed || n.Run.Due != 200 {
		t.Errorf("the notice is %+v", n)
	}
	h.do(&RemoveSchedule{nightly}, nil)
	h.refusedFor(ScheduleStillRunning, &PutSchedules{Owner: "ana",
		Schedules: []NewSchedule{{Name: "nightly", Spec: &ScheduleSpec{}}}})
}

// putSchedule returns the command that creates or replaces a schedule.
func putSchedule(owner, name string, spec ScheduleSpec) *PutSchedules {
	return &PutSchedules{Owner: owner, Replace: true, Schedules: []NewSchedule{{Name: name, Spec: &spec}}}
}

func TestScheduleDefinitionsAreValidated(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for _, spec := range []ScheduleSpec{
		{Retries: -1}, {Retries: MaxScheduleRetries + 1}, {RetryDelayMS: -1}, {TimeLimitMS: MaxScheduleDurationMS + 1},
		{MainClass: textOf(MaxScheduleBytes)},
	} {
		h.refusedFor(ScheduleInvalid, putSchedule("ana", "a", spec))
	}
	h.refusedFor(ScheduleInvalid, putSchedule("ana", "", ScheduleSpec{}))
	h.refusedFor(ScheduleInvalid, putSchedule("ana", textOf(maxID+1), ScheduleSpec{}))
	h.refusedFor(ScheduleInvalid, &PutSchedules{Schedules: []NewSchedule{{Name: "a"}}})
	h.refusedFor(ScheduleInvalid, &PutSchedules{Schedules: []NewSchedule{
		{Name: "a", Spec: &ScheduleSpec{}, Admission: Admission{Priority: HighestPriority + 1}}}})
	unknownWebhook := putSchedule("ana", "a", ScheduleSpec{Notify: []string{"chat"}})
	h.refusedFor(WebhookNotFound, unknownWebhook)
	equal(t, "check", RefusalCode(h.state().CheckSchedules(unknownWebhook)), CodeInvalid)

	largest := putSchedule("ana", textOf(maxID),
		ScheduleSpec{Retries: MaxScheduleRetries, TimeLimitMS: MaxScheduleDurationMS})
	equal(t, "check", h.state().CheckSchedules(largest), nil)
	h.do(largest, nil)
}

func TestScheduleIsReplacedOnlyOnRequest(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	put := func(retries int, replace bool, replaces *ScheduleSpec) *PutSchedules {
		return &PutSchedules{Owner: "ana", Replace: replace,
			Schedules: []NewSchedule{{Name: "nightly", Spec: &ScheduleSpec{Retries: retries}, Replaces: replaces}}}
	}
	h.refusedFor(ScheduleChanged, put(1, true, &ScheduleSpec{}))
	h.emits(put(1, false, nil), SchedulesChanged)
	h.do(put(1, false, nil), nil)
	h.refusedFor(ScheduleExists, put(2, false, nil))
	h.refusedFor(ScheduleChanged, put(2, true, &ScheduleSpec{Retries: 3}))
	h.do(put(2, true, &ScheduleSpec{Retries: 1}), nil)
	equal(t, "retries", h.schedule().Spec.Retries, 2)
	h.emits(&RemoveSchedule{nightly}, SchedulesChanged)
	h.refusedFor(ScheduleNotFound, &RemoveSchedule{nightly})
}

func TestNumberOfSchedulesIsLimited(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	many := func(owner string, n int) *PutSchedules {
		c := &PutSchedules{Owner: owner}
		for i := range n {
			c.Schedules = append(c.Schedules, NewSchedule{Name: fmt.Sprint(i), Spec: &ScheduleSpec{}})
		}
		return c
	}
	h.fill(1, func(int) Command { return many("ana", MaxSchedulesPerUser) })
	wantErrorWith(t, h.state().CheckSchedules(putSchedule("ana", "more", ScheduleSpec{})), ScheduleLimit)
	equal(t, "error for a replacement", h.state().CheckSchedules(many("ana", 1)), nil)
	const rest = MaxSchedules - MaxSchedulesPerUser
	equal(t, "error up to the cluster's limit", h.state().CheckSchedules(many("", rest)), nil)
	wantErrorWith(t, h.state().CheckSchedules(many("", rest+1)), ScheduleLimit)
}

func TestNewTimesOfAScheduleHaveNoPast(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		spec    ScheduleSpec
		through int64
		missed  int
	}{
		"cron expression": {spec: ScheduleSpec{Cron: "@daily"}, through: 300, missed: 1},
		"time zone":       {spec: ScheduleSpec{TimeZone: "UTC"}, through: 300, missed: 1},
		"same times":      {spec: ScheduleSpec{Retries: 1}, through: 1},
	} {
		h := withSchedule(t, 0)
		c := putSchedule("ana", "nightly", tc.spec)
		c.At, c.Schedules[0].Outstanding = 300, 200
		h.do(c, nil)
		sc := h.schedule()
		equal(t, name+": through and since", []int64{sc.Through, sc.Since}, []int64{tc.through, tc.through})
		equal(t, name+": missed runs", len(sc.Runs), tc.missed)
	}
}

func TestResumedScheduleContinuesFromThePresent(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.ignored(&PauseSchedule{Key: nightly, At: 50})
	h.do(h.runFor(9000), nil) // by a clock that is ahead
	h.do(&PauseSchedule{Key: nightly, Paused: true, At: 100, Outstanding: 9000}, nil)
	equal(t, "paused", h.schedule().Paused, true)
	equal(t, "through while paused", h.schedule().Through, 9000)
	h.do(&PauseSchedule{Key: nightly, At: 200, Outstanding: 9500}, nil)
	equal(t, "paused", h.schedule().Paused, false)
	equal(t, "through", h.schedule().Through, 200)
	equal(t, "runs", len(h.schedule().Runs), 1)
}

func TestTransferSchedule(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.do(addUser("ben", RoleSubmitter, "t1"), nil)
	h.do(addUser("gone", RoleSubmitter, "t2"), nil)
	h.do(&RemoveUser{Name: "gone", At: 20}, nil)
	h.do(putSchedule("cy", "nightly", ScheduleSpec{}), nil)
	admitted := NewSchedule{Name: "nightly", Spec: h.schedule().Spec, Admission: Admission{Principal: "ben"},
		Uploads: &Uploads{Owner: "ben"}, Catalog: &FixedCatalog{Name: "lake"}}
	to := func(owner string) *TransferSchedule {
		return &TransferSchedule{Key: nightly, Version: h.schedule().Version, Owner: owner, Schedule: admitted, At: 500}
	}
	outdated := to("ben")
	id := h.startRun(100)
	h.refusedFor(ScheduleBusy, to("ben"))
	h.do(&DriverStateChanged{ID: id, State: DriverFinished}, nil)
	h.refusedFor(ScheduleChanged, outdated)
	h.refusedFor(ScheduleExists, to("cy"))
	h.refusedFor(ScheduleOwnerRemoved, to("gone"))

	want := *h.schedule()
	h.do(to("ben"), nil)
	want.Key.Owner, want.Version, want.Created, want.Generation, want.Drivers = "ben", h.index, 500, 1, nil
	want.Admission, want.Uploads, want.Catalog = admitted.Admission, admitted.Uploads, admitted.Catalog
	got, _ := h.state().Schedule(want.Key)
	equal(t, "schedule", got, &want)
	h.refusedFor(ScheduleNotFound, outdated)
}

func TestNewHolderOfANameTakesOverItsScheduleByTransfer(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	equal(t, "an unmanaged owner is removed", h.state().OwnerRemoved(h.schedule()), false)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.do(&RemoveUser{Name: "ana", At: 20}, nil)
	equal(t, "owner removed", h.state().OwnerRemoved(h.schedule()), true)
	h.do(addUser("ana", RoleSubmitter, "t2"), nil)
	equal(t, "owner removed after the name was added again", h.state().OwnerRemoved(h.schedule()), true)
	h.do(&TransferSchedule{Key: nightly, Version: h.schedule().Version, Owner: "ana",
		Schedule: NewSchedule{Name: "nightly"}}, nil)
	equal(t, "owner removed after the transfer", h.state().OwnerRemoved(h.schedule()), false)
}
