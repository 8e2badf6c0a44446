package launch

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/diskfault"
	"github.com/firesteel/firesteel/worker/workertest"
)

// The test is not parallel, because the fork of another test could inherit a descriptor of the hung mount.
func TestExitIsReportedWhileTheSparkHomeHangs(t *testing.T) {
	spec := driverSpec(t)
	disk, err := diskfault.Mount(diskfault.Config{Backing: spec.SparkHome, Point: t.TempDir()})
	if errors.Is(err, diskfault.ErrUnavailable) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	spec.SparkHome = disk.Point
	exit := filepath.Join(t.TempDir(), "exit")
	pids, nextPID := workertest.PIDs(t)
	f := newDrivers(t, "echo $$ >"+pids+"; until [ -e "+exit+" ]; do sleep 0.05; done", nil)
	f.Start(spec)
	f.expect(fsm.DriverRunning)
	nextPID()
	if err := disk.Set(diskfault.Faults{Hang: diskfault.HangAll}); err != nil {
		t.Fatal(err)
	}
	if err := disk.WaitHeld(); err != nil {
		t.Fatal(err)
	}
	workertest.WriteFile(t, exit, "", 0o644)
	f.expect(fsm.DriverFinished)
}
