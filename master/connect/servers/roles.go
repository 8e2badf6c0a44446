package servers

import (
	"cmp"
	"strconv"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

// withRole returns a spec with the role of the server that it would start, and a name that no other server has. A run
// gets a server that nobody else uses, because a JVM keeps much of what its sessions have done.
func (m *Manager) withRole(s *fsm.State, spec Spec) Spec {
	catalog := catalogOf(m.request(spec).Properties)
	spec.role = fsm.ServerRole{Name: cmp.Or(spec.Name, DefaultName), Catalog: catalog}
	if catalog != catalogOf(m.request(Spec{Kind: spec.Kind}).Properties) {
		spec.suffix = "@" + catalog
	}
	beforeNumber := spec.suffix + "+"
	if spec.Job != nil {
		spec.role.Purpose = fsm.ForOneRun
		spec.role.StartedFor = spec.Job.Run.Process()
		spec.suffix += "+" + spec.Job.Run.RunID
		beforeNumber = spec.suffix + "."
	}
	for n := 2; ; n++ {
		if _, taken := s.Server(spec.Key()); !taken {
			return spec
		}
		spec.suffix = beforeNumber + strconv.Itoa(n)
	}
}

// hasExternalCatalog reports whether a server with these properties has a team catalog or a metastore service.
func hasExternalCatalog(properties map[string]string) bool {
	isExternal := catalogOf(properties) != "" || appconf.HaveExternalMetastore(properties)
	return isExternal && !hasCatalogInMemory(properties)
}

func hasCatalogInMemory(properties map[string]string) bool {
	return properties[appconf.SQLCatalogImplementationKey] == "in-memory"
}

// yieldsToJobs reports whether a job may stop a server if that is unused.
func yieldsToJobs(s *fsm.State, d *fsm.Driver) bool {
	return !servesNotebooks(d) && !isBetweenSessions(s, d)
}

// isBetweenSessions reports whether an unused server still belongs to a running script.
func isBetweenSessions(s *fsm.State, d *fsm.Driver) bool { return endsWithRun(d) && !outlivesRun(s, d) }

// endsWithRun reports whether a server was started for a script.
func endsWithRun(d *fsm.Driver) bool { return d.Server.Role().StartedFor.Run != "" }

// outlivesRun reports whether the script that a server was started for has ended.
func outlivesRun(s *fsm.State, d *fsm.Driver) bool {
	return endsWithRun(d) && s.ProcessEnded(d.Server.Role().StartedFor)
}
