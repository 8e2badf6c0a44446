package workers

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// isOnSharedAccount reports whether a user has processes on a worker that does not separate users, or owns the
// account of such a worker that may run some.
func isOnSharedAccount(s *fsm.State, user string) bool {
	if user != "" {
		for w := range s.SharedAccountWorkers(user) {
			if w.State != fsm.WorkerDead {
				return true
			}
		}
	}
	for w := range s.SharedAccountWorkers("") {
		for d := range s.DriversOn(w.ID) {
			if d.Owner == user {
				return true
			}
		}
		for e := range s.ExecutorsOn(w.ID) {
			if a, ok := s.App(e.AppID); ok && a.Owner == user {
				return true
			}
		}
	}
	return false
}

// claimForStorage returns an error unless a worker may run a storage command of a user. An upload takes a free
// account, or else the work of its next user could read the file.
func (m *Manager) claimForStorage(ctx context.Context, workerID, user string, c *clusterpb.StorageCommand) error {
	w, ok := m.deps.State().Worker(workerID)
	if !ok {
		return nil // its session ends too
	}
	isFree := w.SharedAccount != "" && w.AccountUser == ""
	if _, managed := m.deps.State().User(user); managed && isFree && c.GetWrite() != nil {
		if err := m.deps.Propose(ctx, &fsm.ClaimAccount{WorkerID: workerID, User: user}, nil); err != nil {
			return status.Errorf(codes.Unavailable, "record the user of worker %s: %v", workerID, err)
		}
		w, ok = m.deps.State().Worker(workerID)
	}
	if ok && !w.Serves(user) {
		return status.Errorf(codes.FailedPrecondition, "worker %s cannot switch Unix accounts, and its account "+
			"belongs to another user: ask an administrator for a worker that can isolate users, or to share this one "+
			"with spark.firesteel.worker.isolateUsers=false", workerID)
	}
	return nil
}
