package submission

import (
	"maps"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/spec/driverspec"
)

// requirements returns what a driver with these properties needs beside itself, see fsm.Driver.Requirements.
func (s *Server) requirements(properties map[string]string, isClient bool) []fsm.Requirement {
	settings := s.deps.Settings
	if !isClient {
		return []fsm.Requirement{driverspec.ExecutorSize(properties, settings.CountNonHeapMemory)}
	}
	ofServer := settings.ServerDefaults(s.deps.State().Settings().Values)
	server := driverspec.DriverSize(ofServer, settings.CountNonHeapMemory) // the client's own size is not passed on
	maps.Copy(ofServer, properties)
	return []fsm.Requirement{server, driverspec.ExecutorSize(ofServer, settings.CountNonHeapMemory)}
}
