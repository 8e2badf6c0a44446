package admission

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestReplaceAfterIsAppliedOrRejected(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	gate := Gate{State: m.State, WorkerTimeout: time.Minute}
	admit := func(key, value string) (fsm.Admission, error) {
		return gate.Admit(t.Context(), Submitter{Claimed: "ana"}, FromProperties(map[string]string{key: value}))
	}
	const key = "spark.firesteel.replaceAfter"
	for _, value := range []string{"soon", "-1", "0", "61s"} {
		if _, err := admit(key, value); err == nil || !strings.Contains(err.Error(), "invalid "+key) {
			t.Errorf("%s: %v", value, err)
		}
	}
	admitted, err := admit(key, "30s")
	if err != nil {
		t.Fatal(err)
	}
	var driver fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: fsmtest.Release, Admission: admitted}}, &driver)
	m.Worker("w1")
	m.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: driver.DriverID, WorkerID: "w1"}}}, nil)
	for own, want := range map[string]int64{"": 30_000, "1min": 60_000} {
		r := m.AppRequest(len(own) + 1)
		r.App.DriverID = driver.DriverID
		r.App.Admission, err = gate.Inherit(Submitter{},
			FromProperties(map[string]string{"spark.executorEnv.FIRESTEEL_REPLACE_AFTER": own}))
		var done fsm.AppRegistered
		m.Do(r, &done)
		if a, _ := m.State().App(done.AppID); err != nil || a.Admission.ReplaceAfterMS != want {
			t.Errorf("own value %q: %d ms, want %d; %v", own, a.Admission.ReplaceAfterMS, want, err)
		}
	}
}
