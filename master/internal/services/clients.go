package services

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

const (
	// clientGrace replaces placementGrace for the server of a running Connect client. Nobody is there to repeat a
	// batch job, so it waits for a busy cluster. The limit ends the wait if the capacity never becomes free.
	clientGrace = 10 * time.Minute
	// clientReleaseTimeout bounds the release of a client's session, which waits for its queries to stop.
	clientReleaseTimeout = time.Minute
)

// expired reports whether a server has been blocked for longer than its grace period and a margin.
func (b blockage) expired(s *fsm.State, d *fsm.Driver, margin time.Duration) bool {
	return b.lasted(grace(s)+margin) && (b.lasted(clientGrace+margin) || !s.HasRunningClient(d.Service.Key))
}

// AwaitRunEnd waits until the present run of a driver has ended. It returns nil, or the error of ctx.
func (m *Manager) AwaitRunEnd(ctx context.Context, run *fsm.Driver) (err error) {
	s, changes := m.deps.Subscribe()
	defer changes.Close()
	for ; err == nil; s, _, err = changes.Next(ctx) {
		if d, live := s.Driver(run.ID); !live || d.RunID != run.RunID || d.State != fsm.DriverRunning {
			return nil
		}
	}
	return err
}

// ReleaseSession closes a session of a Connect server, which cancels its queries, including streaming ones. A
// server that has ended is no error.
func (m *Manager) ReleaseSession(ctx context.Context, server Server, user, id string) error {
	if d, live := m.deps.State().Driver(server.ID); !live || d.Ending() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, clientReleaseTimeout)
	defer cancel()
	c, err := m.openSession(ctx, server, slices.Concat(text(1, id), field(2, text(1, user))))
	if err != nil {
		return err
	}
	defer c.conn.Close()
	return c.call("ReleaseSession")
}
