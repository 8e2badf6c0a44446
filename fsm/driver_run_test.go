package fsm

import (
	"bytes"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

const leaseMS = 5000

func leased(w *Worker) { w.DriverLeaseMS = leaseMS }

// heldDriver returns a supervised driver that is held: its worker w1 was lost and may still run it.
// It had been lost once before.
func heldDriver(h *harness) (id, run string) {
	h.worker("w0", leased)
	h.worker("w1", leased)
	id = h.driver(supervised)
	h.placeDriver(id, "w0")
	h.do(&WorkerLost{ID: "w0", At: 1}, nil)
	h.placeDriver(id, "w1")
	run = h.getDriver(id).RunID
	h.do(&WorkerLost{ID: "w1", At: 2, MayStillRun: true}, nil)
	return id, run
}

func TestRunsHaveIDsOfTheirOwn(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	id, run := heldDriver(h)
	d := h.getDriver(id)
	if id != "driver-0000" || run != "driver-0001" || !slices.Equal(d.Runs, []string{run}) || d.Attempt != 2 {
		t.Errorf("driver %s: %+v", id, d)
	}
	if h.getDriver(run).ID != id || h.restored().getDriver(run).ID != id {
		t.Error("not found by its run")
	}
	if next := h.driver(); next != "driver-0002" {
		t.Errorf("the next driver is %s: ids of runs and of drivers are one sequence", next)
	}
	h.refused(CodeUnknownDriver, &DriverStateChanged{ID: id, State: DriverFinished}) // of the first run
	h.do(&DriverStateChanged{ID: run, State: DriverFinished, Retained: 5}, nil)
	for _, any := range []string{id, run} {
		if d, ok := h.m.State().CompletedDriver(any); !ok || d.ID != id || d.State != DriverFinished {
			t.Errorf("%s: %+v", any, d)
		}
		if _, ok := h.m.State().Driver(any); ok {
			t.Errorf("%s is live", any)
		}
	}
}

func TestRunIDKeepsTheFormOfTheDrivers(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{
		"driver-20261121-0007": "driver-20261121-0042", "d7-x": "d42-x", "mine": "mine-42",
	} {
		d := &Driver{ID: id}
		p := d.idParts()
		if got := p.with(42); got != want {
			t.Errorf("after %s comes %s, want %s", id, got, want)
		}
	}
}

// A held driver is not placed until its worker's lease has expired or the worker reports that the
// run has ended.
func TestHeldDriver(t *testing.T) {
	t.Parallel()
	place := func(h *harness, id string) bool {
		h.worker("w2")
		var out PlanApplied
		h.do(&ApplyPlan{Drivers: []DriverPlacement{{id, "w2"}}}, &out)
		return out.Started == 1
	}
	for name, c := range map[string]struct {
		then   func(h *harness, run string)
		placed bool
	}{
		"nothing": {func(*harness, string) {}, false},
		"waited":  {func(h *harness, run string) { h.do(&ReleaseDriver{ID: run, Fence: 1}, nil) }, true},
		"of another run": {func(h *harness, run string) {
			h.refused(CodeUnknownDriver, &ReleaseDriver{ID: "driver-0000", Fence: 1})
			h.refused(CodeUnknownDriver, &DriverLost{ID: "driver-0000"})
		}, false},
		"its end is reported": {func(h *harness, run string) { h.do(&DriverLost{ID: run, WorkerID: "w1"}, nil) }, true},
		"not by its worker": {func(h *harness, run string) {
			h.refused(CodeUnknownDriver, &DriverLost{ID: run, WorkerID: "w2"})
		}, false},
		"its worker runs it no more": {func(h *harness, run string) {
			h.worker("w1", leased)
			h.do(&WorkerReport{ID: "w1"}, nil)
		}, true},
		"a new incarnation of its worker": {func(h *harness, run string) {
			h.worker("w1", leased, func(w *Worker) { w.Incarnation = "second" })
			h.do(&WorkerReport{ID: "w1"}, nil)
		}, true},
		"a new incarnation of its worker, while the old one's fate is unknown": {func(h *harness, run string) {
			h.do(&RegisterWorker{Worker: testWorker("w1", leased, func(w *Worker) { w.Incarnation = "second" }),
				PreviousMayRun: true}, nil)
			h.do(&WorkerReport{ID: "w1"}, nil)
		}, false},
		"another worker's list": {func(h *harness, run string) {
			h.worker("w0", leased)
			h.do(&WorkerReport{ID: "w0"}, nil)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t)
			id, run := heldDriver(h)
			if d := h.getDriver(id); d.State != DriverRelaunching || d.FenceMS != leaseMS || d.WorkerID != "w1" {
				t.Errorf("%+v", d)
			}
			c.then(h, run)
			if placed := place(h, id); placed != c.placed {
				t.Errorf("placed: %v", placed)
			}
		})
	}
}

