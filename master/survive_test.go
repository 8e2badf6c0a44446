package master

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/test/testutil/bomb"
)

// TestSchedulerSurvivesOneRecord: the scheduler panics over an application. The leader goes on,
// places the other one, and says what it has set aside: once in its log, and to who asks what
// waits.
func TestSchedulerSurvivesOneRecord(t *testing.T) {
	goroutines.ExpectPanics(t)
	machine := fsm.New(fsm.Config{})
	cmds := [][]byte{fsm.Encode(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "h", Port: 1, Cores: 9,
		MemoryMB: 9000, Releases: []string{"b"}, Kind: fsm.WorkerFiresteel}}, "")}
	for port := range 2 {
		cmds = append(cmds, fsm.Encode(&fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: "app-"}, App: fsm.App{
			Name: "a", Release: "b", DriverHost: "h", DriverPort: port + 1, MaxCores: 1,
			Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 1, Target: 1}},
		}}, ""))
	}
	machine.Apply(1, 1, cmds)
	state := machine.State()
	bad, _ := state.App("app-0")
	good, _ := state.App("app-1")
	bomb.Text(&bad.Release)

	var log bytes.Buffer
	m := &Master{scheduling: scheduler.DefaultSettings()}
	m.metrics = m.newMetrics()
	d := &leader{m: m, log: slog.New(slog.NewTextHandler(&log, nil)), faults: map[string]bool{},
		scheduling: &scheduling{}}
	for range 3 {
		p := d.plan(state, nil)
		if p == nil || len(p.Executors) != 1 || p.Executors[0].AppSeq != good.Seq {
			t.Fatalf("the plan is %+v", p)
		}
	}
	if n := strings.Count(log.String(), `record="application app-0"`); n != 1 {
		t.Errorf("said %d times, not once: %s", n, log.String())
	}
	waits := web.WaitingOf(state, time.Now()).Waiting
	if len(waits) != 2 || waits[0].App != "app-0" || waits[0].Cause != "SET_ASIDE" {
		t.Errorf("what waits: %+v", waits)
	}
}

// TestPartsOfALeaderSurviveOneEvent: those that come after one that panics are told of the event
// all the same.
func TestPartsOfALeaderSurviveOneEvent(t *testing.T) {
	goroutines.ExpectPanics(t)
	var log bytes.Buffer
	d := &leader{log: slog.New(slog.NewTextHandler(&log, nil))}
	d.components = components{{handle: func(fsm.Event) { panic("broken") }}, {handle: d.logEvent}}
	d.handle(fsm.Event{Kind: fsm.AppEnded, App: &fsm.App{ID: "app-1"}})
	if said := log.String(); !strings.Contains(said, `record="application app-1"`) ||
		!strings.Contains(said, `msg="application ended"`) {
		t.Errorf("the log is %s", said)
	}
}
