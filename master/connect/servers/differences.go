package servers

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/spark/releases"
)

// suits is the one rule by which a notebook, a job or the wish for a spare gets a live Connect server: it must equal
// the server that the spec would start. See docs/reference/connect.md, "Selecting a server".
func (m *Manager) suits(s *fsm.State, p profile, spec Spec) bool {
	wanted := m.request(spec).Properties
	if p.catalog != catalogOf(wanted) {
		return false
	}
	if p.key.Spare() {
		return m.suitsAsSpare(s, p, spec)
	}
	differing := differingKeys(p.given, spec.Properties, WithCatalog(s, p.catalog, p.properties),
		WithCatalog(s, p.catalog, wanted))
	if spec.Job == nil {
		return len(differing) == 0 && m.suitsNotebook(s, p, spec)
	}
	return suitsJob(p, spec, differing)
}

func (m *Manager) suitsAsSpare(s *fsm.State, p profile, spec Spec) bool {
	build, err := m.releaseOf(s, spec)
	sameSpark := err != nil || build == p.release
	sameAccount := p.owner == m.deps.Submission.OwnerFor(spec.By.User) && !p.ownerSecretChanged
	return sameSpark && sameAccount && !p.outdated && maps.Equal(p.given, spec.Properties)
}

func (m *Manager) suitsNotebook(s *fsm.State, p profile, spec Spec) bool {
	if p.role.Purpose != fsm.ForAllSessions || p.outdated || p.mixesSessions.Load() {
		return false
	}
	build, err := m.releaseOf(s, spec)
	knowsVersion := spec.Version != "" && err == nil
	return !knowsVersion || sameFeature(p.version, releases.AppOf(build).Release)
}

// suitsJob accepts only a server that the job already has. A run keeps the catalog, libraries and secrets with which it
// began, and its later sessions keep the settings that they do not mention, as they would in a classic application.
func suitsJob(p profile, spec Spec, differing []string) bool {
	sharesSinceUpgrade := p.role.Purpose != fsm.ForOneRun && spec.Job.isOn(p.id)
	isOwn := spec.Job.hasStarted(p.role) || sharesSinceUpgrade
	matters := func(key string) bool {
		_, isRequested := spec.Properties[key]
		isNeeded := isRequested || appconf.SelectsTables(key)
		return !appconf.ScopeOf(key).Inherited() && isNeeded
	}
	return isOwn && sameFeature(p.version, spec.Version) && !slices.ContainsFunc(differing, matters)
}

// differingKeys returns the settings of either session whose values on a server are not the wanted ones.
func differingKeys(given, requested, started, wanted map[string]string) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(given)), maps.Keys(requested))
	return slices.DeleteFunc(keys, func(key string) bool {
		scope := appconf.ScopeOf(key)
		isOfCluster := scope == appconf.Client || scope == appconf.Cluster || key == storage.CatalogProperty
		return isOfCluster || Effective(started, key) == Effective(wanted, key)
	})
}

// WithCatalog returns the properties of a server together with those that it gets from its team catalog, if any.
func WithCatalog(s *fsm.State, catalog string, properties map[string]string) map[string]string {
	c, found := s.Catalog(catalog)
	if !found {
		return properties
	}
	all := teamcatalog.Effective(c.Properties)
	maps.Copy(all, properties)
	return all
}

// Effective returns the value of a Connect server's property. ServerStorage.java enables Hive by default.
func Effective(properties map[string]string, key string) string {
	if key == appconf.SQLCatalogImplementationKey {
		return cmp.Or(properties[key], "hive")
	}
	return properties[key]
}

// sameFeature reports whether two versions belong to one feature release, or one of them is unknown.
func sameFeature(a, b string) bool {
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	return len(x) < 2 || len(y) < 2 || slices.Equal(x[:2], y[:2])
}
