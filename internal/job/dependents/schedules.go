package dependents

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/jobconf"
)

// NextCatalog returns the catalog that a schedule's next run would ask for. If its owner's default is undecided, the
// name is that of the last one.
func NextCatalog(s *fsm.State, site jobconf.Site, sc *fsm.Schedule) jobconf.Catalog {
	next := jobconf.Resolve(s, site, jobconf.OfSchedule(sc)).Catalog
	owner, managed := s.User(sc.Key.Owner)
	switch {
	case managed && !next.Undecided, !FollowsDefault(next):
	case managed && owner.DefaultCatalog != nil:
		next.Name = owner.DefaultCatalog.Name
	default:
		next.Name = sc.Admission.Catalog
	}
	return next
}

// FollowsDefault reports whether the catalog of a schedule changes with its owner's default.
func FollowsDefault(c jobconf.Catalog) bool {
	return c.Source == jobconf.FromDefault || c.Source == jobconf.FromChoice
}

// followedGroups returns the groups whose default can decide the catalog of a schedule's next run.
func followedGroups(s *fsm.State, sc *fsm.Schedule, next jobconf.Catalog) []string {
	owner, managed := s.User(sc.Key.Owner)
	if !managed || next.Source != jobconf.FromDefault {
		return nil
	}
	if owner.DefaultCatalog == nil {
		return owner.Groups()
	}
	if c, found := s.Catalog(owner.DefaultCatalog.Name); found {
		return []string{c.Group}
	}
	return nil
}
