package schedules

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/storage"
)

// checkSameDirectories rejects a definition with which the runs of a schedule would move to other directories as a side
// effect, such as that of an omitted property that an upgrade has added. format is that of the state. isUpdate is set
// if the definition is derived from the stored one, so that its user has removed what it lacks.
func checkSameDirectories(format int, old *fsm.Schedule, in fsm.NewSchedule, isUpdate bool) error {
	before := old.Spec.Properties
	after := in.Spec.Properties
	oldDir := before[appconf.JobDirKey]
	newDir := after[appconf.JobDirKey]
	if newDir != "" && newDir != oldDir {
		return nil
	}
	ownDir := driverspec.ScheduleJobDir(old.Key.Name)
	ownPlace := "storage:~/" + storage.Jobs + "/" + ownDir
	serverPlace := "storage:~/" + before[appconf.ConnectClientKey]
	wasShared := hasNotebookDir(format, before)
	isShared := hasNotebookDir(format, after)
	losesServerBase := driverspec.HasServerBase(before) && !driverspec.HasServerBase(after) && !isShared
	switch {
	case oldDir == driverspec.NotebookJobDir && !isShared:
		return fmt.Errorf("its runs would no longer find their files in %s: add --job-dir %s or the property "+
			"%s=%[2]s, or copy any files that they need to %[4]s, and add --job-dir %s", serverPlace, oldDir,
			appconf.JobDirKey, ownPlace, ownDir)
	case wasShared && !isShared:
		return fmt.Errorf("its runs would no longer find their files in %s: copy any files that they need to %s, and "+
			"add --job-dir %s", serverPlace, ownPlace, ownDir)
	case isShared && !wasShared && oldDir == "":
		return fmt.Errorf("its runs would no longer find their files in %s: to keep that directory, add --job-dir %s",
			ownPlace, ownDir)
	case losesServerBase && after[appconf.PathBaseKey] != driverspec.JobBase:
		return fmt.Errorf("its runs have Spark's files in %s: keep %s=%s, or copy any files that they need to the "+
			"job directory, and set it to %s", serverPlace, appconf.PathBaseKey, driverspec.ServerBase,
			driverspec.JobBase)
	case oldDir == driverspec.FreshJobDir && newDir == "" && !isUpdate:
		return fmt.Errorf("its runs would no longer begin in an empty directory: add --job-dir %s or the property "+
			"%[2]s=%[1]s, or first run clusterctl schedule update %[3]s --unset %[2]s", driverspec.FreshJobDir,
			appconf.JobDirKey, old.Key.Name)
	}
	return nil
}

// hasNotebookDir reports whether the runs of a schedule use the directory of its owner's notebooks.
func hasNotebookDir(format int, properties map[string]string) bool {
	hasByDefault := format < fsm.OwnDirsFormat && driverspec.HadNotebookDir(properties)
	return hasByDefault || properties[appconf.JobDirKey] == driverspec.NotebookJobDir
}
