package interfaces

import (
	"maps"
	"testing"
)

const (
	anySetting = `^(spark\.[\w.]*\w|_?(SPARK|FIRESTEEL|CLUSTERCTL)_\w*[A-Z])$`
	ownSetting = `^(spark\.firesteel\.[\w.]*\w|(FIRESTEEL|CLUSTERCTL)_\w*[A-Z])$`
)

// compareSettings compares the documented names of settings and environment variables in the source
// code, and the settings that masters and workers read when the reference page was generated.
func compareSettings(t *testing.T) []string {
	old := recorded(t, "settings", func() set {
		source := previousSource(t)
		// Outside these packages, Spark's own names are mostly what Firesteel passes to Spark.
		names := literals(t, source, "^(config|cmd)/", anySetting)
		maps.Copy(names, literals(t, source, ".", ownSetting))
		shown := words(userDocs(t, source))
		maps.DeleteFunc(names, func(name string, _ bool) bool { return !shown[name] })
		return describeSettings(t, source, names)
	})
	names := literals(t, root, ".", anySetting) // a name may move to any package
	return removed(t, old, describeSettings(t, root, names))
}

// describeSettings describes some names, and the settings of the reference page.
func describeSettings(t *testing.T, source string, names set) set {
	t.Helper()
	found := set{}
	for name := range names {
		found["setting "+name] = true
	}
	for _, row := range referenceRows(t, source, "settings.md") {
		setting := "setting " + unquote(row[0])
		found[setting] = true
		found[setting+" in docs/reference/settings.md"] = true
	}
	return found
}
