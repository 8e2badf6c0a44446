package health

import (
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// replaceable returns the applications whose executors and shuffle files on a worker may be given up after a
// silence, provided that their drivers respond. all reports whether nothing else on the worker is worth
// waiting for.
func (m *Monitor) replaceable(s *fsm.State, w *fsm.Worker, silence time.Duration) (apps []*fsm.App, all bool) {
	all = true
	for d := range s.DriversOn(w.ID) {
		all = all && heldIfLost(d, w)
	}
	users, needs := executorUsers(s, w) // first, since only some drivers are probed at a time
	for _, a := range s.ShuffleUsers(w) {
		if needs[a.Seq] == nil {
			users = append(users, a)
		}
	}
	for _, a := range users {
		if driverFenced(s, a, w, silence) || m.benefits(s, a, w, needs[a.Seq], silence) {
			apps = append(apps, a)
		}
	}
	return apps, all && len(apps) == len(users)
}

// executorUsers returns the applications with executors on a worker, and the profiles of those by App.Seq.
func executorUsers(s *fsm.State, w *fsm.Worker) (apps []*fsm.App, profiles map[uint64][]int) {
	profiles = map[uint64][]int{}
	for e := range s.ExecutorsOn(w.ID) {
		if a, ok := s.AppWithSeq(e.AppSeq); ok && profiles[e.AppSeq] == nil {
			apps = append(apps, a)
		}
		if !slices.Contains(profiles[e.AppSeq], e.Profile) {
			profiles[e.AppSeq] = append(profiles[e.AppSeq], e.Profile)
		}
	}
	return apps, profiles
}

// heldIfLost reports whether the loss of its worker ends nothing of a driver: it is held for the worker's
// lease, and continues if the worker returns. A pool stops a lost worker, so that one never returns.
func heldIfLost(d *fsm.Driver, w *fsm.Worker) bool {
	return (d.Supervise || d.Leased()) && w.DriverLeaseMS > 0 && w.Pool == ""
}

// driverFenced reports whether a worker has been silent for so long that it has stopped an application's driver.
func driverFenced(s *fsm.State, a *fsm.App, w *fsm.Worker, silence time.Duration) bool {
	d, ok := s.DriverOf(a)
	return ok && d.WorkerID == w.ID && heldIfLost(d, w) && silence.Milliseconds() >= w.DriverLeaseMS
}

// benefits reports whether an application gains from the loss of its executors of some profiles on a worker.
// Spark repeats tasks by design. A command may not be safe to run twice, so native executors are kept.
func (m *Monitor) benefits(s *fsm.State, a *fsm.App, w *fsm.Worker, profiles []int, silence time.Duration) bool {
	limit := time.Duration(a.Admission.ReplaceAfterMS) * time.Millisecond
	if a.Workload() == fsm.WorkloadNative || silence < limit || limit >= m.timeout {
		return false
	}
	if d, ok := s.DriverOf(a); ok && d.WorkerID == w.ID {
		return false
	}
	return len(profiles) == 0 || w.Pool != "" || // a pool starts another worker
		slices.ContainsFunc(profiles, func(id int) bool { return m.runsElsewhere(s, a, id) || m.hasRoom(s, a, id) })
}

// runsElsewhere reports whether an executor of a profile on a responsive worker can take over the tasks.
func (m *Monitor) runsElsewhere(s *fsm.State, a *fsm.App, profile int) bool {
	for e := range s.Executors(a) {
		live := e.State == fsm.ExecutorLaunching || e.State == fsm.ExecutorRunning
		if live && e.Profile == profile && !m.suspected(e.WorkerID) {
			return true
		}
	}
	return false
}

// hasRoom reports whether an executor of a profile fits on a usable worker.
func (m *Monitor) hasRoom(s *fsm.State, a *fsm.App, profile int) bool {
	p, ok := a.Profile(profile)
	if !ok {
		return false
	}
	shape := a.Shape(p)
	if queues := s.QueueConfig(); queues != nil {
		q, _ := queues.Queue(a.Admission.Queue)
		shape = shape.In(q)
	}
	free := s.FreeWorkersByCores(true)
	for w, ok := free.Next(); ok && w.CoresFree() >= shape.Cores; w, ok = free.Next() {
		lacks := func(r fsm.ResourceAmount) bool { return w.ResourcesFree(r.Name) < r.Amount }
		if w.MemoryFreeMB() >= shape.MemoryMB && w.Runs(shape.Build) && w.HasLabels(shape.Labels) &&
			!slices.ContainsFunc(shape.Resources, lacks) && !w.DiskFull() && !m.Avoided(w.ID) {
			return true
		}
	}
	return false
}

func (m *Monitor) suspected(workerID string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	h, ok := m.workers[workerID]
	return ok && h.suspicion != nil
}
