package failedstart

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// The launch oracle in worker/launch tests the policy with real failures. These are the cases that it cannot reach.

func newCluster(t *testing.T) *fsmtest.Machine {
	m := fsmtest.New(t)
	m.Worker("w")
	return m
}

func submit(m *fsmtest.Machine, supervise bool, step *fsm.ScheduleStep) string {
	var done fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Step: step,
		Driver: fsm.Driver{Cores: 1, MemoryMB: 64, Release: fsmtest.Release, Supervise: supervise}}, &done)
	return done.DriverID
}

func place(m *fsmtest.Machine, id string) (runID string) {
	m.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: id, WorkerID: "w"}}}, nil)
	d, _ := m.State().Driver(id)
	return d.RunID
}

// isRetried places a driver, lets its start fail, and reports whether the driver is still live.
func isRetried(m *fsmtest.Machine, id string, r *clusterpb.DriverReport) bool {
	c := &fsm.DriverStateChanged{ID: place(m, id), WorkerID: "w", State: fsm.DriverError, At: 1, MaxRetries: 10}
	PlanRetry(m.State(), c, r)
	m.Do(c, nil)
	_, live := m.State().Driver(id)
	return live
}

func TestNegativeMaxRetriesRemovesTheTimeLimit(t *testing.T) {
	for maxRetries, wantLive := range map[int]bool{10: false, -1: true} {
		m := newCluster(t)
		id := submit(m, false, nil)
		for _, at := range []time.Duration{time.Second, time.Minute, time.Hour} {
			c := &fsm.DriverStateChanged{ID: place(m, id), WorkerID: "w", State: fsm.DriverError,
				At: at.Milliseconds(), MaxRetries: maxRetries}
			PlanRetry(m.State(), c, &clusterpb.DriverReport{Transient: true})
			m.Do(c, nil)
		}
		if _, live := m.State().Driver(id); live != wantLive {
			t.Errorf("maxRetries %d: live = %t after an hour of failures, want %t", maxRetries, live, wantLive)
		}
	}
}

func TestUnclassifiedFailureIsRetriedOnlyAfterARun(t *testing.T) {
	m := newCluster(t)
	if isRetried(m, submit(m, true, nil), nil) {
		t.Error("a first start is retried")
	}
	id := submit(m, true, nil)
	m.Do(&fsm.DriverLost{ID: place(m, id), WorkerID: "w"}, nil)
	if !isRetried(m, id, nil) {
		t.Error("a relaunch is not retried")
	}
}

func TestUpdatedScheduleMayBeMisspelled(t *testing.T) {
	m := newCluster(t)
	put := func(resource string, at int64) {
		m.Do(&fsm.PutSchedules{Replace: true, At: at,
			Schedules: []fsm.NewSchedule{{Name: "nightly", Spec: &fsm.ScheduleSpec{AppResource: resource}}}}, nil)
	}
	run := func(due int64) string {
		sc, _ := m.State().Schedule(fsm.ScheduleKey{Name: "nightly"})
		return submit(m, false, &fsm.ScheduleStep{Key: sc.Key, Version: sc.Version, Due: due, Through: due})
	}
	put("etl.jar", 1)
	m.Do(&fsm.DriverStateChanged{ID: place(m, run(2)), WorkerID: "w", State: fsm.DriverFinished, At: 3}, nil)
	put("elt.jar", 4)
	if isRetried(m, run(5), &clusterpb.DriverReport{NotFound: true}) {
		t.Error("the success of the previous definition counts for the new one")
	}
}