// A worker that returns within the lease keeps its driver if it still has room for it.
func TestHeldDriverContinues(t *testing.T) {
	t.Parallel()
	for _, room := range []bool{true, false} {
		h := newHarness(t)
		id, run := heldDriver(h)
		h.worker("w1", leased, func(w *Worker) {
			if !room {
				w.MemoryMB = 1
			}
		})
		h.do(&WorkerReport{ID: "w1", Drivers: []string{run, "driver-9999"}}, nil)
		d := h.getDriver(id)
		if room {
			if d.State != DriverRunning || d.RunID != run || d.FenceMS != 0 || h.getWorker("w1").CoresUsed != d.Cores {
				t.Errorf("%+v", d)
			}
			h.refused(CodeUnknownDriver, &ReleaseDriver{ID: run, Fence: 1}) // the leader that waited comes too late
			continue
		}
		if d.State != DriverRelaunching || d.FenceMS == 0 {
			t.Errorf("without room: %+v", d)
		}
	}
}

// If a worker is lost repeatedly, its driver is held for the whole time after each loss: the end of
// an earlier hold does not end a later one.
func TestRepeatedHolds(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	id, run := heldDriver(h)
	h.worker("w1", leased)
	h.do(&WorkerReport{ID: "w1", Drivers: []string{run}}, nil)
	h.do(&WorkerLost{ID: "w1", MayStillRun: true}, nil)
	if d := h.getDriver(id); d.Fences != 2 || d.FenceMS == 0 {
		t.Fatalf("%+v", d)
	}
	h.refused(CodeUnknownDriver, &ReleaseDriver{ID: run, Fence: 1})
	if d := h.getDriver(id); d.FenceMS == 0 {
		t.Errorf("%+v", d)
	}
	h.do(&ReleaseDriver{ID: run, Fence: 2}, nil)
}

// The drivers of an earlier incarnation that may still run are held when a new one registers.
func TestNewIncarnationHoldsDrivers(t *testing.T) {
	t.Parallel()
	for _, silent := range []bool{true, false} {
		h := newHarness(t)
		h.worker("w1", leased)
		id := h.driver(supervised)
		h.placeDriver(id, "w1")
		h.do(&RegisterWorker{Worker: testWorker("w1", leased, func(w *Worker) {
			w.Incarnation, w.Host = "second",
				"elsewhere"
		}), PreviousMayRun: silent}, nil)
		h.do(&WorkerReport{ID: "w1"}, nil)
		if d := h.getDriver(id); d.State != DriverRelaunching || (d.FenceMS > 0) != silent {
			t.Errorf("silent %t: %+v", silent, d)
		}
		h.worker("w1", leased) // the first incarnation was only cut off, and takes its id back
		h.do(&WorkerReport{ID: "w1", Drivers: []string{id}}, nil)
		if d := h.getDriver(id); silent && d.State != DriverRunning {
			t.Errorf("taken back: %+v", d)
		}
	}
}

// Drivers of Spark's own workers, which have no lease, are started again at once, as Spark does.
func TestNoHoldWithoutALease(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w1")
	id := h.driver(supervised)
	h.placeDriver(id, "w1")
	h.do(&WorkerLost{ID: "w1", MayStillRun: true}, nil)
	if d := h.getDriver(id); d.FenceMS != 0 || d.State != DriverRelaunching {
		t.Errorf("%+v", d)
	}
}

// A held driver can be killed, and ends with its hold.
func TestKillHeldDriver(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	id, run := heldDriver(h)
	h.do(&KillDriver{ID: run, Retained: 5}, nil)
	if d := h.getDriver(id); d.FenceMS == 0 || !d.KillRequested {
		t.Errorf("the killed driver is %+v, want one that is still held", d)
	}
	h.do(&ReleaseDriver{ID: run, Fence: 1}, nil)
	if d := h.lastDriver(); d.ID != id || d.State != DriverKilled || d.FenceMS != 0 {
		t.Errorf("%+v", d)
	}
}

