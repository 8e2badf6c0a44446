package activity

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// maxReportAge is how long a report counts. Workers measure every 2 s.
const maxReportAge = 10 * time.Second

type workerReport struct {
	received  time.Time
	executors map[fsm.ExecutorKey]Report
	losses    map[fsm.ExecutorKey]fsm.Loss
	servers   map[string]bool // whether each is idle, by driver ID
}

// Report is a clusterpb.ExecutorActivity.
type Report struct {
	Busy, Used bool
	IdleMS     int64
}

// Put replaces the report of a worker. It keeps only executors and servers that the state has on that worker.
func (o *Observer) Put(workerID string, u *clusterpb.WorkerUsage) {
	s := o.deps.State()
	executors := map[fsm.ExecutorKey]Report{}
	reported := map[fsm.ExecutorKey]fsm.Loss{}
	var news []fsm.ExecutorKey
	for _, m := range u.GetExecutors() {
		app, ok := s.App(m.GetAppId())
		if !ok {
			continue
		}
		e, ok := s.Executor(app, int(m.GetExecutorId()))
		if !ok || e.WorkerID != workerID {
			continue
		}
		if a := m.GetActivity(); a != nil {
			executors[e.Key()] = Report{Busy: a.GetBusy(), Used: a.GetUsed(), IdleMS: a.GetIdleMs()}
		}
		loss, ok := losses[m.GetLoss()]
		if !ok { // a missing report does not end a protection
			continue
		}
		reported[e.Key()] = loss
		if loss != e.Loss || loss == fsm.LossStrandedBlocks {
			news = append(news, e.Key())
		}
	}
	servers := map[string]bool{}
	for _, m := range u.GetDrivers() {
		d, ok := s.Driver(m.GetRunId())
		if a := m.GetActivity(); a != nil && ok && d.Workload() == fsm.WorkloadServer && d.WorkerID == workerID {
			servers[d.ID] = a.GetIdle()
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, key := range news {
		o.newLosses[key] = reported[key]
	}
	o.workers[workerID] = workerReport{received: time.Now(), executors: executors, losses: reported, servers: servers}
}

// Executor returns the last report on an executor, if there is a recent one.
func (o *Observer) Executor(e *fsm.Executor) (Report, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	w := o.workers[e.WorkerID]
	r, ok := w.executors[e.Key()]
	return r, ok && IsRecent(w.received)
}

// RanTasks reports whether a worker has seen an executor of an application run a task within a time.
func (o *Observer) RanTasks(s *fsm.State, a *fsm.App, within time.Duration) bool {
	for e := range s.Executors(a) {
		if r, known := o.Executor(e); known && (r.Busy || r.Used && r.IdleMS < within.Milliseconds()) {
			return true
		}
	}
	return false
}

// Server returns whether a server is idle, if there is a recent report on it.
func (o *Observer) Server(d *fsm.Driver) (idle, known bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	w := o.workers[d.WorkerID]
	idle, known = w.servers[d.ID]
	return idle, known && IsRecent(w.received)
}

// Summary is what the reports say about the executors of an application.
type Summary struct {
	Executors int  // that are not decommissioned
	Busy      bool // at least one runs tasks
	Idle      bool // there are some, and all have been idle for long enough
}

// Summarize returns what the reports say about an application, whose executors are idle after idleAfter.
func (o *Observer) Summarize(s *fsm.State, a *fsm.App, idleAfter time.Duration) (sum Summary) {
	idle := 0
	for e := range s.Executors(a) {
		if e.State.Finished() {
			continue
		}
		r, known := o.Executor(e)
		if known && r.Busy {
			return Summary{Executors: sum.Executors + 1, Busy: true}
		}
		if e.State == fsm.ExecutorDecommissioned {
			continue
		}
		sum.Executors++
		if known && r.IdleMS >= idleAfter.Milliseconds() {
			idle++
		}
	}
	sum.Idle = idle > 0 && idle == sum.Executors
	return sum
}

// ExecutorsIdle reports whether an application has executors, and none of them has run a task for a time.
func (o *Observer) ExecutorsIdle(s *fsm.State, a *fsm.App, idleAfter time.Duration) bool {
	return o.Summarize(s, a, idleAfter).Idle
}
