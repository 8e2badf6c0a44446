//go:build recipes

package writers

import (
	"errors"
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
	releases, notFound := spark.Chosen()
	java, err := spark.JavaHome()
	scope.Must(t, errors.Join(notFound, err))
	for _, r := range releases {
		t.Run(r.Version, func(t *testing.T) {
			observe := func(classPath string, settings ...string) []string {
				args := []string{r.Home + "/bin/spark-submit", "--master", "local[2]", "--driver-class-path", classPath}
				settings = append(settings, "ui.enabled=false", "log.level=OFF", "sql.shuffle.partitions=1",
					"sql.legacy.createHiveTableByDefault=false")
				for _, setting := range settings {
					args = append(args, "--conf", "spark."+setting)
				}
				env := []string{"JAVA_HOME=" + java, "JAVA_TOOL_OPTIONS=" + quickJVM, "SPARK_HOME=" + r.Home,
					"SPARK_LOCAL_IP=127.0.0.1", "PYSPARK_PYTHON=" + r.Python}
				return observation.FindAllString(run(t, env, append(args, testdata(t, "formats.py"))...), -1)
			}
			want := observe(".")
			got := observe(writesJar(t)+":"+classPath(t, r, "delta"),
				"sql.sources.default="+teamcatalog.DefaultFormat, "databricks.delta.snapshotPartitions=1",
				"sql.extensions=io.delta.sql.DeltaSparkSessionExtension,firesteel.CurrentTables",
				"sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog")
			if len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("with the default format:\n%s\nwant, as on stock Spark:\n%s", strings.Join(got, "\n"),
					strings.Join(want, "\n"))
			}
		})
	}
}
