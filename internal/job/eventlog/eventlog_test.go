package eventlog

import (
	"strings"
	"testing"
)

func TestOwnSettingsWin(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]bool{
		"":                                true,
		"-Dspark.eventLog.compress=false": true,
		"-Dspark.eventLog.enabled=TRUE":   true,
		"-Dspark.eventLog.enabled=false":  false,
		"-Dspark.eventLog.dir=hdfs:/own":  false,
		"-Dspark.eventLog.enabled=true -Dspark.eventLog.enabled=false": false,
	} {
		properties := map[string]string{}
		for option := range strings.FieldsSeq(options) {
			key, value, _ := strings.Cut(strings.TrimPrefix(option, "-D"), "=")
			properties[key] = value
		}
		if got := DefaultsApply(properties); got != want {
			t.Errorf("%q: %v", options, got)
		}
	}
}

func TestRunOf(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]string{
		"file:/work/driver-1/firesteel-event-logs":          "driver-1",
		"file:///a%20b/driver-%C3%A4/firesteel-event-logs/": "driver-ä",
		"hdfs://n/driver-1/firesteel-event-logs":            "",
		"file:/events":                                      "",
		"%":                                                 "",
	} {
		if got, ok := RunOf(dir); got != want || ok != (want != "") {
			t.Errorf("%s: %q, %v", dir, got, ok)
		}
	}
}

func TestNames(t *testing.T) {
	t.Parallel()
	if got := BaseName(`My app:1.${x}`); got != "my-app-1___x_" {
		t.Errorf("base name %q", got)
	}
	long := strings.Repeat("a", 250)
	if a, b := StoredName("driver-1", long), StoredName("driver-2", long); a == b || len(a) > 256 {
		t.Errorf("stored names %q and %q", a, b)
	}
}
