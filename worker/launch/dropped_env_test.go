package launch

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestDriverLogNamesDroppedVariables(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, `exit 0`, nil)
	s := driverSpec(t)
	s.Command.JavaOpts = []string{"-D" + appconf.DroppedEnvKey + "=HADOOP_CONF_DIR,https_proxy"}
	f.Start(s)
	f.expect(fsm.DriverRunning)
	f.expect(fsm.DriverFinished)
	log := workertest.ReadFile(t, filepath.Join(f.work, s.ID, "stderr"))
	for _, want := range []string{"not inherited from the submitting host: HADOOP_CONF_DIR, https_proxy.\n",
		"--conf spark.firesteel.driverEnv.NAME=VALUE"} {
		if !strings.Contains(log, want) {
			t.Errorf("no %q in the driver's log:\n%s", want, log)
		}
	}
}
