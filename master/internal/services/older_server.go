package services

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/servicejar"
)

// A Connect server outlives the reload of its worker, so a release before 0.9.0 may have started it. Such a server
// would give a job the cached rows of other sessions, and may ignore the Python requirements of a session.

// checkServerRelease returns an *fsm.Refusal if a session would be new on such a server. Open sessions continue,
// because they have what they need, and no further session can disturb their cache.
func (m *Manager) checkServerRelease(ctx context.Context, server Server, o Opening) error {
	if supported, err := m.isSupported(ctx, server); supported || err != nil {
		return err
	}
	err := m.findSession(ctx, server, o.User, o.Session)
	if isUnknownSession(err) {
		return rejectOlderServer(server)
	}
	return err
}

// isSupported reports whether a server has all that the masters rely on. The server of one run needs no second cache.
func (m *Manager) isSupported(ctx context.Context, server Server) (bool, error) {
	d, live := m.deps.State().Driver(server.ID)
	switch {
	case !live:
		return false, ErrNotReady
	case m.startOf(d).properties[servicejar.SessionPythonProperty] != "true":
		return false, nil
	case server.Role.Purpose == fsm.ForOneRun:
		return true, nil
	}
	return m.hasTrait(ctx, server, servicejar.SeparatesCachesProperty)
}

func rejectOlderServer(server Server) error {
	return reject("server too old: Spark Connect server %s was started for a Firesteel version before 0.9.0, and "+
		"accepts no new sessions; stop it with clusterctl connect stop %[1]s", server.ID)
}
