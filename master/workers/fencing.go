package workers

import (
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// If all masters lose their disks, a new cluster begins with term 1 while workers still run what
// the old one gave them. Such a worker is refused and keeps its processes running, until an
// operator has restored a snapshot. Then the state knows the worker. A worker that is idle, or has
// waited for spark.firesteel.worker.restoreTimeout, forgets the old cluster and is accepted.

// restoreHint is the end of what operators are told of such workers.
const restoreHint = "if the masters have lost their disks, restore a backup (clusterd restore, or clusterctl " +
	"snapshot restore --foreign); otherwise restart the worker, or wait until it is idle or " +
	"spark.firesteel.worker.restoreTimeout has passed"

// maxTermJump bounds by how much a worker can raise the term. Masters that were set back by backups
// take the time in seconds as their next term (raftnode/recovery.go), and elections add to that.
const maxTermJump = 1 << 40

// rejectNewerTerm refuses a worker that has seen a higher term than ours.
//
// Usually this master has been deposed and does not know it yet. If a quorum still confirms it, the
// masters must have lost their data. If the worker belongs to this cluster, the state was restored
// or reverted, and the term is raised above the worker's.
func (m *Manager) rejectNewerTerm(h *clusterpb.Hello) error {
	refusal := m.termEnded(h)
	if err := m.deps.ConfirmLead(m.ctx); err != nil {
		return refusal
	}
	s := m.deps.State()
	if _, known := s.Worker(h.GetId()); !known && !servedThisCluster(s, h) {
		if m.refused.add(h.GetId(), "they have seen a higher term than this cluster ever had: "+restoreHint) {
			m.deps.Log.Warn("worker refused, it has seen a higher term than this cluster ever had", "worker", h.GetId(),
				"worker_term", h.GetSeenTerm(), "hint", restoreHint)
		}
		return refusal
	}
	if h.GetSeenTerm()-m.deps.Term > maxTermJump {
		return refusal
	}
	m.deps.Log.Warn("worker of the restored state has seen a higher term, raising the term", "worker", h.GetId(),
		"worker_term", h.GetSeenTerm())
	if err := m.deps.RaiseTerm(m.ctx, h.GetSeenTerm()); err != nil && m.ctx.Err() == nil {
		m.deps.Log.Warn("term not raised", "error", err)
	}
	return refusal
}

func (m *Manager) termEnded(h *clusterpb.Hello) error {
	return status.Errorf(codes.FailedPrecondition, "term %d has ended: the worker has seen term %d", m.deps.Term,
		h.GetSeenTerm())
}

// checkCluster refuses a worker that runs processes of another cluster: to accept it would end
// them.
func (m *Manager) checkCluster(h *clusterpb.Hello) error {
	s := m.deps.State()
	_, known := s.Worker(h.GetId())
	if h.GetClusterId() == "" || h.GetClusterId() == s.ClusterID() || known ||
		len(h.GetExecutors())+len(h.GetDrivers()) == 0 {
		return nil
	}
	if m.refused.add(h.GetId(),
		"they run processes of another cluster, which would be killed if they joined: "+restoreHint) {
		m.deps.Log.Warn("worker refused, it runs processes of another cluster", "worker", h.GetId(),
			"cluster", h.GetClusterId(), "hint", restoreHint)
	}
	return status.Errorf(codes.FailedPrecondition, "worker %s runs processes of cluster %s; this is cluster %s",
		h.GetId(), h.GetClusterId(), s.ClusterID())
}
