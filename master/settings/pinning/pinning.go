// Package pinning plans what an upgrade writes into existing work, so that the work keeps its meaning when defaults
// change. Such a value is a pin. Every pin comes with a change that the operator sees, and so does every changed
// default that no pin can offset. The leader does this and not the state machine, because the values depend on the
// site's files.
//
// Data reaches the present defaults in up to two steps:
//
//   - [Convert] is for data before fsm.SameDefaultsFormat, which no master serves. Its pins are ordinary commands that
//     change nothing under the former defaults. They precede the raise of the format, so a new leader continues where
//     its predecessor has stopped.
//   - [Finish] is for clusterctl masters finish-upgrade. Its pins and the raise are one command.
//
// [Backup] takes both steps on a state that is about to be restored.
//
// A release that changes a default adds a step to [Finish]. recent_jobs.go finds the users whom it concerns.
package pinning

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/jobconf"
)

// formerFormat is the last state format with the former defaults.
const formerFormat = fsm.SameDefaultsFormat - 1

// plan has the pins of a state.
type plan struct {
	site       jobconf.Site
	formerSite jobconf.Site // the same site, with the rules of formerFormat
	at         int64        // in milliseconds since the epoch

	before *fsm.State
	after  *fsm.State // with the commands of a conversion so far
}

func newPlan(s *fsm.State, master *config.Master, at int64) *plan {
	p := &plan{site: jobconf.SiteOf(s, master), at: at, before: s, after: s}
	p.formerSite = p.site
	p.formerSite.Former = true
	return p
}

// Finish returns the command that raises a state from fsm.LiveFormat or a later format to another. Each step adds its
// pins and its changes to the command.
func Finish(s *fsm.State, master *config.Master, to int, at int64) *fsm.FinishUpgrade {
	c := &fsm.FinishUpgrade{To: to, Basis: s.UpgradeBasis(), At: at}
	p := newPlan(s, master, at)
	p.pinOrphans(c)
	p.noteTransfers(c)
	if s.Format() < plainDeltaFormat && to >= plainDeltaFormat {
		p.pinFormats(c)
	}
	if s.Format() < fsm.OwnDirsFormat && to >= fsm.OwnDirsFormat {
		p.pinNotebookDirs(c)
		p.noteNotebookJobs(c)
	}
	return c
}
