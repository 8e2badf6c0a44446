package compat

import "testing"

// TestSettings compares the names of settings and environment variables in the source code, and the
// settings that masters and workers were seen to read when the reference page was generated.
func TestSettings(t *testing.T) {
	begin(t)
	settings := func(source, filePattern string) set {
		names := literals(t, source, filePattern, `^(spark\.[\w.]*\w|_?(SPARK|FIRESTEEL|CLUSTERCTL)_\w*[A-Z])$`)
		for _, row := range referenceRows(t, source, "settings.md") {
			names[row[0]], names[row[0]+" (in docs/reference/settings.md)"] = true, true
		}
		return names
	}
	today := settings(root, ".") // a name may move to any package
	eachRelease(t, func(t *testing.T, r release) {
		old := recorded(t, r, "settings", func() set { return settings(r.source(t), "^(config|cmd)/") })
		expectOnlyAccepted(t, "settings", r, removed(t, old, today))
	})
}
