package workers

import (
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestUnansweredLaunches(t *testing.T) {
	t.Parallel()
	b := fsmtest.New(t)
	for id, kind := range map[string]fsm.WorkerKind{"go": fsm.WorkerFiresteel, "jvm": fsm.WorkerJVM} {
		b.Do(&fsm.RegisterWorker{Worker: fsm.Worker{
			ID: id, Host: "host-" + id, Port: 7000, Cores: 8, MemoryMB: 8192, Kind: kind,
			Releases: []string{fsmtest.Release}, Incarnation: "1",
		}}, nil)
	}
	a := b.App(1)
	b.Place(a, "jvm", "jvm", "go")
	b.Report(a, 0, fsm.ExecutorRunning)
	launched := now()
	of := func(id string, after time.Duration) []fsm.ExecutorKey {
		w, _ := b.State().Worker(id)
		return unanswered(b.State(), w, launched+after.Milliseconds())
	}
	if got := of("jvm", unansweredAfter-time.Second); len(got) > 0 {
		t.Errorf("early: %v", got)
	}
	if got := of("jvm", unansweredAfter+time.Second); !slices.Equal(got, []fsm.ExecutorKey{{AppID: a.ID, ID: 1}}) {
		t.Errorf("late: %v", got)
	}
	if got := of("go", time.Hour); len(got) > 0 {
		t.Errorf("a Go worker reports what it does not launch: %v", got)
	}
	b.Do(&fsm.DecommissionWorker{ID: "jvm"}, nil)
	if got := of("jvm", time.Hour); len(got) > 0 {
		t.Errorf("of a drained worker: %v", got)
	}
}
