package main

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/master"
)

func TestMasterThatIsStoppedWhileStartingSucceeds(t *testing.T) {
	for _, name := range []string{"SPARK_HOME", "SPARK_CONF_DIR", "FIRESTEEL_CONF_DIR"} {
		t.Setenv(name, "") // a spark-env.sh would start this program again
	}
	cfg, err := configOf(t, masterArgs("m1", filepath.Join(t.TempDir(), "data")))
	if err != nil {
		t.Fatal(err)
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if again, err := serveMaster(stopped, cfg.(master.Config), false); again || err != nil {
		t.Errorf("again %t, error %v", again, err)
	}
}
