package admin

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Operators see of each waiting driver what that one waits for.
func TestReasonsOfWaitingDrivers(t *testing.T) {
	t.Parallel()
	b := fsmtest.New(t)
	b.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "w", Port: 1, Cores: 2, MemoryMB: 2048,
		Releases: []string{"4.1/2.13"}, Incarnation: "1"}}, nil)
	want := map[string]string{}
	for _, d := range []struct {
		driver fsm.Driver
		reason string
	}{
		{fsm.Driver{Cores: 100, MemoryMB: 1024, Release: "4.1/2.13"}, "100 cores"},
		{fsm.Driver{Cores: 1, MemoryMB: 1024, Release: "3.4/2.12"}, "no worker runs"},
	} {
		var done fsm.DriverSubmittedResult
		b.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: d.driver}, &done)
		want[done.DriverID] = d.reason
	}
	a := New(Deps{Replica: &fsmtest.Replica{OnState: b.State,
		OnReadBarrier: func(context.Context) error { return nil }}})
	list, err := a.ListDrivers(t.Context(), &clusterpb.ListDriversRequest{})
	if err != nil || len(list.GetDrivers()) != len(want) {
		t.Fatalf("%v, %v", list, err)
	}
	for _, d := range list.GetDrivers() {
		shown, err := a.ShowDriver(t.Context(), &clusterpb.ShowDriverRequest{Id: d.GetId()})
		if err != nil || !strings.Contains(d.GetWaitsFor(), want[d.GetId()]) ||
			shown.GetDriver().GetWaitsFor() != d.GetWaitsFor() {
			t.Errorf("%s waits for %q, and alone for %q (%v); want %q", d.GetId(), d.GetWaitsFor(),
				shown.GetDriver().GetWaitsFor(), err, want[d.GetId()])
		}
	}
}

// Those who watch waiting drivers see a new driver's reason at once, and a new reason after a while:
// the whole queue is not explained again for each of them at each commit.
func TestReasonsForWatchers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := fsmtest.New(t)
		var r recentWaits
		submit := func() string {
			var done fsm.DriverSubmittedResult
			b.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{Cores: 100, MemoryMB: 1,
				Release: fsmtest.Release}}, &done)
			return done.DriverID
		}
		sees := func(id, want string) {
			t.Helper()
			d, _ := b.State().Driver(id)
			if got := r.reason(view.Lookup(b.State()), d); !strings.Contains(got, want) {
				t.Errorf("%s waits for %q, want %q", id, got, want)
			}
		}
		first := submit()
		sees(first, "no worker is ALIVE")
		b.Worker("w1")
		sees(first, "no worker is ALIVE")
		time.Sleep(watchInterval)
		sees(first, "100 cores")
		sees(submit(), "100 cores")
	})
}
