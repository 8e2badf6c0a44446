package fsm_test

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestRestartsAreCountedOnceAcrossRuns(t *testing.T) {
	m := fsmtest.New(t)
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	m.Worker("w")
	var done fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: fsmtest.Release, Supervise: true}}, &done)
	for run := 1; run <= 2; run++ {
		d, _ := m.State().Driver(done.DriverID)
		m.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: d.ID, WorkerID: "w"}}}, nil)
		d, _ = m.State().Driver(done.DriverID)
		for _, count := range []int{1, 1, 3, 2} {
			m.Do(&fsm.NoteRestarts{ID: d.RunID, WorkerID: "w", Count: count, Reason: "exit code 1"}, nil)
		}
		m.Do(&fsm.NoteRestarts{ID: d.RunID, WorkerID: "other", Count: 9}, nil)
		if d, _ = m.State().Driver(done.DriverID); d.Restarts.Count != 3*run || m.State().Invariants() != nil {
			t.Errorf("after run %d, the restarts are %+v: %v", run, d.Restarts, m.State().Invariants())
		}
		m.Do(&fsm.DriverLost{ID: d.RunID}, nil)
	}
}
