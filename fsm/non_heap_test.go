package fsm

import (
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
	"pgregory.net/rapid"
)

func TestNonHeapMemoryIsAllocatedFromFormat6(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		format  int
		counted bool
		want    int
	}{{5, true, 3 * 128}, {6, false, 3 * 128}, {6, true, 3*128 + (1 + 2 + 4) + (1 + 2 + 16) + 32}} {
		h := firstFormat(t)
		h.do(&RaiseFormat{c.format}, nil)
		h.worker("w", func(w *Worker) { w.Cores, w.MemoryMB = 8, 1024 })
		a := h.app(1, func(a *App) {
			a.Profiles[0] = Profile{Cores: 1, MemoryMB: 128, Target: 1, NonHeap: NonHeap{1, 2, 4, c.counted, false}}
		})
		h.do(&RequestExecutors{AppID: a.ID,
			Targets: []Profile{{ID: 1, Target: 1, NonHeap: NonHeap{PySparkMB: 16, Counted: c.counted}}}}, nil)
		h.place(a, "w")
		h.do(&ApplyPlan{Executors: []ExecutorPlacement{{AppSeq: a.Seq, Profile: 1, WorkerID: "w", Cores: 1}}}, nil)
		h.placeDriver(h.driver(func(d *Driver) {
			d.MemoryMB, d.NonHeap = 128, NonHeap{OffHeapMB: -5, OverheadMB: 32, Counted: c.counted}
		}), "w")
		h = h.restored()
		if got := h.getWorker("w").MemoryUsedMB; got != c.want || h.executor(a, 1).HeapMB() != 128 {
			t.Errorf("%+v: %d MiB are allocated, with the executor %+v", c, got, h.executor(a, 1))
		}
	}
}

func TestDriverLoanCountsForItsQueueFromFormat6(t *testing.T) {
	t.Parallel()
	h := firstFormat(t)
	h.do(&RaiseFormat{5}, nil)
	h.do(&ConfigureQueues{Config: queuesNamed("default")}, nil)
	h.worker("w")
	id := h.driver(func(d *Driver) { d.MemoryMB, d.Supervise = 128, true })
	h.placeDriver(id, "w")
	loan := func(mb int) Command { return &SetLoans{[]WorkerLoans{{"w", []Loan{{Borrower{DriverID: id}, mb}}}}} }
	for i, step := range []struct {
		command Command
		want    int
	}{
		{loan(256), 128}, {&RaiseFormat{6}, 384}, {loan(0), 128}, {loan(512), 640}, {&DriverLost{ID: id}, 0},
		{&ApplyPlan{Drivers: []DriverPlacement{{id, "w"}}}, 128},
	} {
		h.do(step.command, nil)
		if got := h.restored().m.State().QueueHoldings("default").Used.MemoryMB; got != step.want {
			t.Errorf("step %d: the queue holds %d MiB, want %d", i, got, step.want)
		}
	}
}

// drawNonHeap submits a driver or a profile with non-heap memory, or changes what is counted.
func drawNonHeap(t *rapid.T, s *State) Command {
	n := NonHeap{OverheadMB: 64, Counted: true}
	waive := &WaiveNonHeap{}
	all := []Command{waive, &SubmitDriver{ID: IDPattern{Prefix: "driver-", Width: 4},
		Driver: Driver{Cores: 1, MemoryMB: 64, Release: testBuild, NonHeap: n}}}
	for a := range s.Apps() {
		all = append(all, waive, &RequestExecutors{AppID: a.ID, Targets: []Profile{{ID: 1, Target: 2, NonHeap: n}}})
		waive.Waivers = append(waive.Waivers, Waiver{AppSeq: a.Seq, Profile: 1, Waived: rapid.Bool().Draw(t, "app")})
	}
	for d := range s.Drivers() {
		waive.Waivers = append(waive.Waivers, Waiver{DriverID: d.ID, Waived: rapid.Bool().Draw(t, "driver")})
	}
	return rapid.SampledFrom(all).Draw(t, "non-heap command")
}

func TestOnlyRequestedNonHeapMemoryIsCountedOrWaived(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	none := h.driver(func(d *Driver) { d.NonHeap.Counted = true })
	equal(t, "non-heap memory without sizes", h.getDriver(none).NonHeap, NonHeap{})
	uncounted := h.driver(func(d *Driver) { d.NonHeap.OverheadMB = 100 })
	h.ignored(&WaiveNonHeap{Waivers: []Waiver{{DriverID: none, Waived: true}, {DriverID: uncounted}, {AppSeq: 9}}})

	id := h.driver(func(d *Driver) { d.NonHeap = NonHeap{OverheadMB: 100, Counted: true} })
	waive := &WaiveNonHeap{Waivers: []Waiver{{DriverID: id, Waived: true}}}
	resume := &WaiveNonHeap{Waivers: []Waiver{{DriverID: id}}}
	h.notes(waive, history.MemoryWaived)
	h.notes(resume)
	h.placeDriver(id, "w")
	equal(t, "memory in use", h.getWorker("w").MemoryUsedMB, 612)
	h.do(waive, nil)
	h.ignored(resume)
	equal(t, "memory in use after the waiver", h.getWorker("w").MemoryUsedMB, 512)
}

func TestWaiverSparesProfilesWithExecutors(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	a := h.app(1, func(a *App) { a.Profiles[0].NonHeap = NonHeap{OverheadMB: 100, Counted: true} })
	waive := &WaiveNonHeap{Waivers: []Waiver{{AppSeq: a.Seq, Profile: 7}, {AppSeq: a.Seq, Waived: true}}}
	h.notes(waive, history.MemoryWaived)
	h.notes(waive)
	equal(t, "memory", h.getApp(a.ID).Profiles[0].MemoryMB, 128)
	h.place(a, "w")
	h.ignored(&WaiveNonHeap{Waivers: []Waiver{{AppSeq: a.Seq}}})
}
