package workers

import (
	"maps"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/startretry"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// startReported commits that a driver has a process after failed starts.
func (m *Manager) startReported(workerID string, r *clusterpb.DriverReport) error {
	if d, ok := m.deps.State().Driver(r.GetRunId()); !ok || d.Retry == nil || d.Retry.Started || !r.GetStarted() {
		return nil
	}
	return m.deps.Propose(m.ctx, &fsm.NoteStart{ID: r.GetRunId(), WorkerID: workerID}, nil)
}

// excuseOutage keeps an executor whose source is unavailable from counting against its application and its worker.
// Unless the application's driver is supervised, that ends when its executors have failed so for startretry.Limit.
func (m *Manager) excuseOutage(c *fsm.ExecutorStateChanged, r *clusterpb.ExecutorReport) {
	s := m.deps.State()
	a, live := s.App(c.AppID)
	if !live || !r.GetTransient() || c.WorkerFault {
		return
	}
	d, hasDriver := s.Driver(a.DriverID)
	if hasDriver && d.Supervise || m.outages.note(a.ID, time.UnixMilli(c.At)) < startretry.Limit {
		c.State = fsm.ExecutorLost
	}
}

// outages has the applications whose executors fail for a transient reason. A new leader starts with none.
type outages struct {
	mu    sync.Mutex
	byApp map[string]outage
}

// outage is a series of failures without a pause of startretry.Long.
type outage struct{ first, last time.Time }

// note records a failure, and returns for how long the application's executors have been failing.
func (o *outages) note(appID string, at time.Time) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.byApp, func(_ string, old outage) bool { return at.Sub(old.last) > startretry.Long })
	series, ongoing := o.byApp[appID]
	if !ongoing {
		series.first = at
	}
	series.last = at
	if o.byApp == nil {
		o.byApp = map[string]outage{}
	}
	o.byApp[appID] = series
	return at.Sub(series.first)
}
