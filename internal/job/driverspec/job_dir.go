package driverspec

import (
	"errors"
	"regexp"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

const (
	// FreshJobDir selects a new directory for each run.
	FreshJobDir = "fresh"
	// JobBase, the default, selects the job directory, and ServerBase the directory of the server.
	JobBase    = "job"
	ServerBase = "server"
	// NoProject takes the place of the project's name in storage.BaseProjectProperty.
	NoProject = "firesteel-job"
)

var jobDirName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// ScheduleJobDir returns the name of a schedule's default lasting directory.
func ScheduleJobDir(schedule string) string { return "schedule-" + schedule }

func checkJobDir(name string) error {
	if !jobDirName.MatchString(name) {
		return errors.New("--job-dir must be a name of 1 to 100 letters, digits, '.', '_' or '-' that begins with " +
			"a letter or a digit")
	}
	return nil
}

func checkPathBase(base string) error {
	if base != JobBase && base != ServerBase {
		return errors.New("use " + JobBase + " or " + ServerBase)
	}
	return nil
}

// RunsInServerDir reports whether the script of a submission runs in the directory of its Spark Connect server.
func RunsInServerDir(properties map[string]string) bool {
	return properties[appconf.ConnectClientKey] != "" && properties[appconf.PythonProjectKey] == "" &&
		properties[appconf.JobDirKey] == ""
}

// HasServerBase reports whether Spark resolves the relative paths of a submission in the directory of its server.
func HasServerBase(properties map[string]string) bool {
	isPinned := properties[appconf.ConnectClientKey] != "" && properties[appconf.PathBaseKey] == ServerBase
	return isPinned || RunsInServerDir(properties)
}
