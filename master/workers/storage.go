package workers

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/spec/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/access"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// AccessStorage has a worker list or remove files with the Unix account of a user, who is "" on a cluster
// without authentication. It returns a gRPC status.
func (m *Manager) AccessStorage(ctx context.Context, user string, r *clusterpb.StorageRequest, remove bool) (
	reply *clusterpb.StorageReply, err error) {
	err = status.Error(codes.FailedPrecondition, "no Firesteel worker is connected to access the storage: start "+
		"one; a pool does so for clusterctl run -- true")
	for _, worker := range m.storageWorkers(r.GetWorkerId()) {
		reply, err = m.accessStorageAt(ctx, worker, user, r, remove)
		if err == nil || !strings.Contains(err.Error(), storage.NotShared) {
			break
		}
	}
	if remove && err == nil { // the log of a pool's worker ends with it
		m.deps.Log.Info("storage files removed", "user", user, "path", reply.GetRemoved().GetPath())
	}
	return reply, err
}

func (m *Manager) accessStorageAt(ctx context.Context, worker storageWorker, user string, r *clusterpb.StorageRequest,
	remove bool) (*clusterpb.StorageReply, error) {
	session := worker.session
	s := session.state()
	c := &clusterpb.StorageCommand{Request: r, Remove: remove, User: &clusterpb.StorageUser{Name: user},
		SharedOnly: r.GetWorkerId() == "" && workersOnSeveralHosts(s)}
	if user != "" {
		c.UserDir = storage.UserDir(access.UniqueName(s, user))
	}
	if u, ok := s.User(user); ok {
		c.User = storageUser(u)
	}
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	var answer chan *clusterpb.StorageReply
	c.Id, answer = m.storageCommands.begin()
	defer m.storageCommands.take(c.Id)
	session.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Storage{Storage: c}})
	select {
	case reply := <-answer:
		if reply.GetError() != "" {
			return nil, status.Errorf(codes.Code(reply.GetCode()), "worker %s: %s", worker.id, reply.GetError())
		}
		return reply, nil
	case <-session.Done():
	case <-m.ctx.Done():
	case <-ctx.Done():
	}
	return nil, status.Errorf(codes.FailedPrecondition, "worker %s does not respond: upgrade it if it is of an "+
		"earlier version, or choose another with --worker", worker.id)
}

type storageWorker struct {
	id      string
	session *goWorkerConn
}

// maxStorageWorkers is how many workers are asked for the shared storage, which some may lack.
const maxStorageWorkers = 8

// storageWorkers returns the connected worker with an ID. Without an ID it returns several, and avoids those whose
// agent is being replaced.
func (m *Manager) storageWorkers(id string) []storageWorker {
	var ready, restarting []storageWorker
	for w := range m.deps.State().Workers() {
		conn, _ := m.deps.Dispatcher.Conn(w.ID)
		switch c, ok := conn.(*goWorkerConn); {
		case !ok || id != "" && id != w.ID || w.State == fsm.WorkerDead:
		case w.Restarting():
			restarting = append(restarting, storageWorker{w.ID, c})
		default:
			ready = append(ready, storageWorker{w.ID, c})
		}
	}
	all := append(ready, restarting...)
	return all[:min(len(all), maxStorageWorkers)]
}

func storageUser(u *fsm.User) *clusterpb.StorageUser {
	return &clusterpb.StorageUser{Name: u.Name, Number: uint32(u.Number), Groups: u.Groups()}
}

const (
	// maxTestUsers and maxTestGroups bound the test writes of doctor, which create the groups' directories.
	maxTestUsers  = 16
	maxTestGroups = 32
)

// testUsers returns the users as whom doctor writes: a member of each group, within the bounds, or else any
// user. Those with the most groups come first, because NFS limits their number.
func testUsers(s *fsm.State) (chosen []*clusterpb.StorageUser) {
	var all []*clusterpb.StorageUser
	for u := range s.Users() {
		if u.Removed == 0 && u.Role >= fsm.RoleSubmitter {
			all = append(all, storageUser(u))
		}
	}
	slices.SortStableFunc(all, func(a, b *clusterpb.StorageUser) int { return len(b.Groups) - len(a.Groups) })
	covered := map[string]bool{}
	for _, u := range all {
		u.Groups = u.Groups[:min(len(u.Groups), maxTestGroups)]
		with := maps.Clone(covered)
		for _, group := range u.Groups {
			with[group] = true
		}
		if len(chosen) == 0 || len(chosen) < maxTestUsers && len(with) > len(covered) && len(with) <= maxTestGroups {
			chosen, covered = append(chosen, u), with
		}
	}
	return chosen
}
