package main

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestRestoreListsSchedulesAndCommands(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	spec := &fsm.ScheduleSpec{Cron: "30 2 * * *", TimeZone: "Europe/Oslo", AppResource: "file:/etl.py"}
	for _, c := range []fsm.Command{
		&fsm.RaiseFormat{To: fsm.NewestFormat()},
		&fsm.PutSchedules{Owner: "ana", At: 1,
			Schedules: []fsm.NewSchedule{{Name: "nightly", Spec: spec}, {Name: "retired", Spec: spec}}},
		&fsm.PauseSchedule{Key: fsm.ScheduleKey{Owner: "ana", Name: "retired"}, Paused: true, At: 2},
	} {
		if err := m.Try(c, nil); err != nil {
			t.Fatal(err)
		}
	}
	for _, secured := range []bool{false, true} {
		text := afterRestore(m.State(), secured)
		for part, want := range map[string]bool{
			"ana/nightly  (30 2 * * *, Europe/Oslo)": true, "retired": false, "clusterctl schedule ": true,
			"clusterctl webhook ": true, "clusterctl queues ": true, "clusterctl secrets ": secured,
			"clusterctl tokens revoke": secured,
		} {
			if strings.Contains(text, part) != want {
				t.Errorf("secured: %t; %q in the text is not %t:\n%s", secured, part, want, text)
			}
		}
	}
}
