package jobconf

import (
	"cmp"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// This file has the rules that apply until an upgrade to 0.10.0 is finished, so that masters of both versions give work
// the same tables. The upgrade uses them to compute the values that it writes into existing work.

// hasFormerPrecedence reports whether the site's catalog replaces a kept private catalog, and the site's first database
// applies to a team catalog, as in clusters that were created before 0.9.0.
func hasFormerPrecedence(s *fsm.State) bool { return s.HasFormerDefaults() && !s.CreatedWithJobBase() }

// filesForDrivers reports whether a driver gets the site's spark-defaults.conf files without asking for them.
func filesForDrivers(s *fsm.State, master *config.Master) bool {
	if s.HasFormerDefaults() {
		return master.Site.FormerlyForDrivers
	}
	return master.Site.ForDrivers
}

// HadLastingDirs reports whether a schedule with a project has had a lasting directory by default.
func HadLastingDirs(s *fsm.State, master *config.Master) bool {
	setting := cmp.Or(master.FormerLastingJobDir, s.Settings().Values[config.KeyLastingJobDir])
	switch strings.ToLower(strings.TrimSpace(setting)) {
	case "true":
		return true
	case "false":
		return false
	}
	return s.CreatedWithCleanRuns()
}
