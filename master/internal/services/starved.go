package services

import (
	"context"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/util/delay"
)

// Starved watches a server during a new query. It returns an error with the scheduler's reason if the server
// wants an executor and cannot get one for the grace period. It returns nil as soon as the server has or has had
// an executor since the call, or when the server or ctx ends. The server is not withdrawn: it has sessions.
func (m *Manager) Starved(ctx context.Context, server Server) error {
	var b blockage
	launched := -1
	for ok := true; ok; ok = delay.For(ctx, recheck) {
		s := m.deps.State()
		d, live := s.Driver(server.ID)
		if !live || d.Ending() {
			return nil
		}
		has, wants := demand(s, d)
		n := executorsLaunched(s, d)
		switch {
		case has || launched >= 0 && n != launched:
			return nil
		case wants && launched >= 0: // a short query does not pay for the scheduler's explanation
			b = m.check(s, d, b)
		default:
			b = blockage{}
		}
		if launched = n; b.lasted(grace(s)) {
			return fmt.Errorf("cannot run the query: %s %s has no executor, and none can be placed: %s",
				kinds[server.Key.Kind].title, server.ID, b.wait.Reason)
		}
	}
	return nil
}

// demand reports whether a server has executors, and whether it wants any.
func demand(s *fsm.State, d *fsm.Driver) (has, wants bool) {
	for a := range s.AppsOfDriver(d) {
		has = has || a.Cores > 0
		wants = wants || slices.ContainsFunc(a.Profiles, func(p fsm.Profile) bool { return p.Target > 0 })
	}
	return has, wants
}
