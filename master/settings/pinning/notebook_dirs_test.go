package pinning

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

func TestScheduleKeepsTheNotebookDirectoryOrItsOwnerIsAsked(t *testing.T) {
	t.Parallel()
	const notebook, lake = driverspec.NotebookJobDir, "spark.sql.catalog.lake.warehouse"
	const project, archives, base = appconf.PythonProjectKey, appconf.ArchivesKey, appconf.PathBaseKey
	for name, test := range map[string]struct {
		own                 properties
		wantDir, wantChoice string
	}{
		"plain":     {wantDir: notebook},
		"warehouse": {own: properties{lake: "lake"}, wantDir: notebook},
		"environment": {own: properties{archives: "e.tgz#e", appconf.PysparkPythonKey: "e/bin/python"},
			wantDir: notebook},
		"project": {own: properties{project: "p", lake: "s3a://lake"}},
		"named":   {own: properties{appconf.JobDirKey: "notebook"}, wantDir: "notebook"},
		"classic": {own: properties{appconf.ConnectClientKey: "", lake: "lake", base: "server"}},

		"files":   {own: properties{appconf.FilesKey: "a.json"}, wantDir: notebook, wantChoice: "spark.files; or"},
		"archive": {own: properties{archives: "data.zip"}, wantDir: notebook, wantChoice: "--job-dir schedule-etl"},
		"two bases": {own: properties{appconf.JobDirKey: "fresh", base: "server"}, wantDir: "fresh",
			wantChoice: "update etl --conf spark.firesteel.pathBase=job"},
		"project with a warehouse": {own: properties{project: "p", lake: "lake"}, wantChoice: "a relative " + lake},
	} {
		c := newCluster(t, fsm.SameDefaultsFormat, config.MasterFlags{}, nil)
		c.putSchedule("file:/job.py", merged(properties{appconf.ConnectClientKey: "default"}, test.own), nil)
		choice := textsOf(DirectoryChoices(c.State()))
		if !strings.Contains(choice, test.wantChoice) || (choice == "") != (test.wantChoice == "") {
			t.Errorf("%s: choice = %q, want %q", name, choice, test.wantChoice)
		}
		restored, listed := Backup(c.State(), &c.master, Target{Format: fsm.NewestFormat()}, 100)
		if !strings.Contains(textsOf(listed), choice) {
			t.Errorf("%s: changes of a restore = %s, want the choice", name, textsOf(listed))
		}
		for _, s := range []*fsm.State{restored, c.finish()} {
			sc, _ := s.Schedule(etl)
			if got := sc.Spec.Properties[appconf.JobDirKey]; got != test.wantDir {
				t.Errorf("%s: directory = %q, want %q", name, got, test.wantDir)
			}
			isListed := strings.Contains(textsOf(s.LastUpgrade()), "ana/etl gets spark.firesteel.jobDir=@notebook")
			if isListed != (test.wantDir == notebook) {
				t.Errorf("%s: changes = %s", name, textsOf(s.LastUpgrade()))
			}
		}
	}
}

func TestScheduleThatHasWrittenToItsOwnDirectoryStaysThere(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]bool{"users/ana/@jobs/schedule-etl": false, "users/ana/default": true} {
		sc := &fsm.Schedule{Key: etl, Output: &fsm.JobOutput{Dir: dir},
			Spec: &fsm.ScheduleSpec{Properties: properties{appconf.ConnectClientKey: "default"}}}
		if got := usesNotebookDir(sc); got != want {
			t.Errorf("with output in %s, usesNotebookDir = %t, want %t", dir, got, want)
		}
	}
}
