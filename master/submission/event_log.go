package submission

import (
	"maps"
	"slices"

	"github.com/firesteel/firesteel/internal/eventlog"
)

// withSharedEventLog returns the JVM options of a driver that logs its events to the cluster's shared
// directory, unless there is none or the driver has its own settings.
func (s *Server) withSharedEventLog(options []string) []string {
	given := eventlog.Properties(options)
	if !eventlog.DefaultsApply(given) {
		return options
	}
	var defaults []string
	shared := eventlog.Shared(s.deps.Settings.History.EventLogDir, s.deps.Settings.UseAppNameAsAppID)
	for _, key := range slices.Sorted(maps.Keys(shared)) {
		if _, set := given[key]; !set {
			defaults = append(defaults, "-D"+key+"="+shared[key])
		}
	}
	return append(defaults, options...)
}
