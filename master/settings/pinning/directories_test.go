package pinning

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

func TestSchedulesKeepTheirDirectories(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		created          int
		setting, stored  string
		project, connect bool
		jobDir           string
		wantDir          string
		wantBase         string
	}{
		{created: 10, wantDir: "fresh"},
		{created: 10, connect: true, wantDir: "fresh", wantBase: "server"},
		{created: 10, project: true, connect: true},
		{created: 10, project: true, setting: "false", wantDir: "fresh"},
		{created: 9, project: true, connect: true, wantBase: "server"},
		{created: 8, project: true, wantDir: "fresh"},
		{created: 8, project: true, setting: "true"},
		{created: 8, project: true, stored: "true"},
		{created: 10, project: true, stored: "false", wantDir: "fresh"},
		{created: 8, project: true, setting: "true", stored: "false"},
		{created: 8, project: true, jobDir: "sales", wantDir: "sales"},
	} {
		file := properties{}
		if test.setting != "" {
			file[config.KeyLastingJobDir] = test.setting
		}
		own := properties{}
		if test.project {
			own[appconf.PythonProjectKey] = "p"
		}
		if test.connect {
			own[appconf.ConnectClientKey] = "default"
		}
		if test.jobDir != "" {
			own[appconf.JobDirKey] = test.jobDir
		}
		c := newCluster(t, test.created, config.MasterFlags{}, file)
		if test.stored != "" {
			c.store(properties{config.KeyLastingJobDir: test.stored})
		}
		c.putSchedule("file:/job.py", own, &fsm.FixedCatalog{})
		c.convert()
		sc, _ := c.State().Schedule(etl)
		got := sc.Spec.Properties
		if got[appconf.JobDirKey] != test.wantDir || got[appconf.PathBaseKey] != test.wantBase {
			t.Errorf("%+v: properties = %v", test, got)
		}
	}
}
