package telemetry

import (
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// maxGPUs bounds the devices of a worker, as worker/measure does.
const maxGPUs = 64

// maxAge is how long a measurement counts. Workers measure every 2 s, see worker/measure.
const maxAge = 15 * time.Second

// Table is the last measurement of each worker, as the leader of one term has received it.
type Table struct {
	state func() *fsm.State

	mu      sync.Mutex
	workers map[string]*utilization.Worker // by id; replaced, not changed
}

// NewTable returns an empty Table.
func NewTable(state func() *fsm.State) *Table {
	return &Table{state: state, workers: map[string]*utilization.Worker{}}
}

// Put replaces a worker's measurement. Executors and drivers that the state does not have on this
// worker are left out, so a worker cannot fill the memory.
func (t *Table) Put(workerID string, m *clusterpb.WorkerUsage) {
	w := workerFromProto(m)
	w.Measured = time.Now().UnixMilli()
	s := t.state()
	running := map[fsm.ExecutorKey]bool{}
	for e := range s.ExecutorsOn(workerID) {
		running[fsm.ExecutorKey{AppID: e.AppID, ID: e.ID}] = true
	}
	executors := w.Executors
	w.Executors = make([]utilization.Executor, 0, min(len(executors), len(running)))
	for _, e := range executors {
		key := fsm.ExecutorKey{AppID: e.App, ID: e.ID}
		if running[key] {
			delete(running, key) // each is counted once
			w.Executors = append(w.Executors, e)
		}
	}
	runs := map[string]bool{}
	for d := range s.DriversOn(workerID) {
		runs[d.RunID] = true
	}
	drivers := w.Drivers
	w.Drivers = make([]utilization.Driver, 0, min(len(drivers), len(runs)))
	for _, d := range drivers {
		if runs[d.Run] {
			delete(runs, d.Run)
			w.Drivers = append(w.Drivers, d)
		}
	}
	w.Sum()
	w.DiskConsumers = liveConsumers(s, workerID, w.DiskConsumers)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.workers[workerID] = w
}

// liveConsumers returns each active application, and each driver that is running on the worker, once.
func liveConsumers(s *fsm.State, workerID string, all []utilization.DiskConsumer) (live []utilization.DiskConsumer) {
	seen := map[string]bool{}
	for _, c := range all {
		_, ok := s.App(c.App)
		if c.Run != "" {
			d, known := s.Driver(c.Run)
			ok = known && c.App == "" && d.RunID == c.Run && d.WorkerID == workerID
		}
		if id := c.App + c.Run; ok && !seen[id] {
			seen[id], live = true, append(live, c)
		}
	}
	return live
}

// Snapshot returns the measurements that still count.
func (t *Table) Snapshot() *utilization.Snapshot {
	s := t.state()
	oldest := time.Now().Add(-maxAge).UnixMilli()
	t.mu.Lock()
	defer t.mu.Unlock()
	out := &utilization.Snapshot{Workers: make(map[string]*utilization.Worker, len(t.workers))}
	for id, u := range t.workers {
		if w, ok := s.Worker(id); !ok || w.State == fsm.WorkerDead || u.Measured < oldest {
			delete(t.workers, id)
			continue
		}
		out.Workers[id] = u
	}
	return out
}

// No process uses more. The bounds keep sums finite.
const (
	maxCores = 1e6
	maxBytes = 1 << 52
)

// amount returns what a message says, without numbers that no process can use.
func amount(cores float64, memoryBytes int64) utilization.Amount {
	return utilization.Amount{Cores: number(cores), MemoryBytes: size(memoryBytes)}
}

func number(n float64) float64 {
	if n >= 0 && n <= maxCores { // false for NaN
		return n
	}
	return 0
}

func size(n int64) int64 {
	if n >= 0 && n <= maxBytes {
		return n
	}
	return 0
}
