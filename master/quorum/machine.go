package quorum

import (
	"io"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/raftnode"
)

// machine is the state machine as raftnode needs it.
type machine struct {
	*fsm.Machine
	raised chan<- struct{} // capacity 1: told when the format has changed
	// unreadable is called with the error of a snapshot that cannot be restored. It may be nil.
	unreadable func(error)
}

var _ raftnode.Machine = machine{}

// Replicated returns a state machine as raftnode needs it.
func Replicated(m *fsm.Machine) raftnode.Machine { return machine{Machine: m} }

// Apply implements raftnode.Machine.
func (m machine) Apply(index, term uint64, cmds [][]byte) [][]byte {
	before := m.State().Format()
	results := m.Machine.Apply(index, term, cmds)
	if m.State().Format() != before {
		m.tellRaised()
	}
	return results
}

// Restore implements raftnode.Machine.
func (m machine) Restore(r io.Reader) error {
	defer m.tellRaised()
	err := m.Machine.Restore(r)
	if err != nil && m.unreadable != nil {
		m.unreadable(err)
	}
	return err
}

// MarkLegacy implements raftnode.LegacyMarker.
func (machine) MarkLegacy(command []byte, firstRelease bool) bool {
	return fsm.MarkLegacy(command, firstRelease)
}

func (m machine) tellRaised() { mailbox.Signal(m.raised) }

// Snapshot returns the current state, which is immutable.
func (m machine) Snapshot() (raftnode.MachineSnapshot, error) { return snapshot{m.State()}, nil }

type snapshot struct{ state *fsm.State }

func (s snapshot) Persist(w io.Writer) error { return s.state.Write(w) }
func (s snapshot) Release()                  {}
