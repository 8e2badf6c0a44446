package utilization

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

// What is not measured is unknown, not 0.
func TestUnknown(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w1")
	m.Worker("w2")
	a := m.App(1)
	m.Place(a, "w1", "w1", "w2")
	s := m.State()
	var nothing *Snapshot
	if _, known := nothing.Cluster(s); known {
		t.Error("the use of a cluster without measurements is known")
	}
	measured := &Snapshot{Workers: map[string]*Worker{"w1": {Executors: []Executor{
		{App: a.ID, ID: 0, Amount: Amount{Cores: 0.5, MemoryBytes: 100}},
		{App: a.ID, ID: 1, Amount: Amount{Cores: 0.25, MemoryBytes: 200}},
	}}}}
	measured.Workers["w1"].Sum()
	if u, known := measured.App(s, a); !known || u != (Amount{0.75, 300}) {
		t.Errorf("the application uses %+v, %t", u, known)
	}
	e, _ := s.Executor(a, 2)
	if _, known := measured.Executor(e); known {
		t.Error("the use of an executor on a worker that does not measure is known")
	}
	if _, known := measured.Cluster(s); known {
		t.Error("a third of the cores are on a worker that does not measure, but the sum is known")
	}
	sample := NewSample(s, measured, time.UnixMilli(60_000))
	want := Sample{At: 60_000, Workers: 2, Cores: 16, CoresAllocated: 3, MemoryMB: 16384, MemoryAllocatedMB: 3 * 128,
		AppsWaiting: sample.AppsWaiting, AppsRunning: 1 - sample.AppsWaiting}
	if sample != want {
		t.Errorf("got %+v, want %+v", sample, want)
	}

	m.Report(a, 2, fsm.ExecutorExited, 0)
	s = m.State()
	if u, known := measured.Cluster(s); !known || u != (Amount{0.75, 300}) {
		t.Errorf("the cluster uses %+v, %t", u, known)
	}
	if sample := NewSample(s, measured, time.Now()); sample.Used == nil || sample.Used.Cores != 0.75 {
		t.Errorf("got %+v", sample)
	}
}

func TestSince(t *testing.T) {
	t.Parallel()
	h := History{{At: 1000}, {At: 2000}, {At: 3000}}
	for at, want := range map[int64]int{0: 3, 1000: 3, 1001: 2, 3000: 1, 3001: 0} {
		if got := h.Since(time.UnixMilli(at)); len(got) != want {
			t.Errorf("since %d: %v", at, got)
		}
	}
}

// An application without a limit waits for one executor while it has none; others for what is
// missing, as far as their limit of cores allows.
func TestCoresThatAreWaitedFor(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w1")
	waited := func() int { return NewSample(m.State(), nil, time.Now()).CoresWaited }
	app := func(port, cores, target, most int) *fsm.App {
		r := m.AppRequest(port)
		r.App.MaxCores, r.App.Profiles = most, []fsm.Profile{{Cores: cores, MemoryMB: 128, Target: target}}
		var done fsm.AppRegistered
		m.Do(r, &done)
		a, _ := m.State().App(done.AppID)
		return a
	}
	for i, c := range []struct{ cores, target, most, want int }{
		{8, fsm.Unlimited, fsm.Unlimited, 8}, {0, fsm.Unlimited, fsm.Unlimited, 1}, {2, 5, fsm.Unlimited, 10},
		{2, fsm.Unlimited, 7, 6}, {2, 5, 4, 4}, {2, 0, fsm.Unlimited, 0},
	} {
		before := waited()
		app(i+1, c.cores, c.target, c.most)
		if got := waited() - before; got != c.want {
			t.Errorf("%+v: %d cores", c, got)
		}
	}
	before := waited()
	a := app(100, 1, fsm.Unlimited, fsm.Unlimited)
	m.Place(a, "w1")
	if got := waited() - before; got != 0 {
		t.Errorf("an application without a limit that has an executor waits for %d cores", got)
	}
	m.Do(&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 3, MemoryMB: 1}, ID: fsm.IDPattern{Prefix: "driver-"}}, nil)
	if got := waited() - before; got != 3 {
		t.Errorf("a driver waits for %d cores", got)
	}
}
