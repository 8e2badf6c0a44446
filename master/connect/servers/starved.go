package servers

import (
	"context"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/scheduler"
)

// Starved wakes a server for a new query, and watches it. It returns an error with the scheduler's reason if the server
// wants an executor and cannot get one for the grace period. It returns nil as soon as the server has or has had
// an executor since the call, or when the server or ctx ends. The server is not withdrawn: it has sessions.
//
// A server that has yielded its last executor would otherwise still have it, so its query waits for as long
// as the executors of others are running.
func (m *Manager) Starved(ctx context.Context, server Server) error {
	m.wake(ctx, server)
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
			if cause := b.wait.Cause; !cause.NeedsOtherWorkers() && cause != scheduler.DiskFull && awaitsTurn(s, d) {
				b = blockage{}
			}
		default:
			b = blockage{}
		}
		if launched = n; b.expired(s, d, 0) {
			return fmt.Errorf("cannot run the query: %s %s has no executor, and none can be placed: %s",
				kinds[server.Key.Kind].title, server.ID, b.wait.Reason)
		}
	}
	return nil
}

// wake commits that an idle server is in use. Its worker would report that too, but seconds later.
func (m *Manager) wake(ctx context.Context, server Server) {
	if d, live := m.deps.State().Driver(server.ID); !live || !d.Idle() {
		return
	}
	if err := m.commit(context.WithoutCancel(ctx), &fsm.SetServerIdle{ID: server.ID, At: now()}); err != nil {
		m.deps.Log.Debug("idle server not woken", "driver", server.ID, "error", err)
	}
}

// awaitsTurn reports whether a server has yielded its last executor while it was idle, and other
// applications hold executors that it could get later.
func awaitsTurn(s *fsm.State, d *fsm.Driver) bool {
	yielded := false
	for a := range s.AppsOfDriver(d) {
		if n := len(a.FinishedExecutors); n > 0 {
			last, _ := s.Executor(a, a.FinishedExecutors[n-1])
			yielded = last != nil && last.Preemption != nil && last.Preemption.Reason == fsm.PreemptIdle
		}
		for e := range s.Executors(a) {
			yielded = yielded || e.Preempting() && e.Preemption.Reason == fsm.PreemptIdle
		}
		yielded = yielded && a.Admission.Hold == fsm.NotHeld
	}
	for a := range s.Apps() {
		if !yielded || a.Cores > 0 {
			return yielded
		}
	}
	return false
}

// demand reports whether a server has executors, and whether it wants any.
func demand(s *fsm.State, d *fsm.Driver) (has, wants bool) {
	for a := range s.AppsOfDriver(d) {
		has = has || a.Cores > 0
		wants = wants || slices.ContainsFunc(a.Profiles, func(p fsm.Profile) bool { return p.Target > 0 })
	}
	return has, wants
}
