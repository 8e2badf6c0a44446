package ui

import (
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func TestFirstSentence(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]string{
		"differs in spark.jars. Stop it":        "differs in spark.jars",
		"no such file; use --upload-local":      "no such file",
		"missing (needs 2.2; not found). Do it": "missing (needs 2.2; not found)",
		"a size, e.g. 8g":                       "a size, e.g. 8g",
	} {
		if got := firstSentence(reason); got != want {
			t.Errorf("firstSentence(%q) = %q, want %q", reason, got, want)
		}
	}
}

func TestOverviewGroupsFailuresAndNamesHosts(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	worker, last := f.worker("w1", 8, 1<<16, nil), ""
	f.do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	f.do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "worker-20260101000000-10.0.0.2-7000", Host: "10.0.0.2", Port: 7000,
		Hostname: "rack7", Cores: 1, MemoryMB: 1, Kind: fsm.WorkerFiresteel, Incarnation: "1"}}, nil)
	for _, reason := range append([]string{"other cause"}, slices.Repeat([]string{"server in use. Stop it"}, 40)...) {
		last = f.driver("Etl", false, 1000, worker)
		f.do(&fsm.DriverStateChanged{ID: last, State: fsm.DriverError, Exception: reason, At: now, Retained: 99}, nil)
	}
	s := newServer(f, config.Master{})
	overview := get(t, s, "/").Body.String()
	for text, want := range map[string]int{"Server in use.": 1, "40 times": 1, "Other cause.": 1, "Stop it": 0,
		">rack7<": 1} {
		if got := strings.Count(overview, text); got != want {
			t.Errorf("the overview has %q %d times, want %d", text, got, want)
		}
	}
	if !strings.Contains(get(t, s, "/driver/?driverId="+last).Body.String(), "Stop it") {
		t.Error("the driver's page lacks the whole reason")
	}
}
