package fsm

import "strings"

// ServerRole says whom a Spark Connect server serves. A user can have several servers with one name. The names in their
// keys have suffixes, which only make them unique.
type ServerRole struct {
	Name    string        `cbor:"1,keyasint,omitempty"` // by which clients request it
	Catalog string        `cbor:"2,keyasint,omitempty"` // its team catalog; empty for none
	Purpose ServerPurpose `cbor:"3,keyasint,omitempty"`
	// StartedFor is the script with which the server ends. It is zero for a server that runs until it is idle.
	StartedFor ClientProcess `cbor:"4,keyasint,omitempty"`
}

// ServerPurpose says which sessions may use a server. The numbers are stored.
type ServerPurpose uint8

const (
	// ForAllSessions admits notebooks. Up to 0.9.0, it could admit jobs too.
	ForAllSessions ServerPurpose = iota
	// ForJobs admits no new job. Up to 0.9.0, it was the purpose of a server that jobs shared.
	ForJobs
	// ForOneRun admits only the script that the server was started for.
	ForOneRun
)

func (r ServerRole) valid() bool {
	return max(len(r.Name), len(r.Catalog), len(r.StartedFor.Run)) <= MaxServerText
}

// Role returns the role of a server. Before format 9, only its key has recorded that.
func (s *Server) Role() ServerRole {
	if s.StoredRole.Name != "" {
		return s.StoredRole
	}
	role := ServerRole{Name: s.Key.Base().Name}
	catalog, _, hasDigest := strings.Cut(strings.TrimPrefix(s.Key.Name, role.Name), "+")
	role.Catalog = strings.TrimPrefix(catalog, "@")
	if hasDigest {
		role.Purpose = ForJobs
	}
	return role
}

// RequestedKey returns the key by which clients request a server.
func (s *Server) RequestedKey() ServerKey {
	return ServerKey{Kind: s.Key.Kind, User: s.Key.User, Name: s.Role().Name}
}

// WithdrawnRunEnded means that the script that a server was started for has ended.
const WithdrawnRunEnded Withdrawal = "run_ended"

// completesWithRun reports whether a server is being stopped because its work is done. It then counts as FINISHED.
func (d *Driver) completesWithRun() bool {
	return d.Server != nil && d.Server.Withdrawn == WithdrawnRunEnded
}

// separatesRuns allows WithdrawnRunEnded, and makes a Connect client forget its server when it is restarted.
const separatesRuns behaviour = "runs have their own servers"

// cleanRunsFormat is the first format with the roles of servers.
const cleanRunsFormat = 9

// CreatedWithCleanRuns reports whether the cluster has never had the defaults of releases before 0.8.0, with which
// schedules have no lasting directory.
func (s *State) CreatedWithCleanRuns() bool { return s.counters.CreatedFormat >= cleanRunsFormat }

// jobBaseFormat is the first format whose clusters resolve all relative paths of a job in its job directory.
const jobBaseFormat = 10

// CreatedWithJobBase reports whether Spark has always resolved the relative paths of a project in its job directory. In
// an older cluster, Connect clients from before format 11 have their output in the directories of their servers.
func (s *State) CreatedWithJobBase() bool { return s.counters.CreatedFormat >= jobBaseFormat }

// CreatedWithSameDefaults reports whether the cluster has never had the defaults of releases before 0.10.0.
func (s *State) CreatedWithSameDefaults() bool { return s.counters.CreatedFormat >= SameDefaultsFormat }
