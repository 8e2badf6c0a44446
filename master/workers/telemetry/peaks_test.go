package telemetry

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestPeaksAreCommittedOnlyWhenTheyGrow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := fsmtest.New(t)
		m.Worker("w")
		a := m.App(1)
		m.Place(a, "w")
		entries := 0
		r := NewPeakRecorder(PeaksDeps{Log: fsmtest.Logger(), Replica: &fsmtest.Replica{OnState: m.State,
			OnPropose: func(_ context.Context, c fsm.Command, result any) error {
				entries++
				return m.Try(c, result)
			}}})
		go r.Run(t.Context())
		for i, step := range []struct {
			worker                   string
			resident, live, borrowed int64 // MiB
			entries                  int
			want                     fsm.MemoryPeaks
		}{
			{"w", 5, 0, 0, 0, fsm.MemoryPeaks{}},
			{"other", 900, 100, 0, 0, fsm.MemoryPeaks{}},
			{"w", -1, 100, 0, 0, fsm.MemoryPeaks{}},
			{"w", 900, 100, 0, 1, fsm.MemoryPeaks{ResidentMB: 960, LiveMB: 128}},
			{"w", 950, 120, 0, 1, fsm.MemoryPeaks{ResidentMB: 960, LiveMB: 128}},
			{"w", 300, 50, 0, 1, fsm.MemoryPeaks{ResidentMB: 960, LiveMB: 128}},
			{"w", 1500, 50, 500, 2, fsm.MemoryPeaks{ResidentMB: 1536, LiveMB: 128, BorrowedMB: 512}},
		} {
			r.Put(step.worker, &clusterpb.WorkerUsage{Executors: []*clusterpb.ExecutorUsage{{AppId: a.ID,
				Usage: &clusterpb.ProcessUsage{MemoryBytes: step.resident << 20, LiveHeapMb: uint32(step.live),
					BorrowedBytes: step.borrowed << 20}}}})
			time.Sleep(2 * peaksInterval) // virtual time
			synctest.Wait()
			now, _ := m.State().App(a.ID)
			if got := now.Peaks.Value(); got != step.want || entries != step.entries {
				t.Errorf("step %d: %+v after %d entries, want %+v after %d", i, got, entries, step.want, step.entries)
			}
		}
	})
}
