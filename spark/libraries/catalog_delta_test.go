package libraries

import (
	"os"
	"path/filepath"
	"testing"
)

// TestDeltaWorksWithoutItsPlugins has the jars that 0.10.0 has installed for Spark 4.3, and then the whole set.
func TestDeltaWorksWithoutItsPlugins(t *testing.T) {
	const spark, scala, ofTables = "4.3.0", "2.13", 5
	set, err := For(Delta, spark, scala)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	record := Record{Sets: map[string][]string{}}
	for i, jar := range set.Jars {
		if err := os.WriteFile(filepath.Join(dir, jar.File()), make([]byte, jar.Bytes), 0o600); err != nil {
			t.Fatal(err)
		}
		record.Sets[Delta] = append(record.Sets[Delta], jar.File())
		isWhole := i == len(set.Jars)-1
		if got := len(DeltaIn(dir, spark, scala)) == ofTables; got != (i >= ofTables-1) {
			t.Errorf("with %d jars, DeltaIn = %v", i+1, DeltaIn(dir, spark, scala))
		}
		if got := DeltaPluginsIn(dir, spark, scala); (got != nil) != isWhole {
			t.Errorf("with %d jars, DeltaPluginsIn = %v", i+1, got)
		}
		if record.LacksPartOf(set) == isWhole {
			t.Errorf("with %d jars, LacksPartOf = %v", i+1, isWhole)
		}
	}
	if _, problems := Inspect(dir, spark, scala); len(problems) > 0 {
		t.Errorf("the whole set has the problems %q", problems)
	}
}
