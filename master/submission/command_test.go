package submission

import (
	"context"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestCommandHasWhatTheSchedulerNeeds(t *testing.T) {
	t.Parallel()
	s, d := newServer(t), descriptionOf("-Dspark.driver.memoryOverhead=384", "-Dspark.app.name=etl")
	s.deps.Settings.CountNonHeapMemory, d.Cores, d.Supervise = true, 3, true
	cmd, err := s.driverCommand(submittedDriver{driver: d, label: "build", table: newestTable(), owner: "ana",
		key: requestKey{text: "key", keep: ownKeyFor}})
	if err != nil {
		t.Fatal(err)
	}
	got := cmd.Driver
	for name, c := range map[string]struct{ got, want any }{
		"cores": {got.Cores, 3}, "memory": {got.MemoryMB, 512}, "supervision": {got.Supervise, true},
		"non-heap memory": {got.NonHeap, fsm.NonHeap{OverheadMB: 384, Counted: true}},
		"resources":       {len(got.Needs), 1}, "class": {got.MainClass, "org.acme.Main"}, "name": {got.AppName, "etl"},
		"owner": {got.Owner, "ana"}, "build": {got.Release, "build"}, "key": {cmd.Key, "key"},
		"retention of the key": {cmd.KeepMS, ownKeyFor.Milliseconds()},
	} {
		if c.got != c.want {
			t.Errorf("%s = %v, want %v", name, c.got, c.want)
		}
	}
}

func TestKillAllSparesLaterDrivers(t *testing.T) {
	t.Parallel()
	m, s := fsmtest.New(t), newServer(t)
	submit := func() *fsm.Driver {
		var done fsm.DriverSubmittedResult
		m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
			Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: "build"}}, &done)
		d, _ := m.State().Driver(done.DriverID)
		return d
	}
	earlier, later := submit(), submit()
	s.deps.Settings.RetainedApplications = 0
	fsmtest.Override(&s.deps.Replica).OnState, fsmtest.Override(&s.deps.Replica).OnReadBarrier = m.State,
		func(context.Context) error { return nil }
	s.deps.ProposeOnce = func(_ context.Context, _ string, c fsm.Command, result any) (uint64, error) {
		return 0, m.Try(c, result)
	}
	if err := s.killUpTo(t.Context(), earlier.Seq); err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]fsm.DriverState{earlier.ID: fsm.DriverKilled, later.ID: fsm.DriverSubmitted} {
		if got, found, err := s.Status(t.Context(), id); !found || got.State != want.String() {
			t.Errorf("status of %s = %+v, %v; want %s", id, got, err, want)
		}
	}
}
