package scheduler

import (
	"maps"

	"github.com/firesteel/firesteel/fsm"
)

// freeCapacity is capacity on one worker. Borrowed memory is not part of it. It is negative while reservations wait
// for preempted executors, and if loans exceed the free memory.
type freeCapacity struct {
	w      *fsm.Worker
	cores  int
	memory int
	taken  map[string]int // addresses of custom resources that are free in the state, but not available
}

func freeOn(w *fsm.Worker) freeCapacity {
	return freeCapacity{w: w, cores: w.CoresFree(), memory: w.MemoryAvailableMB()}
}

// unreservedOn returns the free capacity that any request may use.
func unreservedOn(w *fsm.Worker) freeCapacity {
	cores, memory, resources := w.ReservedForOthers("")
	return freeCapacity{w: w, cores: w.CoresFree() - cores, memory: w.MemoryAvailableMB() - memory, taken: resources}
}

func (s freeCapacity) clone() freeCapacity {
	s.taken = maps.Clone(s.taken)
	return s
}

// free returns the number of available addresses of a custom resource.
func (s *freeCapacity) free(name string) int { return s.w.ResourcesFree(name) - s.taken[name] }

// hasResources reports whether the needs fit n times.
func (s *freeCapacity) hasResources(needs []fsm.ResourceAmount, n int) bool {
	for i := range needs {
		if s.free(needs[i].Name) < n*needs[i].Amount {
			return false
		}
	}
	return true
}

// isOverdrawn reports whether cores, memory or one of some custom resources is negative.
func (s *freeCapacity) isOverdrawn(resources []fsm.ResourceAmount) bool {
	return s.cores < 0 || s.memory < 0 || !s.hasResources(resources, 0)
}

// holds reports whether a shape fits with this many cores.
func (s *freeCapacity) holds(n *fsm.Shape, cores int) bool {
	return s.cores >= cores && s.memory >= n.MemoryMB && s.hasResources(n.Resources, 1)
}

// subtract takes cores, memory, and custom resources a number of times. Negative numbers give back.
func (s *freeCapacity) subtract(cores, memory int, resources []fsm.ResourceAmount, times int) {
	s.cores -= cores
	s.memory -= memory
	for _, r := range resources {
		put(&s.taken, r.Name, s.taken[r.Name]+r.Amount*times)
	}
}

// vacate adds (n = 1) or takes back (n = -1) what an executor holds.
func (s *freeCapacity) vacate(e *fsm.Executor, n int) {
	s.cores += n * s.w.CoresHeldBy(e)
	s.memory += n * e.MemoryMB
	for name, addresses := range e.Resources {
		put(&s.taken, name, s.taken[name]-n*len(addresses))
	}
}
