package dependents

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/secretref"
)

// Outdated names what has been changed or removed since the start of a running driver, which keeps the earlier
// version. For example: "catalog sales", "secret etl/token" and "libraries".
func Outdated(s *fsm.State, d *fsm.Driver) (names []string) {
	if d.State != fsm.DriverRunning || d.IsSpare() {
		return nil
	}
	if CatalogChanged(s, d) {
		names = append(names, "catalog "+d.Admission.Catalog)
	}
	for c := range s.Catalogs() {
		selectable := GetsAllCatalogs(d) && c.Name != d.Admission.Catalog &&
			slices.Contains(d.Admission.Groups, c.Group)
		if selectable && CatalogVersion(s, c) > d.Started {
			names = append(names, "catalog "+c.Name+" (if it uses that)")
		}
	}
	for _, binding := range d.Admission.Secrets {
		b, _ := secretref.Parse(binding) // the admission has checked it
		id := fsm.SecretID{Group: b.Group, Name: b.Name}
		if b.Group == "" {
			id.User = d.Owner
		}
		if secret, found := s.Secret(id); !found || secret.Updated > d.Started {
			names = append(names, "secret "+b.Reference())
		}
	}
	if d.RunNotes().LibrariesChanged {
		names = append(names, "libraries")
	}
	return names
}

// CatalogChanged reports whether a driver's catalog was removed, or its settings or secrets have changed since the
// driver's start.
func CatalogChanged(s *fsm.State, d *fsm.Driver) bool {
	c, found := s.Catalog(d.Admission.Catalog)
	if !found {
		return d.Admission.Catalog != ""
	}
	return !d.Waiting() && CatalogVersion(s, c) > d.Started
}

// CatalogVersion returns when a catalog, or one of its secrets, was last changed.
func CatalogVersion(s *fsm.State, c *fsm.Catalog) int64 {
	latest := cmp.Or(c.SettingsUpdated, c.Updated)
	for _, name := range c.Secrets {
		if secret, found := s.Secret(fsm.SecretID{Group: c.Group, Name: name}); found {
			latest = max(latest, secret.Updated)
		}
	}
	return latest
}
