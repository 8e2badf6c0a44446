package admin

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/spec/driverspec"
	"github.com/firesteel/firesteel/internal/spec/storage"
)

// checkSameDirectory rejects a definition with which the runs of a schedule, which may be nil, would move between a job
// directory and a server's directory as a side effect, such as that of --project. They would start over there.
func checkSameDirectory(old *fsm.Schedule, in fsm.NewSchedule) error {
	if old == nil || len(old.Runs) == 0 {
		return nil
	}
	before := old.Spec.Properties
	after := in.Spec.Properties
	ownDir := driverspec.ScheduleJobDir(old.Key.Name)
	ownPlace := "storage:~/" + storage.Jobs + "/" + ownDir
	serverPlace := "storage:~/" + before[driverspec.ConnectClientKey]
	hadServerBase := driverspec.HasServerBase(before)
	hasServerBase := driverspec.HasServerBase(after)
	choosesDir := after[driverspec.JobDirKey] != "" && after[driverspec.JobDirKey] != before[driverspec.JobDirKey]
	choosesBase := after[driverspec.PathBaseKey] == driverspec.JobBase
	switch {
	case hadServerBase == hasServerBase, choosesDir:
		return nil
	case hasServerBase && before[driverspec.JobDirKey] == "":
		return fmt.Errorf("its runs would no longer find their files in %s: to keep that directory, add --job-dir %s",
			ownPlace, ownDir)
	case hasServerBase:
		return nil
	case driverspec.RunsInServerDir(before):
		return fmt.Errorf("its runs would no longer find their files in %s: copy any files that they need to %s, and "+
			"add --job-dir %s", serverPlace, ownPlace, ownDir)
	case choosesBase:
		return nil
	}
	return fmt.Errorf("its runs would no longer find Spark's files in %s: keep %s=%s, or copy any files that "+
		"they need to the job directory, and set it to %s", serverPlace, driverspec.PathBaseKey,
		driverspec.ServerBase, driverspec.JobBase)
}
