package driverspec

import (
	"errors"
	"regexp"
)

const (
	// JobDirKey has the name of the lasting directory in which a driver runs, or FreshJobDir.
	JobDirKey = "spark.firesteel.jobDir"
	// FreshJobDir selects a new directory for each run.
	FreshJobDir = "fresh"
	// PathBaseKey says where Spark resolves the relative paths of a Connect client that has a job directory. An upgrade
	// writes ServerBase into the schedules that have their files there.
	PathBaseKey = "spark.firesteel.pathBase"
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
	return properties[ConnectClientKey] != "" && properties[ProjectKey] == "" && properties[JobDirKey] == ""
}

// HasServerBase reports whether Spark resolves the relative paths of a submission in the directory of its server.
func HasServerBase(properties map[string]string) bool {
	isPinned := properties[ConnectClientKey] != "" && properties[PathBaseKey] == ServerBase
	return isPinned || RunsInServerDir(properties)
}
