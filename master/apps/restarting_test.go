package apps

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// A driver exits while its worker has no agent. The next agent reports how.
func TestExitCodeIsAwaitedDuringARestart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		x := newDrivers(t)
		defer x.endTerm()
		x.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
		a, d := x.appOfDriver()
		w, _ := x.State().Worker(d.WorkerID)
		x.Do(&fsm.SetRestarting{ID: w.ID, Incarnation: w.Incarnation, Restarting: true, At: now()}, nil)
		x.takeOver()
		time.Sleep(unregisterGrace + 6*workerGrace - time.Millisecond)
		next := *w
		next.Agent = fsm.WorkerAgent{Generation: 2, Start: fsm.AgentCrashed}
		x.Do(&fsm.RegisterWorker{Worker: next}, nil)
		time.Sleep(time.Second)
		if _, live := x.State().App(a.ID); !live {
			t.Fatalf("ended without its worker: %s", x.lastEnd().Message)
		}
		x.Do(&fsm.DriverStateChanged{ID: d.RunID, State: fsm.DriverFinished, At: now(), Retained: 10}, nil)
		x.carry()
		time.Sleep(time.Minute)
		if end := x.lastEnd(); end.State != fsm.AppFinished {
			t.Errorf("%s: %s", end.State, end.Message)
		}
	})
}
