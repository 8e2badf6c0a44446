package utilization

import (
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// Kept is how long a master keeps samples; it takes one at the beginning of each minute.
const Kept = 7 * 24 * time.Hour

// Sample is the whole cluster at one moment. Workers, cores and memory are those of ALIVE workers.
type Sample struct {
	At                int64 `json:"at"` // in milliseconds since the epoch
	Workers           int   `json:"workers"`
	Cores             int   `json:"cores"`
	CoresAllocated    int   `json:"coresAllocated"`
	MemoryMB          int   `json:"memoryMB"`
	MemoryAllocatedMB int   `json:"memoryAllocatedMB"`
	// Used is what executors and drivers really used; nil if that was not known, see Snapshot.Cluster.
	Used        *Amount `json:"used,omitempty"`
	AppsRunning int     `json:"appsRunning"`
	AppsWaiting int     `json:"appsWaiting"`
	CoresWaited int     `json:"coresWaited"` // see coresWaited
	// Queues is nil if queues were disabled, and in most samples that are older than a day.
	Queues *QueueShares `json:"queues,omitempty"`
}

// NewSample returns the sample of a state and what is measured at the same time.
func NewSample(state *fsm.State, measured *Snapshot, at time.Time) Sample {
	s := Sample{At: at.UnixMilli(), CoresWaited: coresWaited(state)}
	for w := range state.Workers() {
		if w.State == fsm.WorkerAlive {
			s.Workers++
			s.Cores += w.Cores
			s.CoresAllocated += w.CoresUsed
			s.MemoryMB += w.MemoryMB
			s.MemoryAllocatedMB += w.MemoryUsedMB
		}
	}
	if used, known := measured.Cluster(state); known {
		s.Used = &used
	}
	for a := range state.Apps() {
		if a.State == fsm.AppWaiting {
			s.AppsWaiting++
		} else {
			s.AppsRunning++
		}
	}
	return s
}

// coresWaited returns how many cores drivers and applications wait for. An application without a
// limit always takes more, so it waits only while it has no executor, and then for one.
func coresWaited(state *fsm.State) int {
	sum := 0
	for d := range state.WaitingDrivers() {
		sum += d.Cores
	}
	for a := range state.AppsWantingExecutors() {
		left := a.CoresLeft()
		for i := range a.Profiles {
			p := &a.Profiles[i]
			each := max(1, p.Cores)
			executors := min(p.Target-p.Live, left/each)
			if p.Target >= fsm.Unlimited && a.MaxCores >= fsm.Unlimited || p.Cores == 0 {
				executors = 0
				if a.Cores == 0 {
					executors = 1
				}
			}
			if executors > 0 {
				sum, left = sum+executors*each, left-executors*each
			}
		}
	}
	return sum
}

// History is the samples of the last 7 days, oldest first. It must not be changed. Minutes in which
// no master led, or none was running, are missing: two samples are then more than a minute apart.
type History []Sample

// Since returns the samples from a time on.
func (h History) Since(t time.Time) History {
	i, _ := slices.BinarySearchFunc(h, t.UnixMilli(), func(s Sample, at int64) int { return int(s.At - at) })
	return h[i:]
}
