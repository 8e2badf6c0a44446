//go:build recipes

package writers

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

var observation = regexp.MustCompile(`OBSERVED .*`)

// TestDefaultFormatKeepsResults compares a script that names no format with its run on stock Spark.
func TestDefaultFormatKeepsResults(t *testing.T) {
	forEachRelease(t, func(t *testing.T, r spark.Release) {
		want := observation.FindAllString(runLocally(t, r, "formats.py", "."), -1)
		got := observation.FindAllString(runWithDefaultFormat(t, r, "formats.py"), -1)
		if len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("with the default format:\n%s\nwant, as on stock Spark:\n%s", strings.Join(got, "\n"),
				strings.Join(want, "\n"))
		}
	})
}

// TestConversionsOfDefaultTables runs a script that asserts the rules, rows and versions of converted tables.
func TestConversionsOfDefaultTables(t *testing.T) {
	forEachRelease(t, func(t *testing.T, r spark.Release) {
		runWithDefaultFormat(t, r, "conversions.py")
	})
}

// TestOverwritesWithOldDeltaLake uses Spark 3.5.0, whose library set has Delta Lake 3.2.
func TestOverwritesWithOldDeltaLake(t *testing.T) {
	r, err := spark.Find("3.5.0")
	scope.Must(t, err)
	runWithDefaultFormat(t, r, "old_delta.py")
}

func forEachRelease(t *testing.T, test func(*testing.T, spark.Release)) {
	releases, err := spark.Chosen()
	scope.Must(t, err)
	for _, r := range releases {
		t.Run(r.Version, func(t *testing.T) { test(t, r) })
	}
}

// runWithDefaultFormat is runLocally with the settings of a Delta Lake catalog.
func runWithDefaultFormat(t *testing.T, r spark.Release, script string) string {
	return runLocally(t, r, script, writesJar(t)+":"+classPath(t, r, "delta"),
		"sql.sources.default="+teamcatalog.DefaultFormat, "databricks.delta.snapshotPartitions=1",
		"sql.extensions=io.delta.sql.DeltaSparkSessionExtension,firesteel.CurrentTables",
		"sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog")
}

// runLocally returns the output of a script that has succeeded in local mode.
func runLocally(t *testing.T, r spark.Release, script, classPath string, settings ...string) string {
	java, err := spark.JavaHome()
	scope.Must(t, err)
	args := []string{r.Home + "/bin/spark-submit", "--master", "local[2]", "--driver-class-path", classPath}
	settings = append(settings, "ui.enabled=false", "log.level=OFF", "sql.shuffle.partitions=1",
		"sql.legacy.createHiveTableByDefault=false")
	for _, setting := range settings {
		args = append(args, "--conf", "spark."+setting)
	}
	env := []string{"JAVA_HOME=" + java, "JAVA_TOOL_OPTIONS=" + quickJVM, "SPARK_HOME=" + r.Home,
		"SPARK_LOCAL_IP=127.0.0.1", "PYSPARK_PYTHON=" + r.Python, "PYTHONDONTWRITEBYTECODE=1"}
	return run(t, env, append(args, testdata(t, script))...)
}
