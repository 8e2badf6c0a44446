package workers

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/workers/dispatch"
	"github.com/firesteel/firesteel/master/workers/health"
)

// A host that loses its power leaves its session open until TCP notices. The worker that comes to
// its address must not wait for that.
func TestAddressOfASilentWorkerIsFree(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := fsmtest.New(t)
		old := m.Worker("w1")
		log := slog.New(slog.DiscardHandler)
		settings := health.NewSettings(config.Master{WorkerTimeout: time.Minute})
		there := func(context.Context, *fsm.Worker) error { return nil }
		d := Deps{Log: log, Replica: &fsmtest.Replica{OnState: m.State}, Dispatcher: dispatch.New(log, m.State),
			Monitor: health.New(health.Deps{Log: log, State: m.State, Probe: there}, settings),
			Prober:  &Prober{Ask: func(context.Context, *fsm.Worker, string) (bool, error) { return true, nil }}}
		manager := New(t.Context(), d)
		conn := newGoWorkerConn(t.Context(), 1, log, &fakeStream{})
		defer conn.Close()
		d.Dispatcher.Attach(old.ID, old.Incarnation, conn, dispatch.Inventory{})
		other := fsm.Worker{ID: "w2", Host: old.Host, Port: old.Port}
		if !manager.HasLiveHolder(other) {
			t.Error("the address of a live worker is free")
		}
		time.Sleep(health.SilentAfter)
		if manager.HasLiveHolder(other) {
			t.Error("the address of a silent worker is taken")
		}
	})
}
