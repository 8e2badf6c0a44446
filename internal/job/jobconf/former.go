package jobconf

import (
	"cmp"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// This file has the rules of releases before 0.10.0. No work runs under them. They give stored data of those releases
// its meaning, from which package pinning computes the values that it writes into that data.

// hasFormerPrecedence reports whether the site's catalog replaces a kept private catalog, and the site's first database
// applies to a team catalog, as in clusters that were created before 0.9.0.
func (site Site) hasFormerPrecedence(s *fsm.State) bool {
	return site.Former && !s.CreatedWithJobBase()
}

// filesForDrivers reports whether a driver gets the site's spark-defaults.conf files without asking for them.
func (site Site) filesForDrivers(master *config.Master) bool {
	if site.Former {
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
