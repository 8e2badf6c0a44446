package servers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/access"
)

// openTimeout bounds the opening of a server's storage, which may be on a slow mount.
const openTimeout = 2 * time.Minute

// Storage moves Spark Connect servers to the lasting directories of their users, see ServerStorage.java.
// Every master does that before it forwards its first call to a server, which ignores all but the first request.
type Storage struct {
	m *Manager

	mu     sync.Mutex
	opened map[string][]Notice // by driver ID
}

// NewStorage returns the Storage of a master.
func (m *Manager) NewStorage() *Storage { return &Storage{m: m, opened: map[string][]Notice{}} }

// Open opens the storage of a ready server, and returns what its sessions must be told. Only the first call
// for a server sends a request.
//
// It returns an error for a server with local storage while the cluster has several hosts. Executors on the others
// would create its path on their own disks, and their output would be missing from a table without any error. If its
// tables are elsewhere, the server only gives up its relative paths.
func (st *Storage) Open(ctx context.Context, server Server) ([]Notice, error) {
	notices, err := st.openOnce(ctx, server)
	has := func(prefix string) bool {
		return slices.ContainsFunc(notices, func(n Notice) bool { return strings.HasPrefix(n.Text, prefix) })
	}
	s := st.m.deps.State()
	switch {
	case has(storage.LocalNotice) && sparkHosts(s) > 1:
		return nil, fmt.Errorf("no shared storage: Spark Connect server %s stores tables on its worker's host, but "+
			"the cluster now has %d worker hosts; stop it with clusterctl connect stop %[1]s. To save tables, set "+
			"%[3]s on all workers, see docs/user-guide/storage.md#one-host", server.ID, sparkHosts(s), storage.Setting)
	case has(storage.LocalPathsNotice) && sparkHosts(s) > 1:
		st.mu.Lock()
		delete(st.opened, server.ID)
		st.mu.Unlock()
		notices, err = st.openOnce(ctx, server)
	}
	if st.m.leavesServerDir(s, server) {
		notices = withoutRelativePaths(notices)
	}
	return slices.Concat(notices, catalogNotices(s, server)), err
}

func (st *Storage) openOnce(ctx context.Context, server Server) ([]Notice, error) {
	st.mu.Lock()
	notices, ok := st.opened[server.ID]
	st.mu.Unlock()
	if ok {
		return notices, nil
	}
	notices, err := st.m.openStorage(ctx, server)
	if err != nil {
		return nil, fmt.Errorf("cannot open the storage of Spark Connect server %s: %w", server.ID, err)
	}
	s := st.m.deps.State()
	st.mu.Lock()
	defer st.mu.Unlock()
	maps.DeleteFunc(st.opened, func(id string, _ []Notice) bool { _, live := s.Driver(id); return !live })
	st.opened[server.ID] = notices
	return notices, nil
}

func (m *Manager) openStorage(ctx context.Context, server Server) (notices []Notice, err error) {
	ctx, cancel := m.whileRunning(ctx, server, openTimeout)
	defer cancel()
	place := placeOf(m.deps.State(), server.RequestedKey())
	err = m.inSession(ctx, server, func(c *session) error {
		if err := c.set(storage.PlaceProperty, place); err != nil {
			return err
		}
		lines, err := c.get(storage.NoticesProperty)
		notices = parseNotices(lines)
		return err
	})
	return notices, err
}

// placeOf returns the value of storage.PlaceProperty for a server. Its variants have the same directory.
func placeOf(s *fsm.State, key fsm.ServerKey) string {
	return fmt.Sprintf("%d:%s", sparkHosts(s), storage.ServerDir(access.UniqueName(s, key.User), key.Name))
}

// sparkHosts returns the number of hosts on which executors can run. A pool that can start Spark workers
// counts as two, because its workers are temporary and so are the files on them.
func sparkHosts(s *fsm.State) int {
	var hosts storage.Hosts
	for w := range s.Workers() {
		if w.State != fsm.WorkerDead && len(w.Releases) > 0 {
			hosts.Add(w.Host, w.Hostname)
		}
	}
	count := hosts.Count()
	for _, p := range s.Pools() {
		if !p.Retired && p.Spec.Max > 0 && len(p.Spec.Worker.Spark) > 0 {
			count += 2
		}
	}
	return count
}

// parseNotices reads the value of storage.NoticesProperty.
func parseNotices(lines string) (notices []Notice) {
	for line := range strings.SplitSeq(lines, "\n") {
		if explains, text, ok := strings.Cut(line, "\t"); ok {
			notices = append(notices, Notice{Text: text, Explains: explains,
				Quiet: strings.HasPrefix(text, storage.LocalPathsNotice) ||
					strings.HasPrefix(text, storage.NoPathsNotice)})
		}
	}
	return notices
}
