package launch

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/eventlog"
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
			before.Command.Arguments = []string{"--conf", inherited}
		}
		spec, err := before.withEventLog(dir, c.enabled)
		if err != nil {
			t.Fatal(err)
		}
		if !c.logs {
			if !slices.Equal(spec.Command.JavaOpts, before.Command.JavaOpts) || isDir(dir) {
				t.Errorf("%+v: got %q", c, spec.Command.JavaOpts)
			}
			continue
		}
		got := eventlog.Properties(spec.Command.JavaOpts)
		run, _ := eventlog.RunOf(got[eventlog.DirKey])
		if run != "driver 1" || got[eventlog.EnabledKey] != "true" || !isDir(filepath.Join(dir, eventlog.WorkerDir)) ||
			(got["spark.eventLog.compress"] == "false") != strings.Contains(c.options, "compress") ||
			len(spec.Command.Arguments) > 0 {
			t.Errorf("%+v: got %v and %q", c, got, spec.Command.Arguments)
		}
	}
}
