package schedules

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

// specOf returns a definition with the properties that some words stand for.
func specOf(words string) *fsm.ScheduleSpec {
	known := map[string][2]string{
		"connect": {appconf.ConnectClientKey, "default"}, "project": {appconf.PythonProjectKey, "p"},
		"fresh": {appconf.JobDirKey, "fresh"}, "named": {appconf.JobDirKey, "sales"},
		"notebook": {appconf.JobDirKey, "@notebook"},
		"pinned":   {appconf.PathBaseKey, "server"}, "moved": {appconf.PathBaseKey, "job"},
	}
	spec := &fsm.ScheduleSpec{Properties: map[string]string{}}
	for word := range strings.FieldsSeq(words) {
		spec.Properties[known[word][0]] = known[word][1]
	}
	return spec
}

func TestDefinitionBeforeTheUpgradeDoesNotMoveTheFilesOfASchedule(t *testing.T) {
	t.Parallel()
	const accepted = "<nil>"
	for _, c := range []struct{ before, after, want string }{
		{"connect", "connect project", "~/default: copy any files that they need to storage:~/@jobs/schedule-etl"},
		{"connect", "", "add --job-dir schedule-etl"},
		{"connect", "connect project named", accepted},
		{"", "connect", "in storage:~/@jobs/schedule-etl: to keep that directory"},
		{"", "project", accepted},
		{"project", "connect project", accepted},
		{"connect project named pinned", "connect project named", "keep spark.firesteel.pathBase=server"},
		{"connect project pinned", "connect project moved", accepted},
		{"connect fresh pinned", "connect", accepted},
		{"connect pinned", "connect project pinned", "add --job-dir schedule-etl"},
		{"fresh", "", accepted},
		{"connect fresh pinned", "connect project", "keep spark.firesteel.pathBase=server"},
	} {
		old := &fsm.Schedule{Key: fsm.ScheduleKey{Name: "etl"}, Spec: specOf(c.before)}
		next := fsm.NewSchedule{Spec: specOf(c.after)}
		err := checkSameDirectories(fsm.OwnDirsFormat-1, old, next, true)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("from %q to %q: error = %v, want %q", c.before, c.after, err, c.want)
		}
	}
}

func TestScheduleLeavesTheNotebookDirectoryOnlyOnRequest(t *testing.T) {
	t.Parallel()
	const accepted = "<nil>"
	for _, c := range []struct{ before, after, want string }{
		{"connect notebook", "connect", "~/default: add --job-dir @notebook or the property " +
			"spark.firesteel.jobDir=@notebook, or copy any files that they need to storage:~/@jobs/schedule-etl, " +
			"and add --job-dir schedule-etl"},
		{"connect notebook", "connect named", accepted},
		{"connect notebook pinned", "connect notebook", accepted},
		{"connect", "connect project", accepted},
		{"", "connect", accepted},
	} {
		old := &fsm.Schedule{Key: fsm.ScheduleKey{Name: "etl"}, Spec: specOf(c.before)}
		err := checkSameDirectories(fsm.OwnDirsFormat, old, fsm.NewSchedule{Spec: specOf(c.after)}, false)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("from %q to %q: error = %v, want %q", c.before, c.after, err, c.want)
		}
	}
}

func TestFileOfAScheduleDoesNotDropItsFreshDirectories(t *testing.T) {
	t.Parallel()
	old := &fsm.Schedule{Key: fsm.ScheduleKey{Name: "etl"}, Spec: specOf("fresh")}
	const want = "clusterctl schedule update etl --unset spark.firesteel.jobDir"
	err := checkSameDirectories(fsm.OwnDirsFormat, old, fsm.NewSchedule{Spec: specOf("")}, false)
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("error = %v, want %q", err, want)
	}
}
