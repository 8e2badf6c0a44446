package quorum

import "github.com/firesteel/firesteel/master/quorum/progress"

// SetProgressCheck makes elections and the status follow this master's progress check.
func (m *Member) SetProgressCheck(c *progress.Checker) { m.checker.Store(c) }

// unfit implements raftnode.Config.Unfit.
func (m *Member) unfit() error {
	if c := m.checker.Load(); c != nil {
		return c.Unfit()
	}
	return nil
}

// noProgress returns why this master fails its progress check, or "".
func (m *Member) noProgress() string {
	if c := m.checker.Load(); c != nil {
		return c.Problem()
	}
	return ""
}
