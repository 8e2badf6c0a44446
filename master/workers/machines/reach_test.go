package machines

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// stateWith returns a state with workers and an application at driver.example:4040.
func stateWith(t *testing.T, workers ...fsm.Worker) (*fsm.State, *fsm.App) {
	t.Helper()
	m := fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }})
	index := uint64(0)
	apply := func(c fsm.Command, result any) {
		index++
		if err := fsm.DecodeResult(m.Apply(index, 1, [][]byte{fsm.Encode(c, "")})[0], result); err != nil {
			t.Fatalf("%T: %v", c, err)
		}
	}
	for i, w := range workers {
		w.Host, w.Port, w.Cores, w.MemoryMB, w.Incarnation = "127.0.0.1", 4000+i, 4, 4096, "one"
		apply(&fsm.RegisterWorker{Worker: w}, nil)
	}
	var registered fsm.AppRegistered
	apply(&fsm.RegisterApplication{App: fsm.App{Name: "a", Release: "b", DriverHost: "driver.example",
		DriverPort: 4040, MaxCores: 4, Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 1, Target: 1}}}}, &registered)
	a, ok := m.State().App(registered.AppID)
	if !ok {
		t.Fatal("the application is not there")
	}
	return m.State(), a
}

func worker(id string, kind fsm.WorkerKind, build string) fsm.Worker {
	return fsm.Worker{ID: id, Kind: kind, Releases: []string{build}}
}

// Workers with the release try it, spread over the cluster; Spark's own cannot.
func TestWhichWorkersTry(t *testing.T) {
	t.Parallel()
	s, a := stateWith(t, worker("jvm", fsm.WorkerJVM, "b"), worker("w1", fsm.WorkerFiresteel, "b"),
		worker("w2", fsm.WorkerFiresteel, "b"), worker("w3", fsm.WorkerFiresteel, "b"),
		worker("w4", fsm.WorkerFiresteel, "b"),
		worker("w5", fsm.WorkerFiresteel, "b"), worker("w6", fsm.WorkerFiresteel, "b"),
		worker("w7", fsm.WorkerFiresteel, "other"))
	if got := dialers(s, a, 0); !slices.Equal(got, []string{"w1", "w3", "w5"}) {
		t.Errorf("dialers: %q", got)
	}
	s, a = stateWith(t, worker("jvm", fsm.WorkerJVM, "b"), worker("w7", fsm.WorkerFiresteel, "other"))
	if got := dialers(s, a, 0); !slices.Equal(got, []string{"w7"}) {
		t.Errorf("where no worker has the release: %q", got)
	}
	s, a = stateWith(t, worker("jvm", fsm.WorkerJVM, "b"))
	if got := dialers(s, a, 0); len(got) != 0 {
		t.Errorf("with Spark's own workers alone: %q", got)
	}
}

// Many who ask at once cause one attempt; who does not wait for it gets its result the next time.
func TestReach(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, a := stateWith(t, worker("w1", fsm.WorkerFiresteel, "b"), worker("w2", fsm.WorkerFiresteel, "b"))
		var asked atomic.Int32
		d := NewDrivers(
			t.Context(),
			DriverDeps{Log: slog.New(slog.DiscardHandler), State: func() *fsm.State { return s },
				Examine: func(_ context.Context, r *clusterpb.ExamineMachineRequest) (*clusterpb.MachineReport, error) {
					asked.Add(1)
					time.Sleep(time.Second) // in the time of the test
					if r.GetWorkerId() == "w2" {
						return nil, errors.New("the worker does not answer")
					}
					address := r.GetExamine().GetDial()[0]
					return &clusterpb.MachineReport{
						Dialed: []*clusterpb.Dialed{{Address: address, Problem: "refused"}},
					}, nil
				}},
		)
		defer d.Wait()
		hasty, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if r := d.Reach(hasty, a); r.NotTried == "" || len(r.Tried) != 0 {
			t.Errorf("at first: %+v", r)
		}
		want := &view.DriverReach{
			Address: "driver.example:4040",
			Tried:   []view.DriverDial{{Worker: "w1", Problem: "refused"}},
		}
		for range 3 {
			if r := d.Reach(t.Context(), a); !reflect.DeepEqual(r, want) {
				t.Errorf("then: %+v", r)
			}
		}
		if n := asked.Load(); n != 2 {
			t.Errorf("workers were asked %d times", n)
		}
		time.Sleep(reachFor + time.Second)
		if r := d.Reach(hasty, a); !reflect.DeepEqual(r, want) {
			t.Errorf("later, without waiting: %+v", r)
		}
		if d.Reach(t.Context(), a); asked.Load() != 4 {
			t.Errorf("an old answer was not renewed: asked %d times", asked.Load())
		}
	})
}
