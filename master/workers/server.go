package workers

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// serverReported commits the port of a running on-demand server, unless the state has it.
func (m *Manager) serverReported(workerID string, r *clusterpb.DriverReport) error {
	port := int(r.GetServicePort())
	d, ok := m.deps.State().Driver(r.GetRunId())
	if port == 0 || !ok || d.Workload() != fsm.WorkloadServer || d.Server.Port == port {
		return nil
	}
	err := m.deps.Propose(m.ctx, &fsm.ReportServer{ID: r.GetRunId(), WorkerID: workerID, Port: port}, nil)
	if fsm.IsRefusal(err) {
		return nil // it has ended
	}
	return err
}
