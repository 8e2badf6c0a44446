package submission

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/spark/libraries"
)

// withCatalogVersion returns a client that prefers a Spark version with the library set of its team catalog. It
// considers only the sets that are known to be on the workers: those that the cluster stores, and Delta Lake.
func (s *Server) withCatalogVersion(c client, name string) client {
	state := s.deps.State()
	catalog, found := state.Catalog(name)
	hasOwnVersion := c.strict || c.wish != "" || c.scala != ""
	if hasOwnVersion || !found {
		return c
	}
	set := teamcatalog.Format(catalog.Properties)
	stored := config.SplitList(state.Settings().Values[config.KeyLibraries])
	if set == libraries.Delta || slices.Contains(stored, set) {
		c.version = versionWithSet(state, set, c.version)
	}
	return c
}

// versionWithSet returns the newest running feature release for which a library set exists. It returns preferred if
// that has the set, or if the choice makes no difference.
func versionWithSet(s *fsm.State, set, preferred string) string {
	running := runningReleases(s)
	suitable := slices.DeleteFunc(slices.Clone(running), func(o release) bool {
		_, err := libraries.For(set, versionOf(s, o.label), o.scala)
		return err != nil
	})
	isPreferred := func(o release) bool { return o.version == featureOf(preferred) }
	if len(suitable) == 0 || len(suitable) == len(running) || slices.ContainsFunc(suitable, isPreferred) {
		return preferred
	}
	return newestRelease(suitable, "").version
}
