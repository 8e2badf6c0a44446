package submission

import (
	"maps"
	"slices"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/eventlog"
)

// useSharedEventLog makes a driver log its events to the cluster's shared directory, unless there is none or
// the driver has its own settings.
func (s *Server) useSharedEventLog(c *driverspec.Command) {
	if !eventlog.DefaultsApply(c.Properties()) {
		return
	}
	shared := eventlog.Shared(s.deps.Settings.History.EventLogDir, s.deps.Settings.UseAppNameAsAppID)
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(shared))) {
		c.SetDefault(key, shared[key])
	}
}
