package sparkconf

import (
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestOwnEventLogSettingsWin(t *testing.T) {
	u := newUser(t)
	const shared = "hdfs://namenode/events"
	variables, err := Install(&clusterpb.SparkSettings{Properties: eventlog.Shared(shared, false)})
	u.must(err)
	t.Setenv(confVariable, variables[confVariable])
	for own, want := range map[string][2]string{
		"":                             {"true", shared},
		"spark.eventLog.enabled false": {"false", shared},
		"spark.eventLog.dir=/own":      {"", "/own"},
	} {
		u.write("spark/conf/spark-defaults.conf", own)
		if _, p := u.start(); [2]string{p[eventlog.EnabledKey], p[eventlog.DirKey]} != want {
			t.Errorf("with %q: %v, want %q", own, p, want)
		}
	}
}

func TestUnmountedEventLogDirectory(t *testing.T) {
	dir := t.TempDir()
	for uri, kept := range map[string]bool{"file://" + dir: true, "file://" + filepath.Join(dir, "missing"): false,
		"s3a://bucket/events": true} {
		s := &clusterpb.SparkSettings{Properties: eventlog.Shared(uri, true)}
		DropUnmountedEventLog(s)
		if (len(s.Properties) > 0) != kept || (len(s.Warnings) == 0) != kept {
			t.Errorf("%s: %v", uri, s)
		}
	}
}
