package gateway

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/grpc/codes"
)

// complete returns the spec of a new session with what the session has left open.
func (g *Gateway) complete(ctx context.Context, spec servers.Spec) (out servers.Spec, err error) {
	err = g.withLeader(ctx, func(ctx context.Context) (err error) {
		out, err = g.deps.Servers.Complete(ctx, spec)
		return err
	})
	return out, err
}

// checkSettings returns an error if a request asks for a team catalog or a setting that its server lacks, and without
// which the session can compute other results than a new Spark would. If the client may hide the error, the session's
// later queries fail too.
func (g *Gateway) checkSettings(r request, server servers.Server) error {
	key := sessionKey{server.RequestedKey(), r.session}
	known := g.sessions.get(key)
	if r.method == executePlan {
		return cmp.Or(known.catalogErr, known.settingsErr)
	}
	if len(r.settings) == 0 {
		return nil
	}
	if name, selects := r.settings[storage.CatalogProperty]; selects {
		err := checkCatalog(name, g.deps.Servers.Properties(server))
		g.sessions.update(key, func(s *session) { s.catalogErr = err })
		if err != nil {
			return err
		}
	}
	missing := missingSettings(r.settings, g.settingsOf(server))
	if r.hasPlainBuilder && !known.hasQueried && len(missing) > 0 {
		err := failure(codes.FailedPrecondition, "settings not applied: %s. This client can configure its server only "+
			"in the URL, as in ;conf1=%[2]s:VALUE. Open a new session with that URL", strings.Join(missing, ", "),
			missing[0])
		g.sessions.update(key, func(s *session) { s.settingsErr = err })
		return err
	}
	// Spark itself ignores a setting that a later builder adds. One that it changes is not what the user expects.
	given := g.deps.Servers.Given(server)
	changed := slices.DeleteFunc(missing, func(key string) bool { return given[appconf.ServerKey(key)] == "" })
	if r.builder && len(changed) > 0 {
		return failure(codes.FailedPrecondition, "%s", notApplied(changed, server))
	}
	return nil
}

// checkCatalog returns an error if a server has another team catalog, so that the session would save its tables where
// the team does not find them.
func checkCatalog(name string, started map[string]string) error {
	if strings.TrimSpace(name) == strings.TrimSpace(started[storage.CatalogProperty]) {
		return nil
	}
	return failure(codes.FailedPrecondition, "team catalog not selected: a session keeps the catalog that it began "+
		"with. Create a new one with %s=%.100s in the URL, or in builder.config of PySpark 4.0 or later; "+
		"spark.stop() closes this one", storage.CatalogProperty, name)
}

// missingSettings returns the names of those settings that a server lacks, and that can change what a query returns.
func missingSettings(settings, started map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(settings)), func(key string) bool {
		return appconf.ScopeOf(key) != appconf.JVM || key == storage.CatalogProperty ||
			hasSetting(started, key, settings[key])
	})
}

// settingsOf returns the properties that a server was started with, including those of its team catalog.
func (g *Gateway) settingsOf(server servers.Server) map[string]string {
	s, started := g.deps.State(), g.deps.Servers.Properties(server)
	d, live := s.Driver(server.ID)
	if !live || dependents.CatalogChanged(s, d) {
		return started
	}
	return servers.WithCatalog(s, d.Admission.Catalog, started)
}
