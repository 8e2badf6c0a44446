package driverspec

import (
	"errors"
	"fmt"
	"regexp"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

const (
	// FreshJobDir selects a new directory for each run.
	FreshJobDir = "fresh"
	// NotebookJobDir selects the directory of the job's Spark Connect server, in which its owner's notebooks have their
	// files. No lasting directory can have this name.
	NotebookJobDir = "@notebook"
	// ServerBase marks a job that has Spark's files in the directory of its server, and those of its script in another.
	// Spark then rejects its relative paths. JobBase removes the mark.
	ServerBase = "server"
	JobBase    = "job"
	// NoProject takes the place of the project's name in storage.BaseProjectProperty.
	NoProject = "firesteel-job"
)

var jobDirName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// ErrNotebookUploads means that a job with NotebookJobDir has files that would have to be installed there.
var ErrNotebookUploads = errors.New("a job in the notebook directory cannot have --project, --files or --archives " +
	"with data; upload its files with clusterctl storage cp, and send its modules with --py-files")

// ScheduleJobDir returns the name of a schedule's default lasting directory.
func ScheduleJobDir(schedule string) string { return "schedule-" + schedule }

func (r *Request) checkJobDir(name string) error {
	if name == NotebookJobDir {
		return checkNotebookDir(r.Properties)
	}
	if !jobDirName.MatchString(name) {
		return fmt.Errorf("--job-dir must be %s, or a name of 1 to 100 letters, digits, '.', '_' or '-' that begins "+
			"with a letter or a digit", NotebookJobDir)
	}
	return nil
}

// checkNotebookDir leaves archives to the worker, which accepts a packed environment.
func checkNotebookDir(properties map[string]string) error {
	if properties[appconf.ConnectClientKey] == "" {
		return fmt.Errorf("--job-dir %s requires --connect", NotebookJobDir)
	}
	if properties[appconf.PythonProjectKey] != "" || properties[appconf.FilesKey] != "" {
		return ErrNotebookUploads
	}
	return nil
}

func checkPathBase(base string) error {
	if base != JobBase && base != ServerBase {
		return errors.New("use " + JobBase + " or " + ServerBase)
	}
	return nil
}

// HadNotebookDir reports whether a submission gets the notebook directory by default before fsm.OwnDirsFormat.
func HadNotebookDir(properties map[string]string) bool {
	return properties[appconf.ConnectClientKey] != "" && properties[appconf.PythonProjectKey] == "" &&
		properties[appconf.JobDirKey] == ""
}

// HasServerBase reports whether a submission has the mark ServerBase.
func HasServerBase(properties map[string]string) bool {
	return properties[appconf.ConnectClientKey] != "" && properties[appconf.PathBaseKey] == ServerBase
}
