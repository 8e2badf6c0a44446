package workers

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// commitEarlierExits commits how drivers ended under earlier processes of a worker. It must precede the
// registration, which counts those drivers as lost.
func (m *Manager) commitEarlierExits(h *clusterpb.Hello, machine authority.Identity) error {
	for _, r := range h.GetEarlierExits() {
		// A machine may report for any worker whose ID it could register with.
		if r.GetWorkerId() == "" || m.checkMachine(r.GetWorkerId(), machine) != nil {
			continue
		}
		if err := m.commitDriverEnd(r.GetWorkerId(), r); fsm.IsRefusal(err) {
			m.deps.Log.Info("driver report changes nothing", "worker", r.GetWorkerId(), "run", r.GetRunId(),
				"state", r.GetState(), "reason", err)
		} else if err != nil {
			return err
		}
	}
	return nil
}
