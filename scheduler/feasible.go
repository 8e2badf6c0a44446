package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// isFeasible reports whether a worker has the Spark version and the labels of a shape, and serves its owner.
func isFeasible(w *fsm.Worker, n *fsm.Shape) bool {
	return w.CanStart(n.Release) && w.Accepts(n)
}

// Fits reports whether a request of a shape can be placed on a worker now, beside its loans and reservations.
func Fits(w *fsm.Worker, n fsm.Shape) bool {
	free := unreservedOn(w)
	return w.State == fsm.WorkerAlive && isFeasible(w, &n) && free.holds(&n, n.Cores)
}

// largeEnough reports whether a shape would fit on a worker if that were empty.
func largeEnough(w *fsm.Worker, n *fsm.Shape) bool {
	for _, r := range n.Resources {
		if len(w.Resources[r.Name]) < r.Amount {
			return false
		}
	}
	return w.Cores >= n.Cores && w.MemoryMB >= n.MemoryMB
}

// couldRun reports whether a worker could run a shape if it were empty and sound. A shape without a build needs none.
func couldRun(w *fsm.Worker, n *fsm.Shape) bool {
	hasBuild := n.Release == "" || w.Runs(n.Release)
	return largeEnough(w, n) && w.Accepts(n) && hasBuild
}

// wholeShape returns the shape that takes all of a worker.
func wholeShape(w *fsm.Worker) *fsm.Shape {
	whole := &fsm.Shape{Cores: w.Cores, MemoryMB: w.MemoryMB}
	for name, addresses := range w.Resources {
		whole.Resources = append(whole.Resources, fsm.ResourceAmount{Name: name, Amount: len(addresses)})
	}
	return whole
}

// feasibleWorkers remembers the searches for a shape, so that successive drivers do not each visit all workers.
type feasibleWorkers struct {
	lastMatch *fsm.Worker
	// all has the registered workers that could run the shape, once a long search has made it worth listing them.
	all    []*fsm.Worker
	listed bool
}

// anyWorker reports whether one of the counted workers could run a shape, and meets a condition.
func (b *accounts) anyWorker(counted availability, shape *fsm.Shape, condition func(*fsm.Worker) bool) bool {
	key := b.keys.signature(shape)
	known, ok := b.feasible[string(key)]
	if !ok {
		known = &feasibleWorkers{}
		put(&b.feasible, string(key), known)
	}
	matches := func(w *fsm.Worker) bool {
		if !couldRun(w, shape) || !condition(w) || b.availabilityOf(w, shape.Release)&counted == 0 {
			return false
		}
		known.lastMatch = w
		return true
	}
	matchesAgain := known.lastMatch != nil && matches(known.lastMatch)
	if matchesAgain || known.search(b.state, shape, matches) {
		return true
	}
	return counted&expected != 0 && slices.ContainsFunc(poolsFor(b.state, shape), func(p *fsm.Pool) bool {
		return slices.ContainsFunc(b.futureWorkersOf(p), matches)
	})
}

func (f *feasibleWorkers) search(s *fsm.State, shape *fsm.Shape, matches func(*fsm.Worker) bool) bool {
	if !f.listed {
		visited := 0
		f.all = f.all[:0]
		for w := range s.Workers() {
			if visited++; visited <= maxProbes && matches(w) {
				return true
			}
			if couldRun(w, shape) {
				f.all = append(f.all, w)
			}
		}
		f.listed = true
	}
	return slices.ContainsFunc(f.all, matches)
}
