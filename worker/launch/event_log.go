package launch

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/eventlog"
)

// eventLogDefaults are the properties of a log that the worker uploads. Small rolled files let it bound a
// log by removing whole files, see package eventlogs.
var eventLogDefaults = [][2]string{
	{eventlog.EnabledKey, "true"},
	{eventlog.OverwriteKey, "true"}, // a restarted driver can get the same application ID
	{eventlog.Prefix + "compress", "true"},
	{eventlog.Prefix + "rolling.enabled", "true"},
	{eventlog.Prefix + "rolling.maxFileSize", "16m"},
}

// sparkEventLogDir is Spark's default of spark.eventLog.dir.
const sparkEventLogDir = "/tmp/spark-events"

// withEventLog returns the spec of a driver that writes its event log into its own directory, and creates
// the subdirectory for it. A driver with a directory of its own, or that disables the log, keeps that.
func (s DriverSpec) withEventLog(dir string, enabled bool) (DriverSpec, error) {
	s, inherited := s.withoutInheritedEventLog()
	given := eventlog.Properties(s.Command.JavaOpts)
	_, asked := given[eventlog.EnabledKey]
	if !eventlog.DefaultsApply(given) || !inherited && (!enabled || asked && isDir(sparkEventLogDir)) {
		return s, nil
	}
	logs := filepath.Join(dir, eventlog.WorkerDir)
	if err := os.MkdirAll(logs, 0o700); err != nil {
		return s, fmt.Errorf("create the driver's event log directory: %w", err)
	}
	options := []string{"-D" + eventlog.DirKey + "=" + (&url.URL{Scheme: "file", Path: logs}).String()}
	for _, property := range eventLogDefaults {
		if _, set := given[property[0]]; !set {
			options = append(options, "-D"+property[0]+"="+property[1])
		}
	}
	s.Command.JavaOpts = append(options, s.Command.JavaOpts...)
	return s, nil
}

// withoutInheritedEventLog removes the directory that a driver passes on if it submits another driver with
// its own settings, and reports whether there was one. That directory belongs to the other driver's run.
func (s DriverSpec) withoutInheritedEventLog() (DriverSpec, bool) {
	c := &s.Command
	dir := eventlog.Properties(c.JavaOpts)[eventlog.DirKey]
	if _, inherited := eventlog.RunOf(dir); !inherited {
		return s, false
	}
	setting := eventlog.DirKey + "=" + dir
	c.JavaOpts = slices.DeleteFunc(slices.Clone(c.JavaOpts), func(option string) bool {
		return strings.HasPrefix(option, "-D"+eventlog.DirKey+"=")
	})
	// A Python or R driver is a spark-submit, whose arguments repeat the settings.
	if i := slices.Index(c.Arguments, setting); i > 0 && c.Arguments[i-1] == "--conf" {
		c.Arguments = slices.Delete(slices.Clone(c.Arguments), i-1, i+1)
	}
	return s, true
}
