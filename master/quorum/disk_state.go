package quorum

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/raftnode"
)

// diskState holds the state as the data directory has it. A master that is started without a leader
// has only the newest snapshot in its state machine, until a leader tells what is committed.
type diskState struct {
	mu    sync.Mutex
	last  uint64 // the newest log entry when state was read
	state *fsm.State
	err   error // why state could not be read; kept, since unauthenticated requests ask for it too
	errAt time.Time
}

// diskErrorFor is how long an error is kept. It may be temporary, such as a lack of file descriptors.
const diskErrorFor = 10 * time.Second

// NewestState returns the newest state that this master has, without asking another one.
func (m *Member) NewestState(ctx context.Context) (*fsm.State, error) {
	if !m.node.KnowsCommitted() {
		return m.SavedState(ctx)
	}
	if m.disk.mu.TryLock() { // a replay holds it for long
		m.disk.state = nil // it is not needed any more
		m.disk.mu.Unlock()
	}
	return m.fsm.State(), nil
}

// SavedState reads the state from the data directory. It may have too much or too little: see
// raftnode.Node.Replay.
func (m *Member) SavedState(ctx context.Context) (*fsm.State, error) {
	m.disk.mu.Lock()
	defer m.disk.mu.Unlock()
	last := m.node.Stats().Last
	if (m.disk.state != nil || time.Since(m.disk.errAt) < diskErrorFor) && m.disk.last == last {
		return m.disk.state, m.disk.err
	}
	var fresh *fsm.Machine
	var broken error
	err := m.node.Replay(ctx, func() raftnode.Machine {
		broken = nil
		fresh = fsm.New(fsm.Config{Fatal: func(err error) { broken = err }})
		return machine{Machine: fresh}
	})
	if err == nil {
		err = broken
	}
	if err != nil {
		err = fmt.Errorf("read the state from %s: %w", m.cfg.DataDir, m.withRemedy(err))
		if ctx.Err() == nil {
			m.disk.state, m.disk.err, m.disk.errAt, m.disk.last = nil, err, time.Now(), last
		}
		return nil, err
	}
	m.disk.state, m.disk.err, m.disk.errAt, m.disk.last = fresh.State(), nil, time.Time{}, last
	return m.disk.state, nil
}
