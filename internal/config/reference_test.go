package config_test

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/testutil/reference"
)

// TestReference checks docs/reference/settings.md.
func TestReference(t *testing.T) {
	masters, workers := config.AllSettings()
	table := func(settings map[string]config.Described, common bool) string {
		rows := [][]string{{"Setting", "Default", "Scope", "Description"}}
		for _, name := range slices.Sorted(maps.Keys(settings)) {
			s := settings[name]
			if s.Description == "" {
				t.Errorf("%s has no description: pass its key through reader.about", name)
			}
			_, m := masters[name]
			if _, w := workers[name]; (m && w) != common {
				continue
			}
			if name == "spark.local.dir" {
				s.Default = "/tmp" // it is TMPDIR, if that is set
			}
			if name == "spark.executor.logs.rolling.maxRetainedFiles" {
				s.Default = "7" // that of the default strategy, but the catalog is read with the other
			}
			if s.Default != "" && s.Default != "unlimited" {
				s.Default = "`" + s.Default + "`"
			}
			scope := "cluster"
			if config.ScopeOf(name) == (config.Scope{}) {
				scope = "host"
			}
			rows = append(rows, []string{"`" + name + "`", s.Default, scope, s.Description})
		}
		return reference.Table(rows)
	}
	page := reference.Note + `# Settings

Masters and workers read these properties from ` + "`-D` options in `SPARK_MASTER_OPTS`, `SPARK_WORKER_OPTS` and\n" +
		"`SPARK_DAEMON_JAVA_OPTS`, then from `--properties-file` or `conf/spark-defaults.conf`" + `.
` + "`clusterctl settings --all`" + ` and the web UI show the effective values of the masters.
Properties that are not listed here belong to applications; see Spark's documentation.
[Compatibility with Spark standalone](spark-compatibility.md#settings) lists the daemon settings of Spark that
Firesteel does not use.

A setting with the scope *cluster* can be [stored in the cluster](../operations/settings.md). One with the scope *host*
is read only from each host's own files.

## Masters

` + table(masters, false) + `
` + "`spark.firesteel.connect.default.PROPERTY`" + ` sets the default of a Spark property for all
[Spark Connect servers](../operations/connect.md).

## Workers

` + table(workers, false) + `
## Masters and workers

` + table(masters, true)
	reference.Check(t, "../../docs/reference/settings.md", page)
}

// TestMasterSettings compares the table for masters in docs/reference/spark-compatibility.md with what masters read.
func TestMasterSettings(t *testing.T) {
	masters, _ := config.AllSettings()
	text, err := os.ReadFile("../../docs/reference/spark-compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	_, page, _ := strings.Cut(string(text), "\n### Masters\n")
	page, _, _ = strings.Cut(page, "\n### ")
	rows := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| (yes|no|not yet) \\|").FindAllStringSubmatch(page, -1)
	if len(rows) < 30 {
		t.Errorf("only %d rows found", len(rows))
	}
	for _, row := range rows {
		_, isRead := masters[row[1]]
		if name := row[1]; isRead != (row[2] == "yes") && name != "spark.master.rest.allowedAppResourcePatterns" {
			t.Errorf("%s: the page says %q, read by masters: %t", name, row[2], isRead)
		}
	}
}
