package catalogs

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/master/secrets"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// AddTo adds to the launch of a Spark driver the catalogs that it can select, with their secrets. It returns an error
// if the driver's own catalog is no longer available.
//
// The variables get a prefix, so that they replace neither each other nor the application's own.
func AddTo(l *clusterpb.LaunchDriver, s *fsm.State, keys *authority.Credentials, d *fsm.Driver) error {
	own := d.Admission.Catalog
	onlyOwn := !dependents.GetsAllCatalogs(d)
	for c := range s.Catalogs() {
		if d.Owner != d.Admission.Principal || !teamcatalog.IsMember(s, d.Owner, c) || onlyOwn && c.Name != own {
			continue
		}
		prefix := fmt.Sprintf("FIRESTEEL_CATALOG_%d_", len(l.Catalogs)+1)
		launched := &clusterpb.TeamCatalog{Name: c.Name, Group: c.Group, Properties: teamcatalog.OnWorker(c.Properties)}
		for key, value := range launched.Properties {
			launched.Properties[key] = teamcatalog.RenameVariables(value, prefix)
		}
		for variable, name := range c.Secrets {
			binding := secretref.Binding{Variable: variable, Group: c.Group, Name: name}
			value, err := secrets.Value(s, keys, d.Owner, binding)
			if err != nil {
				launched.Problem = err.Error()
				continue
			}
			if l.SecretVariables == nil {
				l.SecretVariables = map[string][]byte{}
			}
			l.SecretVariables[prefix+variable] = value
		}
		if l.Catalogs = append(l.Catalogs, launched); c.Name == own {
			l.Catalog = own
		}
	}
	if l.Catalog != own {
		return fmt.Errorf("team catalog %s is no longer available: it was removed, or user %s has left its group", own,
			d.Owner)
	}
	return nil
}

// Versions returns when each catalog of a user, or one of its secrets, was last changed.
func Versions(s *fsm.State, user string) map[string]int64 {
	versions := map[string]int64{}
	for c := range s.Catalogs() {
		if teamcatalog.IsMember(s, user, c) {
			versions[c.Name] = dependents.CatalogVersion(s, c)
		}
	}
	return versions
}
