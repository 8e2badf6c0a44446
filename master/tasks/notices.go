package tasks

import (
	"cmp"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// registeredNotice returns everything that a driver needs to know when it has connected.
func (l *Leader) registeredNotice(s *fsm.State, a *fsm.App) *clusterpb.DriverNotice {
	r := &clusterpb.RegisteredApplication{AppId: a.ID, Secret: l.deps.Secrets.OfExecutors(s, a),
		Masters: l.deps.Masters(), WorkerTimeoutMs: l.deps.Settings.WorkerTimeout.Milliseconds()}
	for e := range s.Executors(a) {
		if !e.State.Finished() {
			r.Executors = append(r.Executors, executorAdded(s, e))
		}
		if e.State.Finished() || e.State == fsm.ExecutorDecommissioned {
			r.Ended = append(r.Ended, executorUpdated(e))
		}
	}
	return &clusterpb.DriverNotice{Message: &clusterpb.DriverNotice_Registered{Registered: r}}
}

// executorNotice returns what a driver is told of a change to an executor; nil for nothing.
func (l *Leader) executorNotice(ev fsm.Event) *clusterpb.DriverNotice {
	switch {
	case ev.App.State.Ended(): // which ends all executors
	case ev.Kind == fsm.ExecutorPlaced:
		return &clusterpb.DriverNotice{Message: &clusterpb.DriverNotice_ExecutorAdded{
			ExecutorAdded: executorAdded(l.deps.State(), ev.Executor)}}
	case ev.Executor.State.Finished(), ev.Executor.State == fsm.ExecutorDecommissioned:
		return &clusterpb.DriverNotice{Message: &clusterpb.DriverNotice_ExecutorUpdated{
			ExecutorUpdated: executorUpdated(ev.Executor)}}
	}
	return nil
}

func executorAdded(s *fsm.State, e *fsm.Executor) *clusterpb.ExecutorAdded {
	host := e.WorkerID
	if w, ok := s.Worker(e.WorkerID); ok {
		host = w.Host
	}
	return &clusterpb.ExecutorAdded{ExecutorId: int32(e.ID), WorkerId: e.WorkerID, Host: host, Cores: int32(e.Cores),
		MemoryMb: int32(e.MemoryMB), Resources: convert.ToProtoResources(e.Resources)}
}

func executorUpdated(e *fsm.Executor) *clusterpb.ExecutorUpdated {
	u := &clusterpb.ExecutorUpdated{ExecutorId: int32(e.ID), State: convert.ToProtoExecutorState(e.State),
		Message: e.Reason(), WorkerFault: e.WorkerAtFault(), MayStillRun: e.MayStillRun}
	if e.ExitStatus != nil {
		status := int32(*e.ExitStatus)
		u.ExitStatus = &status
	}
	return u
}

// removed tells a driver that its application has ended.
func removed(a *fsm.App) *clusterpb.DriverNotice {
	text := cmp.Or(a.Message, a.State.String())
	if by := a.EndedBy; by != nil && a.State == fsm.AppKilled {
		text = "killed by " + by.Who()
	}
	return &clusterpb.DriverNotice{Message: &clusterpb.DriverNotice_Removed{
		Removed: &clusterpb.ApplicationRemoved{Message: text, DriverGone: a.DriverGone}}}
}
