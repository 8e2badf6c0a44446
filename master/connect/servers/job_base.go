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
// While the script is in another directory, Spark rejects relative paths, see ScriptDirectory.java.

// runOf returns the Connect client that a server was started for, or nil.
func runOf(s *fsm.State, server Server) *fsm.Driver {
	if server.Role.Purpose != fsm.ForOneRun {
		return nil
	}
	run, _ := s.Driver(server.Role.StartedFor.Run)
	return run
}

// hasServerBase reports whether a run has a job directory, but files of Spark in its server's directory. Its script
// makes the server reject relative paths, unless a worker of 0.10.0 has started it.
func (m *Manager) hasServerBase(run *fsm.Driver) bool {
	properties := m.startOf(run).properties
	isMarked := driverspec.HasServerBase(properties) || run.Client.KeepsServerBase
	return isMarked && properties[appconf.JobDirKey] != driverspec.NotebookJobDir
}

// leavesServerDir reports whether a server is that of a job which has not asked for the notebook directory.
func (m *Manager) leavesServerDir(s *fsm.State, server Server) bool {
	run := runOf(s, server)
	return run != nil && m.startOf(run).properties[appconf.JobDirKey] != driverspec.NotebookJobDir
}

// enterJobDir sets the base of relative paths in a job's session, which must have the job's files
// and settings. A server of 0.10.0 keeps its base if a catalog depends on it, so the session first
// gets the catalogs that the script's builder is about to set.
func (m *Manager) enterJobDir(c *session, server Server, ofBuilder map[string]string) (err error) {
	s := m.deps.State()
	run := runOf(s, server)
	if run == nil || m.hasServerBase(run) {
		return nil
	}
	// The worker announces no directory for a script that runs in the server's.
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
