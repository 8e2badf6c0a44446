package telemetry

import (
	"cmp"
	"context"
	"log/slog"
	"math/bits"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// peaksInterval is the time for which peaks are collected, and peaksBatch the most in one log entry.
	peaksInterval = 2 * time.Second
	peaksBatch    = 2000
	// negligibleMB is the resident memory below which nothing is recorded.
	negligibleMB = 64
)

// PeaksDeps is what a PeakRecorder needs from its leader.
type PeaksDeps struct {
	fsm.Replica
	Log *slog.Logger
}

// PeakRecorder commits the memory peaks of Spark's executors and drivers. Values are rounded up, so a process
// causes a log entry only while it grows, and all processes share one entry in each interval.
type PeakRecorder struct {
	deps PeaksDeps
	wake chan struct{}

	mu      sync.Mutex
	pending map[fsm.ProcessPeaks]fsm.MemoryPeaks // the keys have no Peaks
}

// NewPeakRecorder returns a PeakRecorder for one term.
func NewPeakRecorder(d PeaksDeps) *PeakRecorder {
	return &PeakRecorder{deps: d, wake: make(chan struct{}, 1), pending: map[fsm.ProcessPeaks]fsm.MemoryPeaks{}}
}

// Put takes a worker's measurement. Processes that the state does not have on that worker are ignored.
func (r *PeakRecorder) Put(workerID string, m *clusterpb.WorkerUsage) {
	s := r.deps.State()
	for _, u := range m.GetExecutors() {
		if a, ok := s.App(u.GetAppId()); ok && !a.RunsTasks() {
			if e, ok := s.Executor(a, int(u.GetExecutorId())); ok && e.WorkerID == workerID {
				r.raise(fsm.ProcessPeaks{AppSeq: a.Seq, Executor: e.ID}, e.Peaks, peaksOf(u.GetUsage()))
			}
		}
	}
	for _, u := range m.GetDrivers() {
		d, ok := s.Driver(u.GetRunId())
		if ok && d.WorkerID == workerID && d.State == fsm.DriverRunning && d.Workload().HasPeaks() {
			r.raise(fsm.ProcessPeaks{DriverID: d.ID}, d.Peaks, peaksOf(u.GetUsage()))
		}
	}
}

func (r *PeakRecorder) raise(process fsm.ProcessPeaks, stored *fsm.MemoryPeaks, measured fsm.MemoryPeaks) {
	if measured.ResidentMB < negligibleMB || stored.Max(measured) == stored.Value() {
		return
	}
	r.mu.Lock()
	r.pending[process] = measured.Max(r.pending[process])
	r.mu.Unlock()
	mailbox.Signal(r.wake)
}

func peaksOf(u *clusterpb.ProcessUsage) fsm.MemoryPeaks {
	return fsm.MemoryPeaks{ResidentMB: roundUp(size(u.GetMemoryBytes()) >> 20),
		LiveMB: roundUp(int64(u.GetLiveHeapMb())), BorrowedMB: roundUp(size(u.GetBorrowedBytes()) >> 20),
		ChildrenMB: roundUp(int64(u.GetChildrenMb())), Worked: u.GetWorked()}
}

// roundUp rounds MiB up to a multiple of 32, or to four significant bits if that is coarser.
func roundUp(mb int64) int {
	mb = min(mb, 1<<30)
	step := int64(1) << max(bits.Len64(uint64(mb))-4, 5)
	return int((mb + step - 1) / step * step)
}

// Run commits peaks until ctx ends.
func (r *PeakRecorder) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		}
		for batch := range slices.Chunk(r.take(), peaksBatch) {
			c := &fsm.RecordMemoryPeaks{Processes: batch, At: time.Now().UnixMilli()}
			if err := r.deps.Propose(ctx, c, nil); err != nil { // a lasting peak is in the next measurement
				r.deps.Log.Debug("memory peaks not recorded", "error", err)
			}
		}
		delay.For(ctx, peaksInterval)
	}
}

// take removes the pending peaks. They are sorted, so that the loans of an application become one event.
func (r *PeakRecorder) take() (all []fsm.ProcessPeaks) {
	r.mu.Lock()
	pending := r.pending
	r.pending = map[fsm.ProcessPeaks]fsm.MemoryPeaks{}
	r.mu.Unlock()
	for p, peaks := range pending {
		p.Peaks = peaks
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b fsm.ProcessPeaks) int {
		return cmp.Or(cmp.Compare(a.AppSeq, b.AppSeq), cmp.Compare(a.Executor, b.Executor))
	})
	return all
}
