package submission

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
)

// requirements returns what a driver with these properties needs beside itself, see fsm.Driver.Requirements.
func (s *Server) requirements(properties map[string]string, isClient bool) []fsm.Requirement {
	settings := s.deps.Settings
	if !isClient {
		return []fsm.Requirement{driverspec.ExecutorSize(properties, settings.CountNonHeapMemory)}
	}
	ofServer := s.resolveNow(jobconf.Work{Server: true}).Properties
	server := driverspec.DriverSize(ofServer, settings.CountNonHeapMemory) // the client's own size is not passed on
	ofSessions := s.resolveNow(jobconf.Work{Properties: properties}).Properties
	return []fsm.Requirement{server, driverspec.ExecutorSize(ofSessions, settings.CountNonHeapMemory)}
}
