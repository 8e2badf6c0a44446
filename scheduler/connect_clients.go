package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// placeClients returns placements for the Connect clients that need no core and that a plan leaves waiting. A pass
// visits only workers with a free core, and a client's own server may hold them all.
func placeClients(s *fsm.State, set Settings, in Input, plan *fsm.ApplyPlan) (placed []fsm.DriverPlacement) {
	if len(waitingClients(s)) == 0 {
		return nil
	}
	s = s.Assume(plan)
	b, closed := newAccounts(s, set, in.At), closedWorkers(s)
	var rooms []room
	for w := range s.Workers() {
		if w.State == fsm.WorkerAlive && !closed[w.ID] && (in.Exclude == nil || !in.Exclude(w.ID)) {
			rooms = append(rooms, unreservedRoom(w))
		}
	}
	for _, q := range waitingClients(s) {
		for ; q.First != nil; q.Next() {
			r := b.driverRequest(q.First)
			if r.driver.Cores > 0 || b.blocker(r) != permitted {
				continue
			}
			free := mostMemory(rooms, r)
			if free == nil {
				break
			}
			free.subtract(0, r.MemoryMB, r.Resources, 1)
			if b.drivers++; r.user != nil {
				b.add(r.user, 1, r.driver.Holdings())
			}
			placed = append(placed, fsm.DriverPlacement{DriverID: r.driver.ID, WorkerID: free.w.ID})
		}
	}
	return placed
}

// waitingClients returns the waiting Connect clients by shape; none if the waiting drivers have too many shapes.
func waitingClients(s *fsm.State) []fsm.DriverQueue {
	if s.WaitingDriverCount() == 0 {
		return nil
	}
	queues, ok := s.DriverQueues(maxShapes)
	return slices.DeleteFunc(queues, func(q fsm.DriverQueue) bool { return !ok || q.First.Client == nil })
}

// mostMemory returns the worker with the most free memory that can run a request without a core, or nil.
func mostMemory(rooms []room, r *request) (best *room) {
	for i := range rooms {
		if c := &rooms[i]; c.holds(&r.Shape, 0) && suits(c.w, &r.Shape) && !r.failedToStartOn(c.w) &&
			(best == nil || c.memory > best.memory) {
			best = c
		}
	}
	return best
}
