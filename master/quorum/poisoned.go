package quorum

import (
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
)

// A command or record that makes the state machine fail is in the log or snapshot of every master,
// so all of them exit at every start. The error tells the operator what to do;
// docs/operations/disaster-recovery.md has the details.

// errEveryStart marks errors that come again at every start.
var errEveryStart = errors.New("the master will exit with this error at every start (crash loop)")

// withRemedy adds advice to an error that recurs at every start. It logs where Apply
// panicked.
func (m *Member) withRemedy(err error) error {
	bad, ok := errors.AsType[*fsm.CommandError](err)
	if ok && bad.Poisoned() {
		err = fmt.Errorf("%w; %w", err, errEveryStart)
		if bad.Stack != "" {
			m.log.Error("Apply panicked", "index", bad.Index, "command", bad.Command, "stack", bad.Stack)
		}
	}
	if !errors.Is(err, errEveryStart) {
		return err
	}
	return fmt.Errorf("%w: stop all masters, then save the state without it: "+
		"clusterctl snapshot save --data-dir %s FILE "+
		`(see docs/operations/disaster-recovery.md, "Masters in a crash loop")`, err, m.cfg.DataDir)
}

// snapshotUnreadable ends a master that cannot restore its own snapshot at the start. The file is
// as it was written: its checksum was right. With an older one Raft might lack entries of the log.
func (m *Member) snapshotUnreadable(err error) {
	select {
	case <-m.opened: // it is the leader's, which sends another one
	default:
		m.fatal(fmt.Errorf("restore the newest snapshot: %w; %w", err, errEveryStart))
	}
}
