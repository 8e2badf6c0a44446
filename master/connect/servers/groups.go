package servers

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

// groupsTick is the interval at which the leader compares the groups of servers with those of their users.
const groupsTick = 250 * time.Millisecond

// StopFormerMembers stops the servers of users who have left a group, until ctx ends. A process keeps its Unix
// groups, and a server would accept new queries indefinitely. The leader runs it.
func (m *Manager) StopFormerMembers(ctx context.Context) {
	for delay.For(ctx, groupsTick) {
		m.stopFormerMembers(ctx)
	}
}

func (m *Manager) stopFormerMembers(ctx context.Context) {
	s := m.deps.State()
	for d := range s.Servers() {
		if d.Ending() || d.Server.Key.Spare() || !leftGroup(s, d) {
			continue
		}
		m.deps.Log.Info("stopping server of former group member", "driver", d.ID, "user", d.Owner)
		err := m.deps.Propose(ctx, &fsm.WithdrawServer{ID: d.ID, Reason: fsm.WithdrawnLeftGroup, At: now(),
			Retained: m.deps.Settings.RetainedDrivers}, nil)
		if err != nil && ctx.Err() == nil {
			m.deps.Log.Warn("server not withdrawn", "driver", d.ID, "error", err)
		}
	}
}

// leftGroup reports whether a managed user has left a group since the submission of their server.
func leftGroup(s *fsm.State, d *fsm.Driver) bool {
	u, managed := s.User(d.Owner)
	if !managed {
		return false
	}
	current := u.Groups()
	return slices.ContainsFunc(d.Admission.Groups, func(group string) bool {
		_, found := slices.BinarySearch(current, group)
		return !found
	})
}

// groupsChanged reports whether a managed user has joined or left a group since the submission of their server.
func groupsChanged(s *fsm.State, d *fsm.Driver) bool {
	u, managed := s.User(d.Owner)
	return managed && !slices.Equal(u.Groups(), d.Admission.Groups)
}
