package servers

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/scheduler"
)

// poolWithSpare returns a leader whose only usable worker belongs to a pool at its minimum, and has a warm spare.
func poolWithSpare(t *testing.T) (*leader, fsm.PoolSpec) {
	l := leaderWith(t, automaticSpares, 1)
	l.Do(&fsm.DecommissionWorker{ID: "w"}, nil)
	spec := fsm.PoolSpec{Name: "p", Min: 1, Max: 2, IdleAfterMS: 1000, DataAfterMS: 1000,
		Worker: fsm.PoolWorker{Cores: 4, MemoryMB: 4096, Releases: []string{fsmtest.Release, labelOf(t, "4.3")}}}
	l.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}}, nil)
	l.addPoolWorker("p-1", 7101)
	l.NoteUse(t.Context(), "")
	l.warm()
	if ids := l.pass(0); len(ids) != 1 {
		t.Fatalf("within the pool's minimum: %v", ids)
	}
	return l, spec
}

func (l *leader) addPoolWorker(name string, port int) {
	pool := l.State().Pools()[0]
	l.Do(&fsm.AddInstance{Name: name, PoolID: pool.ID, At: 1}, nil)
	w := pool.Spec.WorkerFor(name)
	w.Host, w.Port = "127.0.0.1", port
	l.Do(&fsm.RegisterWorker{Worker: w}, nil)
}

func TestSpareDoesNotGrowAPool(t *testing.T) {
	t.Parallel()
	l, _ := poolWithSpare(t)
	for want := range 2 { // the first driver gets the spare's capacity
		l.submit(4)
		plan := scheduler.PlanPools(l.State(), scheduler.DefaultSettings(), scheduler.PoolInput{At: now()})
		if len(plan.Start) != want {
			t.Errorf("got %d new workers, want %d", len(plan.Start), want)
		}
	}
}

func TestSpareLeavesAWorkerThatItsPoolMayStop(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*leader, *fsm.PoolSpec){
		"grown":         func(l *leader, _ *fsm.PoolSpec) { l.addPoolWorker("p-2", 7102) },
		"lower minimum": func(_ *leader, spec *fsm.PoolSpec) { spec.Min = 0 },
		"other workers": func(_ *leader, spec *fsm.PoolSpec) { spec.Worker.Cores = 8 },
	} {
		l, spec := poolWithSpare(t)
		change(l, &spec)
		l.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}}, nil)
		l.pass(0)
		l.pass(0)
		if ids := l.pass(maxSparePause); len(ids) != 0 {
			t.Errorf("%s: got the spares %v", name, ids)
		}
	}
}
