package launch

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestArchiveLimits(t *testing.T) {
	t.Parallel()
	archive := t.TempDir() + "/env.zip"
	workertest.WriteZip(t, archive, map[string]string{"a": "text", "b": "text"})
	for setting, limits := range map[string]config.ArchiveLimits{
		config.KeyArchivesMaxCount: {Count: 1, Files: 2, Bytes: 8},
		config.KeyArchivesMaxFiles: {Count: 2, Files: 1, Bytes: 8},
		config.KeyArchivesMaxSize:  {Count: 2, Files: 2, Bytes: 7},
	} {
		f := newDrivers(t, "true", func(c *DriversConfig) { c.Archives = limits })
		spec := driverSpec(t)
		spec.Command.JavaOpts = []string{"-Dspark.archives=" + archive + "#one," + archive + "#two"}
		f.Start(spec)
		f.expect(fsm.DriverRunning)
		if r := f.expect(fsm.DriverError); !strings.Contains(r.Message, setting) || r.WorkerFault {
			t.Errorf("%s: %+v", setting, r)
		}
	}
}
