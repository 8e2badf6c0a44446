package teamcatalog

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// IsMember reports whether a user is a member of a catalog's group.
func IsMember(s *fsm.State, user string, c *fsm.Catalog) bool {
	u, managed := s.User(user)
	return managed && slices.Contains(u.Groups(), c.Group)
}

// DefaultOf returns a user's default catalog, unless it has to be decided.
func DefaultOf(s *fsm.State, user string) (name string, decided bool) {
	u, managed := s.User(user)
	if !managed {
		return "", true
	}
	d := u.DefaultCatalog
	if d == nil {
		return "", OfferedTo(s, user) == ""
	}
	if c, found := s.Catalog(d.Name); found && IsMember(s, user, c) && d.Selects(c) {
		return d.Name, true
	}
	return "", d.Name == "" // a lost default never becomes the private catalog by itself
}

// OfferedTo returns the first catalog that is the default of one of a user's groups, or "".
func OfferedTo(s *fsm.State, user string) string {
	for c := range s.Catalogs() {
		if c.Default && IsMember(s, user, c) {
			return c.Name
		}
	}
	return ""
}