func TestApplicationsEndWithTheirDriver(t *testing.T) {
	t.Parallel()
	for end, want := range map[DriverState]AppState{DriverFinished: AppFinished, DriverKilled: AppKilled,
		DriverFailed: AppFailed, DriverError: AppFailed} {
		h := newHarness(t)
		h.worker("w1")
		id := h.driver()
		h.placeDriver(id, "w1")
		a := h.app(1, func(a *App) { a.DriverID = id })
		other := h.app(2, func(a *App) { a.DriverID = "driver of another cluster" })
		if a.DriverID != id || other.DriverID != "" {
			t.Errorf("linked to %q and %q", a.DriverID, other.DriverID)
		}
		if linked := slices.Collect(h.restored().m.State().AppsOfDriver(h.getDriver(id))); len(linked) != 1 ||
			linked[0].ID != a.ID {
			t.Errorf("after a restore: %v", linked)
		}
		h.do(&DriverStateChanged{ID: id, State: end}, nil)
		if got := h.lastApp(); got.App.ID != a.ID || got.App.State != want {
			t.Errorf("driver %s: application %+v", end, got.App)
		}
		h.refused(CodeInvalid, &RegisterApplication{App: testApp(3, func(a *App) { a.DriverID = id }), ID: appIDs})
	}
}

// Only the current run of a driver may register applications. Those of the last run end when it is
// known to have ended.
func TestApplicationsOfRuns(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w1", leased)
	id := h.driver(supervised)
	h.placeDriver(id, "w1")
	a := h.app(1, func(a *App) { a.DriverID = id })
	h.do(&WorkerLost{ID: "w1", MayStillRun: true}, nil)
	if _, ok := h.m.State().App(a.ID); !ok {
		t.Error("the application of a run that may be alive has ended")
	}
	h.do(&ReleaseDriver{ID: id, At: 7, Fence: 1}, nil)
	if got := h.lastApp(); got.App.ID != a.ID || got.App.State != AppFailed || got.App.Ended != 7 {
		t.Errorf("%+v", got.App)
	}
	h.worker("w2")
	h.placeDriver(id, "w2")
	h.refused(CodeInvalid, &RegisterApplication{App: testApp(2, func(a *App) { a.DriverID = id }), ID: appIDs})
	if b := h.app(3, func(a *App) { a.DriverID = h.getDriver(id).RunID }); b.DriverID != id {
		t.Errorf("linked to %q", b.DriverID)
	}
}

func TestSubmissionKeys(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	submit := func(key string, at, keep int64) (out DriverSubmittedResult) {
		h.do(&SubmitDriver{Driver: Driver{Cores: 1, MemoryMB: 1, Submitted: at}, ID: driverIDs, Key: key, KeepMS: keep},
			&out)
		return out
	}
	first := submit("k", 100, 50)
	h.do(&KillDriver{ID: first.DriverID}, nil)
	h.do(&ClearCompleted{}, nil) // the key outlives its driver
	h.m = h.restored().m
	if again := submit("k", 149, 50); !again.Duplicate || again.DriverID != first.DriverID {
		t.Errorf("%+v, want %+v again", again, first)
	}
	if later := submit("k", 150, 50); later.Duplicate || later.DriverID == first.DriverID {
		t.Errorf("%+v after the key's time", later)
	}
	if a, b := submit("", 1, 50), submit("", 1, 50); a.DriverID == b.DriverID {
		t.Error("no key is no key")
	}
	h.refused(CodeInvalid, &SubmitDriver{Driver: Driver{Cores: 1, MemoryMB: 1},
		Key: string(bytes.Repeat([]byte("k"), MaxDriverKey+1))})
}

func TestKeysAreBounded(t *testing.T) {
	t.Parallel()
	tx := emptyState().begin()
	for i := range maxSubmissionKeys + 3 {
		tx.keepKey(string(rune('a'+i%26))+string(seqKey(uint64(i))), "d", int64(i))
	}
	s := tx.commit()
	if s.submissionKeys.Len() != maxSubmissionKeys || s.keysByExpiry.Len() != maxSubmissionKeys {
		t.Errorf("%d keys, %d ends", s.submissionKeys.Len(), s.keysByExpiry.Len())
	}
	if _, k, _ := s.keysByExpiry.sorted().first(); k.Expires != 3 {
		t.Errorf("the oldest that is left ends at %d", k.Expires)
	}
}

func TestOnlyTheLatestRunsOfADriverAreRetained(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id := h.driver(supervised)
	var runs []string
	for range maxRuns + 2 {
		h.placeDriver(id, "w")
		runs = append(runs, h.getDriver(id).RunID)
		h.do(&DriverLost{ID: runs[len(runs)-1], Reason: "lost"}, nil)
	}
	d := h.getDriver(id)
	equal(t, "runs", d.Runs, runs[2:])
	equal(t, "the oldest later run is live", h.state().Live(runs[1]), false)
	last, _ := d.FindEndedRun(d.RunID)
	equal(t, "last run", last, DriverRun{ID: d.RunID, WorkerID: "w", WorkerAddr: "host-w:7000", Reason: "lost"})
	_, found := d.FindEndedRun(runs[len(runs)-maxEndedRuns-1])
	equal(t, "an old run is found", found, false)
}

