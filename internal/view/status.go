package view

import (
	"maps"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Status returns the fields of the cluster status that come from the replicated state.
func (r *Reader) Status() *clusterpb.ClusterStatusReply {
	s := r.state
	out := &clusterpb.ClusterStatusReply{
		ClusterId: s.ClusterID(), Index: s.Index(), Format: int32(s.Format()),
		Workers: r.WorkerTotals(), Apps: r.AppTotals(), Drivers: r.driverTotals(),
		Waiting: each(r.Waits(), waitingView), RemovalsPausedUntilMs: s.RemovalPause().Until,
	}
	if hasUsers(s) {
		out.IsolationWarning = IsolationWarning(s)
	}
	byVersion := map[string][]string{}
	for w := range s.Workers() {
		if h := r.Health(w); h != nil {
			out.UnhealthyWorkers = append(out.UnhealthyWorkers, h)
		}
		if w.State != fsm.WorkerDead {
			version := r.workerVersion(w)
			byVersion[version] = append(byVersion[version], w.ID)
		}
	}
	for _, v := range slices.Sorted(maps.Keys(byVersion)) {
		out.WorkerVersions = append(out.WorkerVersions, &clusterpb.WorkerVersion{Version: v, WorkerIds: byVersion[v]})
	}
	return out
}

// WorkerTotals counts workers by state. Cores and memory are those of ALIVE workers, as in Spark.
func (r *Reader) WorkerTotals() *clusterpb.WorkerTotals {
	t := &clusterpb.WorkerTotals{}
	for w := range r.state.Workers() {
		switch w.State {
		case fsm.WorkerAlive:
			t.Alive++
			t.Cores, t.CoresUsed = t.Cores+int64(w.Cores), t.CoresUsed+int64(w.CoresUsed)
			t.MemoryMb, t.MemoryUsedMb = t.MemoryMb+int64(w.MemoryMB), t.MemoryUsedMb+int64(w.MemoryUsedMB)
		case fsm.WorkerDecommissioned:
			t.Decommissioned++
		case fsm.WorkerDead:
			t.Dead++
		default:
			t.Unknown++
		}
	}
	return t
}

// AppTotals counts applications by state.
func (r *Reader) AppTotals() *clusterpb.AppTotals {
	t := &clusterpb.AppTotals{}
	for a := range r.state.Apps() {
		if a.State == fsm.AppWaiting {
			t.Waiting++
		} else {
			t.Running++
		}
	}
	for range r.state.CompletedApps() {
		t.Completed++
	}
	return t
}

func (r *Reader) driverTotals() *clusterpb.DriverTotals {
	waiting := r.state.WaitingDriverCount()
	t := &clusterpb.DriverTotals{Waiting: int32(waiting), Running: int32(r.state.DriverCount() - waiting)}
	for range r.state.CompletedDrivers() {
		t.Completed++
	}
	return t
}
