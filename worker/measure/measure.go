package measure

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/lib/taskthread"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// interval is the time between two measurements.
const interval = 2 * time.Second

// Config of a Meter.
type Config struct {
	Log     *slog.Logger
	WorkDir string
	GPUs    []string // addresses of the worker's resource "gpu"
	Running func() []Process
	// DiskConsumers returns the disk usage of applications and drivers; may be nil.
	DiskConsumers func() []*clusterpb.DiskConsumer
}

// Process is a process that a worker has started: that of an executor, or of a run of a driver.
type Process struct {
	PID        int // it leads a session
	AppID      string
	ExecutorID int
	RunID      string // "" for an executor
	// BorrowsAbove is the memory in bytes above which the process has a loan; 0 if its heap is fixed.
	BorrowsAbove int64
	// HeapBorrowsAbove is the size in bytes that its heap must also exceed for a loan.
	HeapBorrowsAbove int64
	NonHeap          fsm.NonHeap // never part of a loan
}

// Meter measures until Run ends.
type Meter struct {
	cfg  Config
	last atomic.Pointer[clusterpb.WorkerUsage]
	gpus atomic.Pointer[[]*clusterpb.GpuUsage] // as last read; nil before

	measured time.Time             // when cpu was read
	cpu      map[int]time.Duration // total of each process in Running with its descendants, by PID
	tasks    map[int]activity      // of each executor, by PID
	heaps    map[int]heapWatch     // by PID
}

// New returns a Meter that has measured nothing yet.
func New(cfg Config) *Meter { return &Meter{cfg: cfg, cpu: map[int]time.Duration{}} }

// Last returns the last measurement, or nil. It must not be changed.
func (m *Meter) Last() *clusterpb.WorkerUsage { return m.last.Load() }

// Run measures until ctx ends.
func (m *Meter) Run(ctx context.Context) {
	var gpus sync.WaitGroup
	gpus.Go(func() { m.watchGPUs(ctx) })
	defer gpus.Wait()
	m.measured = time.Now()
	for delay.For(ctx, interval) {
		m.last.Store(m.measure())
	}
}

func (m *Meter) measure() *clusterpb.WorkerUsage {
	out := &clusterpb.WorkerUsage{Disk: diskUsage(m.cfg.WorkDir)}
	if gpus := m.gpus.Load(); gpus != nil {
		out.Gpus = *gpus
	}
	if m.cfg.DiskConsumers != nil {
		out.DiskConsumers = m.cfg.DiskConsumers()
	}
	running := m.cfg.Running()
	trees := make([]tree, len(running))
	if len(running) > 0 {
		trees = sumTrees(procstat.All(), running)
	}
	now := time.Now()
	elapsed := now.Sub(m.measured)
	cpu := make(map[int]time.Duration, len(running))
	tasks := make(map[int]activity, len(running))
	heaps := make(map[int]heapWatch, len(running))
	for i, p := range running {
		t := trees[i]
		if t.processes == 0 {
			continue // it has just ended
		}
		// A process that was not there at the last measurement has used all of its time since.
		used := max(t.cpu-m.cpu[p.PID], 0)
		cpu[p.PID] = t.cpu
		u := &clusterpb.ProcessUsage{Cores: used.Seconds() / elapsed.Seconds(), MemoryBytes: t.resident,
			BorrowedBytes: borrowed(p)}
		heaps[p.PID] = m.heaps[p.PID].observe(p, t, elapsed, u)
		if p.RunID != "" {
			out.Drivers = append(out.Drivers, &clusterpb.DriverUsage{RunId: p.RunID, Usage: u,
				Activity: m.serverActivity(p.RunID)})
		} else {
			tasks[p.PID] = m.tasks[p.PID].observe(taskthread.Read(p.PID), now)
			out.Executors = append(out.Executors, &clusterpb.ExecutorUsage{AppId: p.AppID,
				ExecutorId: int32(p.ExecutorID), Usage: u, Activity: tasks[p.PID].proto(now),
				Loss: m.lossOf(p, tasks[p.PID].last)})
		}
	}
	m.measured, m.cpu, m.tasks, m.heaps = now, cpu, tasks, heaps
	return out
}

// serverActivity returns whether an on-demand server is idle; nil for other drivers.
func (m *Meter) serverActivity(runID string) *clusterpb.ServerActivity {
	if idle, known := serverjar.ReadActivity(filepath.Join(m.cfg.WorkDir, runID)); known {
		return &clusterpb.ServerActivity{Idle: idle}
	}
	return nil
}

// tree is the sum of a process and its descendants.
type tree struct {
	processes int
	cpu       time.Duration // also of those that have ended
	resident  int64
	children  int64 // the part of resident that is not the root's
}

// sumTrees returns the tree of each root.
func sumTrees(all []procstat.Stat, roots []Process) []tree {
	trees := make([]tree, len(roots))
	leaders := make([]int, len(roots))
	for i, r := range roots {
		leaders[i] = r.PID
	}
	for root, s := range procstat.Trees(all, leaders) {
		t := &trees[root]
		t.processes++
		t.cpu += s.CPU + s.EndedCPU
		t.resident += s.Resident
		if s.PID != leaders[root] {
			t.children += s.Resident
		}
	}
	return trees
}

// diskUsage returns the space of a directory's disk, or nil if it cannot be read.
func diskUsage(dir string) *clusterpb.DiskUsage {
	space, err := diskspace.Of(dir)
	if err != nil {
		return nil
	}
	return &clusterpb.DiskUsage{FreeBytes: space.Free, TotalBytes: space.Size}
}
