package servers

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/storage"
)

// A script tests a relative path with Python and then gives it to Spark, so both need one base. A
// JVM has only one, so only the server of a single run can use the job directory, see JobBase.java.
// If the bases differ, the script's own process fails, see relative_paths.py in package launch.

// runOf returns the Connect client that a server was started for, or nil.
func runOf(s *fsm.State, server Server) *fsm.Driver {
	if server.Role.Purpose != fsm.ForOneRun {
		return nil
	}
	run, _ := s.Driver(server.Role.StartedFor.Run)
	return run
}

// keepsServerBase reports whether a run has a job directory, but files of Spark in its server's directory.
func (m *Manager) keepsServerBase(run *fsm.Driver) bool {
	isPinned := m.startOf(run).properties[appconf.PathBaseKey] == driverspec.ServerBase
	return isPinned || run.Client.KeepsServerBase
}

// leavesServerDir reports whether a server is known to resolve relative paths in the directory of its job.
func (m *Manager) leavesServerDir(s *fsm.State, server Server) bool {
	run := runOf(s, server)
	return run != nil && !m.keepsServerBase(run) && !driverspec.RunsInServerDir(m.startOf(run).properties)
}

// enterJobDir sets the base of relative paths in a job's session, which must have the job's files
// and settings. The server keeps its base if a catalog depends on it, so the session first gets the
// catalogs that the script's builder is about to set.
func (m *Manager) enterJobDir(c *session, server Server, ofBuilder map[string]string) (err error) {
	s := m.deps.State()
	run := runOf(s, server)
	if run == nil {
		return nil
	}
	if err := c.set(storage.ScriptProperty, run.Program); err != nil || m.keepsServerBase(run) {
		return err
	}
	// The worker decides whether a script without a project has a job directory.
	project := cmp.Or(m.startOf(run).properties[appconf.PythonProjectKey], driverspec.NoProject)
	catalogs := maps.Clone(ofBuilder)
	maps.DeleteFunc(catalogs, func(key, _ string) bool { return !strings.HasPrefix(key, "spark.sql.catalog.") })
	if len(catalogs) > 0 {
		_, err = c.setAll(catalogs) // the builder gets the warnings
	}
	if err == nil {
		err = c.set(storage.BaseProjectProperty, project)
	}
	if isRejection(err) && !isUnknownSession(err) {
		return reject("cannot use the job directory on server %s: %v", server.ID, err)
	}
	return err
}

// withoutRelativePaths returns notices that do not place relative paths in the server's directory.
func withoutRelativePaths(notices []Notice) []Notice {
	notices = slices.Clone(notices)
	for i, notice := range notices {
		if rest, ok := strings.CutPrefix(notice.Text, storage.LocalNotice); ok {
			notices[i].Text = "Tables are stored in " + rest
		}
	}
	return notices
}
