package launch

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/job/eventlog"
)

func TestDefaultEventLog(t *testing.T) {
	t.Parallel()
	const inherited = "spark.eventLog.dir=file:///work/driver-0/firesteel-event-logs"
	for _, c := range []struct {
		options       string
		enabled, logs bool
	}{
		{"", true, true},
		{"", false, false},
		{"-Dspark.eventLog.compress=false", true, true},
		{"-Dspark.eventLog.enabled=false", true, false},
		{"-Dspark.eventLog.dir=s3a://own/", true, false},
		{"-Dspark.eventLog.enabled=true -D" + inherited, false, true},
	} {
		dir := filepath.Join(t.TempDir(), "driver 1")
		var before DriverSpec
		before.Command.JavaOpts = strings.Fields(c.options)
		if strings.Contains(c.options, inherited) {
			before.Command.Arguments = submitArguments("--conf", inherited)
		}
		p := preparationOf(t, before, DriversConfig{EventLogs: c.enabled}, dir)
		if err := logEvents(p); err != nil {
			t.Fatal(err)
		}
		if !c.logs {
			if !slices.Equal(p.command.JavaOpts, before.Command.JavaOpts) || isDir(dir) {
				t.Errorf("%+v: got %q", c, p.command.JavaOpts)
			}
			continue
		}
		got := p.command.Properties()
		run, _ := eventlog.RunOf(got[eventlog.DirKey])
		if run != "driver 1" || got[eventlog.EnabledKey] != "true" || !isDir(filepath.Join(dir, eventlog.WorkerDir)) ||
			(got["spark.eventLog.compress"] == "false") != strings.Contains(c.options, "compress") ||
			slices.Contains(p.command.Arguments, "--conf") {
			t.Errorf("%+v: got %v and %q", c, got, p.command.Arguments)
		}
	}
}

func TestPlantedEventLogDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can create files for other accounts")
	}
	tmp, log := t.TempDir(), slog.New(slog.DiscardHandler)
	dir := tmp + "/spark-events"
	if err := errors.Join(os.Chmod(tmp, 0o777|os.ModeSticky), os.Mkdir(dir, 0o777)); err != nil {
		t.Fatal(err)
	}
	if !usableLogDir(t.Context(), dir, log) {
		t.Error("the administrator's directory is not used")
	}
	if err := os.Chown(dir, 70123, 70123); err != nil || usableLogDir(t.Context(), dir, log) {
		t.Errorf("another account's directory is used (%v)", err)
	}
}