func TestHeldDriverContinuesOnlyIfItsResourcesAreFree(t *testing.T) {
	t.Parallel()
	gpus := func(addresses ...string) func(*Worker) {
		return func(w *Worker) { w.Resources = map[string][]string{"gpu": addresses} }
	}
	needsGPU := func(d *Driver) { d.Needs = []ResourceAmount{{"gpu", 1}} }
	for name, tc := range map[string]struct {
		worker func(*Worker)
		other  func(*Driver) // is placed before the worker's report
		want   DriverState
	}{
		"just enough": {worker: gpus("0"), other: func(d *Driver) { d.Cores, d.MemoryMB = 9, 3584 },
			want: DriverRunning},
		"cores taken":  {worker: gpus("0"), other: func(d *Driver) { d.Cores = 10 }, want: DriverRelaunching},
		"memory taken": {worker: gpus("0"), other: func(d *Driver) { d.MemoryMB = 4096 }, want: DriverRelaunching},
		"GPU taken":    {worker: gpus("0", "1"), other: needsGPU, want: DriverRelaunching},
		"GPU gone":     {worker: gpus("1"), other: supervised, want: DriverRelaunching},
	} {
		h := newHarness(t)
		h.worker("w", leased, gpus("0"))
		id := h.driver(supervised, needsGPU)
		h.placeDriver(id, "w")
		h.do(&WorkerLost{ID: "w", MayStillRun: true}, nil)
		h.worker("w", leased, tc.worker)
		h.placeDriver(h.driver(tc.other), "w")
		h.do(&WorkerReport{ID: "w", Drivers: []string{id}}, nil)
		equal(t, name+": driver state", h.getDriver(id).State, tc.want)
	}
}

func TestDriverOnASuspectedWorkerIsUnreachable(t *testing.T) {
	t.Parallel()
	h := withSchedule(t, 0)
	id := h.startRun(100)
	inCluster, client := h.app(1, func(a *App) { a.DriverID = id }), h.app(2)
	equal(t, "applications of the driver", slices.Collect(h.state().AppsOfDriver(h.getDriver(id))), []*App{inCluster})
	equal(t, "unreachable on a healthy worker", h.state().DriverUnreachable(inCluster), false)
	h.do(&SuspectWorker{ID: "w", Since: 1}, nil)
	equal(t, "unreachable on a suspected worker", h.state().DriverUnreachable(inCluster), true)
	equal(t, "unreachable in client mode", h.state().DriverUnreachable(client), false)
}

func TestNotesBelongToOneRun(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id := h.driver(supervised)
	note := func(failed int) *NoteRun {
		return &NoteRun{WorkerID: "w", Notes: RunNotes{RunID: id, LibrariesChanged: true, FailedStreams: failed}}
	}
	h.ignored(&NoteRun{Notes: note(1).Notes})
	h.placeDriver(id, "w")
	h.notes(note(2), history.StreamFailed)
	h.ignored(note(2))
	h.ignored(note(1))
	equal(t, "notes", h.getDriver(id).RunNotes(), note(2).Notes)
	h.do(&DriverLost{ID: id}, nil)
	h.placeDriver(id, "w")
	h.ignored(note(3))
	equal(t, "notes of the next run", h.getDriver(id).RunNotes(), RunNotes{RunID: h.getDriver(id).RunID})
}

func TestSubmissionKeyNamesItsDriver(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	key := textOf(MaxDriverKey)
	id := h.submit(with(submissionOf("ana", 1, Limits{}), func(c *SubmitDriver) { c.Key, c.KeepMS = key, 1000 }))
	for key, want := range map[string]string{key: id, "other": ""} {
		if got, ok := h.state().SubmittedAs(key); got != want || ok != (want != "") {
			t.Errorf("driver of key %.5s = %q, %t; want %q", key, got, ok, want)
		}
	}
}

func TestHeldDriverCountsNoRestarts(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	_, run := heldDriver(h)
	h.ignored(&NoteRestarts{ID: run, WorkerID: "w1", Count: 1})
}

// The launch of a run that its worker does not list is repeated, unless the driver was killed meanwhile.
func TestKilledDriverIsNotLaunchedAgainAfterItsWorkerReturns(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w1", leased)
	id := h.driver()
	h.placeDriver(id, "w1")
	h.do(&KillDriver{ID: id}, nil)
	h.do(&WorkerLost{ID: "w1", MayStillRun: true}, nil)
	h.worker("w1", leased)
	h.do(&WorkerReport{ID: "w1"}, nil)
	_, live := h.state().Driver(id)
	equal(t, "is live", live, false)
	equal(t, "state", h.lastDriver().State, DriverKilled)
}
