package workers

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

const (
	// hearingLimit bounds the wait for silent workers. It exceeds the longest delay of a reconnection.
	hearingLimit = 30 * time.Second
	// hearingInterval is how often confirmHistory checks for the end of that wait.
	hearingInterval = 100 * time.Millisecond
)

// Heard reports whether this leader knows what its workers know: every Firesteel worker has opened a session
// in this term or is DEAD, or the wait for them has reached its limit.
func (m *Manager) Heard() bool {
	if m.heard.Load() || time.Since(m.began) >= hearingLimit {
		return true
	}
	for w := range m.deps.State().Workers() {
		if w.Kind == fsm.WorkerFiresteel && w.State != fsm.WorkerDead && !m.deps.Monitor.HasSession(w.ID) {
			return false
		}
	}
	m.heard.Store(true)
	return true
}

// confirmHistory records that the workers were heard, including one that could have revealed a revert. Until
// then a new user's number skips a range. A cluster without authentication has no users.
func (m *Manager) confirmHistory() {
	if m.deps.Secrets.Credentials == nil {
		return
	}
	select {
	case <-m.witness:
	case <-m.ctx.Done():
		return
	}
	for !m.Heard() {
		if !delay.For(m.ctx, hearingInterval) {
			return
		}
	}
	m.retry(func() error { return m.deps.Propose(m.ctx, &fsm.ConfirmHistory{}, nil) })
}
