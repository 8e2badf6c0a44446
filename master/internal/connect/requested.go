package connect

import (
	"context"
	"maps"
	"strings"

	"github.com/firesteel/firesteel/internal/spec/dependents"
	"github.com/firesteel/firesteel/internal/spec/storage"
	"github.com/firesteel/firesteel/internal/spec/teamcatalog"
	"github.com/firesteel/firesteel/master/internal/services"
	"google.golang.org/grpc/codes"
)

// withDefaultCatalog returns the spec of a new session with its user's default catalog.
func (g *Gateway) withDefaultCatalog(ctx context.Context, spec services.Spec) (out services.Spec, err error) {
	err = g.withLeader(ctx, func(ctx context.Context) (err error) {
		out, err = g.deps.Servers.WithDefaultCatalog(ctx, spec)
		return err
	})
	return out, err
}

// checkCatalog returns an error if a request selects another team catalog than its server has. Other server
// settings only cause a warning, but this session would save its tables where the team does not find them.
// The session's later queries fail too, because the builder of PySpark 3.5 turns the error into a warning.
func (g *Gateway) checkCatalog(r request, server services.Server) (err error) {
	key := sessionKey{server.RequestedKey(), r.session}
	name, set := r.settings[storage.CatalogProperty]
	switch {
	case !set && r.method == executePlan:
		return g.sessions.get(key).catalogErr
	case !set:
		return nil
	case strings.TrimSpace(name) != strings.TrimSpace(g.deps.Servers.Properties(server)[storage.CatalogProperty]):
		err = failure(codes.FailedPrecondition, "team catalog not selected: a session keeps the catalog that it "+
			"began with. Create a new one with %s=%.100s in the URL, or in builder.config of PySpark 4.0 or later; "+
			"spark.stop() closes this one", storage.CatalogProperty, name)
	}
	g.sessions.update(key, func(s *session) { s.catalogErr = err })
	return err
}

// settingsOf returns the properties that a server was started with, including those of its team catalog.
func (g *Gateway) settingsOf(server services.Server) map[string]string {
	s, started := g.deps.State(), g.deps.Servers.Properties(server)
	d, live := s.Driver(server.ID)
	if !live || dependents.CatalogChanged(s, d) {
		return started
	}
	c, found := s.Catalog(d.Admission.Catalog)
	if !found {
		return started
	}
	all := teamcatalog.Effective(c.Properties)
	maps.Copy(all, started)
	return all
}
