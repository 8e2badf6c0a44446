package connect

import (
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/master/internal/services"
	"google.golang.org/grpc/codes"
)

// checkCatalog returns an error if a request selects another team catalog than its server has. Other server
// settings only cause a warning, but this session would save its tables where the team does not find them.
func checkCatalog(r request, started func(services.Server) map[string]string, server services.Server) error {
	name, set := r.settings[storage.CatalogProperty]
	if !set || name == started(server)[storage.CatalogProperty] {
		return nil
	}
	return failure(codes.FailedPrecondition, "team catalog not selected: Spark Connect server %s was not started "+
		"with %s=%.100s. Set it in the URL or with builder.config, and %s", server.ID, storage.CatalogProperty, name,
		otherServer(server))
}
