package fsm

import (
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

func TestRevertIsHandledOnceForAllWorkers(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	app := h.app(4000)
	h.do(&CreateToken{Token: testToken("t1", func(k *Token) {
		k.Role, k.Uses, k.User, k.Groups = RoleWorker, 2, "", nil
	})}, nil)
	for _, c := range []*NoteRevert{{"w1", 50, 100}, {"w2", 60, 101}, {"w3", 0, 102}, {"w4", 40, 1 << 30}} {
		h.do(c, nil)
	}
	h.do(addUser("ana", RoleSubmitter, "ana"), nil)
	number, next := h.userRecord("ana").Number, h.getApp(app.ID).NextExecID
	if number <= userNumberGap || number > 2*userNumberGap || next != executorIDGap {
		t.Errorf("user number %d, next executor %d", number, next)
	}
	if k, _ := h.m.State().tokens.Get([]byte("t1")); k.Revoked == 0 {
		t.Error("a token whose uses were lost is valid")
	}
	if got, want := *h.restored().m.State().LastRevert(), (Revert{"w1", 100, 60}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	h.do(&NoteRevert{"w1", 200, 300}, nil)
	if events := h.eventTexts(history.StateReverted); len(events) != 2 {
		t.Errorf("two reverts have the events %q", events)
	}
}

func TestRevertLetsARunContinueWithoutARetry(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 3)
	id := h.startRun(100)
	h.do(&NoteRevert{"w", 150, 200}, nil)
	if d := h.getDriver(id); d.State != DriverRunning || !h.m.State().MayHaveCompleted(d) {
		t.Errorf("the driver is %s", d.State)
	}
	h.do(&DriverStateChanged{ID: id, State: DriverError, At: 210}, nil)
	if run := h.schedule().Runs[0]; run.State != RunFailed || run.Cause != CauseRestored {
		t.Errorf("got %+v", run)
	}
}

func TestRevertFailsAWaitingRetry(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 3)
	h.do(&DriverStateChanged{ID: h.startRun(100), State: DriverFailed, At: 110}, nil)
	h.do(&NoteRevert{"w", 150, 200}, nil)
	if run := h.schedule().Runs[0]; run.State != RunFailed || run.Cause != CauseRestored {
		t.Errorf("got %+v", run)
	}
}

func TestLateEvidenceOfARevertSparesLaterRuns(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 3)
	id := h.startRun(500)
	h.do(&NoteRevert{"w", 150, 600}, nil)
	if h.m.State().MayHaveCompleted(h.getDriver(id)) {
		t.Error("its launch would not be repeated")
	}
	h.do(&DriverStateChanged{ID: id, State: DriverFailed, At: 610}, nil)
	if run := h.schedule().Runs[0]; run.State != RunWaiting {
		t.Errorf("got %+v, want a retry", run)
	}
}

func TestUserNumbersSkipARangeUntilTheWorkersAreHeard(t *testing.T) {
	t.Parallel()
	h, last := newHarness(t), 0
	for i, c := range []struct {
		term             uint64
		confirmed, skips bool
	}{
		{term: 1}, {term: 2}, // it has never had a worker
		{term: 2, confirmed: true},
		{term: 3, skips: true}, {term: 3},
		{term: 4, confirmed: true},
	} {
		name := string(rune('a' + i))
		commands := [][]byte{Encode(addUser(name, RoleSubmitter, name), "")}
		if c.confirmed {
			commands = [][]byte{Encode(&ConfirmHistory{}, ""), commands[0]}
		}
		h.m.Apply(uint64(i+1), c.term, commands)
		u := h.userRecord(name)
		if c.skips && (u.Number <= last+unconfirmedGap || u.Generation <= unconfirmedGap) ||
			!c.skips && u.Number != last+1 {
			t.Errorf("%+v: number %d after %d, generation %d", c, u.Number, last, u.Generation)
		}
		last = u.Number
	}
}

func TestRevertFailsOnlyTheRunsInDoubt(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 3)
	h.do(putSchedule("ana", "nightly", ScheduleSpec{Retries: 3, AllowOverlap: true}), nil)
	h.do(&DriverStateChanged{ID: h.startRun(50), State: DriverFinished}, nil)
	unplaced := h.submit(h.runFor(150))
	h.do(&RequestRun{Key: nightly, Due: 1, At: 151}, nil)
	h.startRun(500)
	h.do(&NoteRevert{Worker: "w", Seen: 150, At: 600}, nil)
	equal(t, "states", h.runStates(), []RunState{RunSucceeded, RunFailed, RunWaiting, RunActive})
	equal(t, "the unplaced driver is live", h.state().Live(unplaced), false)
}

func TestRevertSuspendsAnIdleScheduleAndSparesAHeldRun(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	h.do(&NoteRevert{Worker: "w", Seen: 1, At: 60}, nil)
	equal(t, "restored", h.schedule().Restored, 60)
	id := h.startRun(100)
	h.do(&WorkerLost{ID: "w", MayStillRun: true}, nil)
	h.do(&NoteRevert{Worker: "w", Seen: 150, At: 200}, nil)
	equal(t, "hold", h.getDriver(id).FenceMS, leaseMS)
}

func TestDriverFromBeforeARevertMayHaveCompleted(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	equal(t, "without a revert", h.state().MayHaveCompleted(&Driver{}), false)
	h.do(&NoteRevert{Worker: "w", Seen: 150, At: 200}, nil)
	equal(t, "started before", h.state().MayHaveCompleted(&Driver{Started: 150}), true)
	equal(t, "started later", h.state().MayHaveCompleted(&Driver{Started: 151}), false)
	equal(t, "supervised", h.state().MayHaveCompleted(&Driver{Supervise: true}), false)
	equal(t, "of a removed schedule", h.state().MayHaveCompleted(&Driver{Scheduled: &ScheduledBy{}}), false)
}

func TestRevertRevokesOnlyTokensWhoseUsesMayBeLost(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.token("limited", joins(1))
	h.token("unlimited", joins(0))
	h.token("later", joins(1), func(k *Token) { k.Created = 11 })
	h.token("expired", joins(1), func(k *Token) { k.Expires = 20 })
	h.do(&NoteRevert{Worker: "w", Seen: 10, At: 30}, nil)
	h.wantGrants(map[string]string{"limited": ErrTokenRevoked.Error(), "unlimited": "worker []", "later": "worker []",
		"expired": ErrTokenExpired.Error()})
}
