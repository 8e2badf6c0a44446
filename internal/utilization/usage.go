package utilization

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// Snapshot is the last measurement of every worker that was heard from lately. A nil Snapshot is
// empty. It must not be changed.
type Snapshot struct {
	Workers map[string]*Worker `json:"workers"` // by id
}

// Amount is what processes use: a worker, an executor or a driver, each with all its descendants,
// or a sum of them.
type Amount struct {
	Cores       float64 `json:"cores"`       // CPU time in each second
	MemoryBytes int64   `json:"memoryBytes"` // resident
}

func (a *Amount) add(b Amount) {
	a.Cores += b.Cores
	a.MemoryBytes += b.MemoryBytes
}

// Worker is one measurement of a worker. The embedded Amount is the sum of its executors and
// drivers.
type Worker struct {
	Measured int64 `json:"measured"` // when the leader received it, in milliseconds since the epoch
	Amount
	Disk          *Disk          `json:"disk,omitempty"` // of the work directory
	GPUs          []GPU          `json:"gpus,omitempty"`
	Executors     []Executor     `json:"executors"`
	Drivers       []Driver       `json:"drivers"`
	DiskConsumers []DiskConsumer `json:"diskConsumers,omitempty"` // largest first
}

// DiskConsumer is the work and scratch space that an application or a run of a driver uses on a worker.
type DiskConsumer struct {
	App   string `json:"app,omitempty"`
	Run   string `json:"run,omitempty"` // set in place of App
	Bytes int64  `json:"bytes"`         // allocated, on all disks
	Files int64  `json:"files"`
}

// Disk is the space on a disk, in bytes. Free is what ordinary users can still write.
type Disk struct {
	Free  int64 `json:"freeBytes"`
	Total int64 `json:"totalBytes"`
}

// GPU is one device of a worker.
type GPU struct {
	// Address is that of the worker's resource "gpu", as in fsm.Executor.Resources; the index of the
	// device if the worker does not offer it.
	Address     string  `json:"address"`
	Load        float64 `json:"load"` // share of the time in which it was busy, 0 to 1
	MemoryBytes int64   `json:"memoryBytes"`
	MemoryTotal int64   `json:"memoryTotalBytes"`
}

// Executor is what an executor uses.
type Executor struct {
	App string `json:"app"`
	ID  int    `json:"id"`
	Amount
	// BorrowedBytes is the part of MemoryBytes that an elastic heap holds above the request and its overhead.
	BorrowedBytes int64 `json:"borrowedBytes,omitempty"`
}

// Driver is what a run of a driver uses.
type Driver struct {
	Run string `json:"run"`
	Amount
	BorrowedBytes int64 `json:"borrowedBytes,omitempty"` // see Executor
}

// Worker returns the last measurement of a worker, or nil if there is none.
func (s *Snapshot) Worker(id string) *Worker {
	if s == nil {
		return nil
	}
	return s.Workers[id]
}

// Executor returns what an executor uses, and whether that is known.
func (s *Snapshot) Executor(e *fsm.Executor) (Amount, bool) {
	if w := s.Worker(e.WorkerID); w != nil {
		i := slices.IndexFunc(w.Executors, func(u Executor) bool { return u.ID == e.ID && u.App == e.AppID })
		if i >= 0 {
			return w.Executors[i].Amount, true
		}
	}
	return Amount{}, false
}

// Driver returns what the present run of a driver uses, and whether that is known.
func (s *Snapshot) Driver(d *fsm.Driver) (Amount, bool) {
	if w := s.Worker(d.WorkerID); w != nil {
		if i := slices.IndexFunc(w.Drivers, func(u Driver) bool { return u.Run == d.RunID }); i >= 0 {
			return w.Drivers[i].Amount, true
		}
	}
	return Amount{}, false
}

// App returns what the executors of an application use together, and whether that is known of any.
func (s *Snapshot) App(state *fsm.State, a *fsm.App) (sum Amount, known bool) {
	for e := range state.Executors(a) {
		if u, ok := s.Executor(e); ok {
			sum.add(u)
			known = true
		}
	}
	return sum, known
}

// DiskBytes returns the work and scratch space on all workers of an application or a run of a driver.
func (s *Snapshot) DiskBytes(id string) (sum int64) {
	if s == nil || id == "" {
		return 0
	}
	for _, w := range s.Workers {
		for _, c := range w.DiskConsumers {
			if c.App == id || c.Run == id {
				sum += c.Bytes
			}
		}
	}
	return sum
}

// Sum sets the worker's own Amount.
func (w *Worker) Sum() {
	w.Amount = Amount{}
	for _, e := range w.Executors {
		w.add(e.Amount)
	}
	for _, d := range w.Drivers {
		w.add(d.Amount)
	}
}

// GPU returns the device with an address of the worker's resource "gpu", or nil.
func (w *Worker) GPU(address string) *GPU {
	if w == nil {
		return nil
	}
	if i := slices.IndexFunc(w.GPUs, func(g GPU) bool { return g.Address == address }); i >= 0 {
		return &w.GPUs[i]
	}
	return nil
}

// Cluster returns what all ALIVE workers use together. It is not known if more than a tenth of the
// allocated cores are on workers without a measurement, since the sum would then be misleading.
func (s *Snapshot) Cluster(state *fsm.State) (sum Amount, known bool) {
	allocated, unmeasured := 0, 0
	for w := range state.Workers() {
		if w.State != fsm.WorkerAlive {
			continue
		}
		allocated += w.CoresUsed
		if u := s.Worker(w.ID); u != nil {
			sum.add(u.Amount)
			known = true
		} else {
			unmeasured += w.CoresUsed
		}
	}
	const tenth = 10
	return sum, known && tenth*unmeasured <= allocated
}
