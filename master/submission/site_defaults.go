package submission

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/spec/driverspec"
)

// withSiteDefaults returns a request with the site's defaults below its own properties, if they apply to it.
// spark-submit has read the spark-defaults.conf of its own host. A cluster that does not give drivers the files of its
// hosts still gives them the stored settings.
func (s *Server) withSiteDefaults(r *driverspec.Request) (*driverspec.Request, error) {
	apply, withFiles := r.Properties[submitTime] == "", s.deps.Settings.Site.ForDrivers
	if own, set := r.Properties[config.KeySparkDefaults]; set {
		own = strings.ToLower(strings.TrimSpace(own))
		if apply = own == "true"; !apply && own != "false" {
			return nil, &fsm.Refusal{Code: fsm.CodeInvalid,
				Message: fmt.Sprintf("invalid %s %.40q: use true or false", config.KeySparkDefaults, own)}
		}
		withFiles = true
	}
	if _, client := r.Properties[driverspec.ConnectClientKey]; !apply || client { // a client's server has them
		return r, nil
	}
	merged := *r
	merged.Properties = s.deps.Settings.DriverDefaults(s.deps.State().Settings().Values, withFiles)
	if withFiles {
		merged.Properties[config.KeySparkDefaults] = "true"
	}
	maps.Copy(merged.Properties, r.Properties)
	return &merged, nil
}

// awaitSettings returns when the state has the current stored settings. A follower that lags would otherwise give a
// driver the values from before a change that has succeeded.
func (s *Server) awaitSettings(ctx context.Context) error {
	if err := s.awaitCaughtUp(ctx); err != nil || s.deps.ReadBarrier == nil {
		return err
	}
	return s.readBarrier(ctx)
}
