package workers

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/rpc"
)

// previous is whether the process of a worker's previous incarnation is still there when the
// worker registers.
type previous int

const (
	previousGone   previous = iota // it is not, or there was none
	previousAlive                  // another process has the same ID at another address, and answers
	previousSilent                 // it does not answer there, and may be cut off with all that it runs
)

func (m *Manager) previousIncarnation(w fsm.Worker) (*fsm.Worker, previous) {
	state := m.deps.State()
	old, ok := state.Worker(w.ID)
	switch {
	case !ok && state.FencesDrivers(w.ID): // it was lost so long ago that it is not listed any more
		return nil, previousSilent
	case !ok:
		return nil, previousGone
	// only one process can listen at an address
	case old.Incarnation == w.Incarnation, old.Host == w.Host && old.Port == w.Port:
		return old, previousGone
	case old.State == fsm.WorkerDead && !state.FencesDrivers(w.ID): // nothing waits for its end
		return old, previousGone
	}
	there, err := m.isAtAddress(old)
	// A refusal may come from a firewall. It counts only together with the word of a successor on the same host.
	connected := m.deps.Monitor.HasSession(old.ID) && old.Health().SuspectedSince == 0
	succeeded := old.Host == w.Host && !connected && errors.Is(err, syscall.ECONNREFUSED)
	switch {
	case there && old.State != fsm.WorkerDead:
		return old, previousAlive
	case succeeded, errors.Is(err, health.ErrExited):
		return old, previousGone
	}
	return old, previousSilent
}

// HasLiveHolder reports whether another worker is registered at w's address and still has it. Both
// cannot listen there, but a wrong --host can make two workers announce one address. And w may have
// got the address before the session of the other one is known to have ended.
func (m *Manager) HasLiveHolder(w fsm.Worker) bool {
	old, ok := m.deps.State().WorkerAt(w.Host, w.Port)
	if !ok {
		return false
	}
	_, open := m.deps.Dispatcher.Conn(old.ID)
	// If a host loses its power, TCP notices later than this.
	silentAfter := health.SilentAfter
	if old.Kind == fsm.WorkerJVM {
		silentAfter = m.deps.Monitor.Timeout() // its heartbeats are a quarter of that apart
	}
	if !open || time.Since(m.deps.Monitor.LastHeard(old.ID)) >= silentAfter {
		return false
	}
	there, err := m.isAtAddress(old)
	return there || err != nil // if it cannot be asked, its session decides
}

// identityTimeout bounds the question which worker has an address.
const identityTimeout = time.Second

// isAtAddress reports whether the process at a worker's registered address is that worker, in the
// same incarnation. It can be another one: machines swap addresses during an outage. Spark's own
// workers cannot be asked for their ID, so any of them counts.
func (m *Manager) isAtAddress(w *fsm.Worker) (yes bool, err error) {
	switch err := m.deps.Monitor.ProbeOnce(m.ctx, w); {
	case errors.Is(err, health.ErrRestarting): // the greeting is that of this incarnation
		return true, nil
	case err != nil || w.Kind != fsm.WorkerFiresteel:
		return err == nil, err
	}
	err = health.Within(m.ctx, identityTimeout, func(ctx context.Context) error {
		yes, err = m.deps.Prober.askForEndpoint(ctx, w, rpc.IncarnationEndpoint(w.Incarnation))
		return err
	})
	return yes, err
}
