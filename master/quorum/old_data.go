package quorum

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// Masters replay the data of every release, but serve requests only from fsm.LiveFormat on. An older format would
// silently drop what it has no keys for, such as the owner of a driver.

// raiseTimeout is how long a request waits for the leader to raise old data.
const raiseTimeout = 10 * time.Second

// ErrOldData is the cause of a request's failure while the state is older than fsm.LiveFormat.
var ErrOldData = errors.New("cluster data not upgraded")

// fullRestart is the upgrade step for the releases from which no rolling upgrade is possible.
const fullRestart = "stop all masters and workers, back up the masters' data directories, and start them all with " +
	"this version"

var errOldMajority = fmt.Errorf("%w: most masters are down or older than 0.10.0; %s", ErrOldData, fullRestart)

// RaiseOldData saves a backup of a state that is older than fsm.LiveFormat, and converts it to that format. Only
// the leader may call it.
//
// A master that does not support the format stops at the raise, so a majority of the voters must support it. Unlike
// FinishUpgrade, it does not need all members, because a dead one can be removed only afterwards.
func (m *Member) RaiseOldData(ctx context.Context) error {
	s := m.fsm.State()
	if s.Format() >= fsm.LiveFormat {
		return nil
	}
	if !m.majoritySupports(ctx, fsm.LiveFormat) {
		return errOldMajority
	}
	path, err := m.cfg.Upgrader.SaveOldData(s)
	if err != nil {
		err = fmt.Errorf("%w: its backup could not be saved on master %s; free space in the data directory, or "+
			"correct its permissions: %w", ErrOldData, m.cfg.ID, err)
		m.backupFailure.Store(&err)
		return err
	}
	m.backupFailure.Store(nil)
	if err := m.cfg.Upgrader.Convert(ctx, path, m.commitConversion); err != nil {
		return fmt.Errorf("raise the state format: %w", err)
	}
	m.log.Warn("data of an earlier release upgraded", "format", fsm.LiveFormat, "before", s.Format(), "backup", path)
	return nil
}

// commitConversion commits a command while no other may be proposed.
func (m *Member) commitConversion(ctx context.Context, c fsm.Command, attempt *fsm.Attempt) error {
	if err := m.clock.Check(ctx); err != nil {
		return err
	}
	answer, _, err := m.node.ApplyLocal(ctx, fsm.Request{Attempt: attempt}.Encode(c))
	return decode(c, answer, err, nil)
}

func (m *Member) majoritySupports(ctx context.Context, format int) bool {
	voters, supporters := 0, 0
	for _, a := range m.askFormats(ctx) {
		if !a.server.Voter {
			continue
		}
		voters++
		if a.format >= format {
			supporters++
		}
	}
	return supporters > voters/2
}

// awaitLiveFormat returns when the state may serve requests. The caller has passed a read barrier.
func (m *Member) awaitLiveFormat(ctx context.Context) error {
	if m.fsm.State().Format() >= fsm.LiveFormat {
		return nil
	}
	select {
	case <-m.live:
		return nil
	case <-ctx.Done():
	case <-time.After(raiseTimeout):
	}
	if err := m.OldDataProblem(); err != nil {
		return err
	}
	return errors.New("the leader has not initialized the cluster yet")
}

// OldDataProblem returns why this master serves no requests with its state, and what to do. It returns nil if the state
// is not older than fsm.LiveFormat, or is empty and nothing suggests an old cluster.
func (m *Member) OldDataProblem() error {
	s := m.fsm.State()
	if s.Format() >= fsm.LiveFormat {
		return nil
	}
	if err := m.backupFailure.Load(); err != nil {
		return *err
	}
	for _, g := range m.gossip.Masters() {
		if int(g.Format) < fsm.LiveFormat && !g.Leaving && !m.foreign(g) {
			return fmt.Errorf("%w: master %s is older than 0.10.0, from which no rolling upgrade is possible; %s",
				ErrOldData, g.ID, fullRestart)
		}
	}
	if m.node.Format() >= fsm.LiveFormat { // the log is still being replayed
		return nil
	}
	if m.node.HasState() && m.node.ElectionProblem() != "" { // gossip does not show the first release
		return errOldMajority
	}
	if s.ClusterID() == "" || m.node.LeaderID() == "" {
		return nil
	}
	return fmt.Errorf("%w: it has state format %d, and this version needs %d; if the leader runs 0.10.0, run "+
		"clusterctl masters finish-upgrade, and otherwise see the leader's log", ErrOldData, s.Format(), fsm.LiveFormat)
}
