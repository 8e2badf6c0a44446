package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// A protected executor is never killed for other work, see fsm.Loss. It is decommissioned only if it can then exit by
// itself: after its commands, or after its blocks have migrated. Everything that takes capacity decides by this file.

// canYield reports whether an executor that is decommissioned would exit by itself without a loss, provided that its
// application keeps another executor. A barrier stage would complete too, but the next one would lack its slots.
func canYield(e *fsm.Executor) bool {
	return e.Loss == fsm.LossNone || e.Loss == fsm.LossCommand || e.Loss == fsm.LossBlocks
}

// isStuck reports whether a preempted executor has outlasted its grace period, and cannot be expected to exit.
func isStuck(e *fsm.Executor) bool { return e.Deferred() && e.Loss != fsm.LossCommand }

// isMigrating reports whether a preempted executor is moving its blocks to others, within its grace period.
func isMigrating(e *fsm.Executor) bool {
	return e.Preempting() && e.Loss == fsm.LossBlocks && !e.Deferred()
}

// isLastHost reports whether the blocks of an application would have nowhere to go without an executor, if some other
// running executors leave too.
func isLastHost(s *fsm.State, a *fsm.App, e *fsm.Executor, leaving int) bool {
	return e.State == fsm.ExecutorRunning && a.Running-leaving <= 1 && holdsData(s, a)
}

// holdsData reports whether an executor of an application has cached or locally checkpointed blocks.
func holdsData(s *fsm.State, a *fsm.App) bool {
	for e := range s.Executors(a) {
		if e.Protected() && e.Loss.IsData() {
			return true
		}
	}
	return false
}

// yieldingPart returns those of some live executors that can be decommissioned together, in their order. If an
// application must keep one, that is the last of them with blocks.
func yieldingPart(s *fsm.State, executors []*fsm.Executor) []*fsm.Executor {
	blocksLast := slices.Clone(executors)
	slices.SortStableFunc(blocksLast, func(a, b *fsm.Executor) int {
		return compareBools(a.Protected(), b.Protected())
	})
	leaving := map[uint64]int{} // running executors, by App.Seq
	stays := map[*fsm.Executor]bool{}
	for _, e := range blocksLast {
		a, _ := s.AppWithSeq(e.AppSeq)
		if !canYield(e) || isLastHost(s, a, e, leaving[a.Seq]) {
			stays[e] = true
		} else if e.State == fsm.ExecutorRunning {
			leaving[a.Seq]++
		}
	}
	return slices.DeleteFunc(slices.Clone(executors), func(e *fsm.Executor) bool { return stays[e] })
}

// heldExecutorsToRelease returns the executors of a held application that are to be decommissioned now. Its blocks
// first migrate to one executor. That one follows, so that it gets no more tasks, and keeps them. It stays as it is if
// it would leave no capacity for the executor that the application needs when it is resumed.
func heldExecutorsToRelease(s *fsm.State, a *fsm.App) []*fsm.Executor {
	var live []*fsm.Executor
	migrates := false
	for e := range s.Executors(a) {
		if isLive(e) && canYield(e) {
			live = append(live, e)
		}
		migrates = migrates || isMigrating(e)
	}
	if len(live) == 1 && !migrates && leavesRoomForSuccessor(s, a, live[0]) {
		return live
	}
	return yieldingPart(s, live)
}

// leavesRoomForSuccessor reports whether an application could run another executor beside one that keeps its memory
// and custom resources, once all other work has completed.
func leavesRoomForSuccessor(s *fsm.State, a *fsm.App, e *fsm.Executor) bool {
	q := s.Queue(a.Admission.Queue)
	profile, _ := a.Profile(e.Profile)
	shape := a.Shape(profile).In(q)
	driver, hasDriver := s.DriverOf(a)
	needed := fsm.Amount{}.Plus(2, fsm.AmountOf(0, shape.MemoryMB, shape.Resources))
	if hasDriver {
		needed.MemoryMB += driver.MemoryMB
	}
	limit := q.Max.Of(s.MaxCapacity()).Min(q.MaxPerUser.Of(s.MaxCapacity()))
	if needed.Min(limit) != needed {
		return false
	}
	for w := range s.Workers() {
		copies := 1
		if w.ID == e.WorkerID {
			copies = 2
		}
		memoryMB := copies * shape.MemoryMB
		if hasDriver && driver.WorkerID == w.ID {
			memoryMB += driver.MemoryMB
		}
		isShort := func(r fsm.ResourceAmount) bool { return len(w.Resources[r.Name]) < copies*r.Amount }
		hasRoom := w.MemoryMB >= memoryMB && !slices.ContainsFunc(shape.Resources, isShort)
		if hasRoom && w.State == fsm.WorkerAlive && isFeasible(w, &shape) && largeEnough(w, &shape) {
			return true
		}
	}
	return false
}
