//go:build realspark

package clients

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	deltaPrograms     = "testdata/delta_programs.py"
	deltaProgramCount = 83
	staleFilesNotice  = "0-has-deleted-rows-read-it-with-delta-lake.parquet"
)

// rejectedPrograms has the error of each program that succeeds only on stock Spark.
var rejectedPrograms = map[string]string{
	"parquet_insert_into_partition_last":   "Columns in another order",
	"parquet_insert_values_partition_last": "Table format required",
	"parquet_add_column_then_insert":       "Columns in another order",
	"parquet_path_for_pandas":              staleFilesNotice,
	"parquet_external_table_for_pandas":    staleFilesNotice,
	"parquet_warehouse_for_pandas":         staleFilesNotice,
}

// outcome has either the result or the error of a program.
type outcome struct{ Program, Result, Error string }

// TestDeltaCatalogMatchesStockSpark runs the programs as a member's job, and on stock Spark with Delta Lake as its
// default. Each must have the same result, fail on both, or be rejected with a known error.
func TestDeltaCatalogMatchesStockSpark(t *testing.T) {
	client, err := spark.FindConnectClient()
	scope.Must(t, err)
	site := reference.Start(t, reference.Config{Releases: []spark.Release{client.Server}})
	site.Host("w1").ProvideDelta()
	site.Host("w2").ProvideDelta()
	site.Admin.Output(blockOf(t, teamPage, "Team tables", "sh"))

	stock := stockDeltaCommand(t, client)
	var ofStock strings.Builder
	stock.Stdout = &ofStock
	scope.Must(t, stock.Start())
	site.Ana.Write("programs.py", read(deltaPrograms))
	// The settings only save time.
	job := "clusterctl submit --conf spark.sql.shuffle.partitions=1 --conf spark.cores.max=1 " +
		"--conf=spark.{driver,executor}.extraJavaOptions=-XX:TieredStopAtLevel=1 programs.py " +
		teamStorage + "/groups/analytics/programs"
	ofJob, err := site.Ana.Command(t.Context(), client.Server, job).Output()
	if err := errors.Join(err, stock.Wait()); err != nil {
		t.Fatalf("%v; the job has printed:\n%s", err, ofJob)
	}

	got := parseOutcomes(t, string(ofJob))
	wanted := parseOutcomes(t, ofStock.String())
	counts := map[string]int{}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		counts[compareOutcomes(t, got[name], wanted[name])]++
	}
	// A fault in the set-up would make programs fail on both sides.
	if want := map[string]int{"same result": 61, "failed on both": 16, "rejected": 6}; !maps.Equal(counts, want) {
		t.Errorf("outcomes = %v, want %v", counts, want)
	}
}

// compareOutcomes returns the kind of a program's outcome.
func compareOutcomes(t *testing.T, got, want outcome) string {
	if rejection, isRejected := rejectedPrograms[want.Program]; isRejected {
		if want.Error != "" || !strings.Contains(got.Error, rejection) {
			t.Errorf("outcome = %+v, want the error %q; stock Spark has %+v", got, rejection, want)
		}
		return "rejected"
	}
	if got.Result != want.Result {
		t.Errorf("outcome = %+v, want %+v", got, want)
		return "different"
	}
	if want.Error != "" {
		t.Logf("%s fails on both: %.150s", want.Program, got.Error)
		return "failed on both"
	}
	return "same result"
}

func parseOutcomes(t *testing.T, output string) map[string]outcome {
	outcomes := map[string]outcome{}
	for _, match := range regexp.MustCompile(`OUTCOME (.*)`).FindAllStringSubmatch(output, -1) {
		var o outcome
		scope.Must(t, json.Unmarshal([]byte(match[1]), &o))
		outcomes[o.Program] = o
	}
	if len(outcomes) != deltaProgramCount {
		t.Fatalf("%d programs have run, want %d:\n%s", len(outcomes), deltaProgramCount, output)
	}
	return outcomes
}

// stockDeltaCommand returns a command that runs the programs in local mode, without any class of Firesteel.
func stockDeltaCommand(t *testing.T, client spark.ConnectClient) *exec.Cmd {
	r := client.Server
	java, noJava := spark.JavaHome()
	script, err := filepath.Abs(deltaPrograms)
	scope.Must(t, errors.Join(noJava, err))
	jars := libraries.DeltaIn(filepath.Join(filepath.Dir(r.Venv), "libraries"), r.Version, "2.13")
	args := []string{"--master", "local[1]", "--driver-class-path", strings.Join(jars, ":")}
	for _, setting := range []string{"sql.sources.default=delta", "sql.catalogImplementation=hive",
		"sql.extensions=io.delta.sql.DeltaSparkSessionExtension",
		"sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog",
		// The others only save time.
		"ui.enabled=false", "log.level=OFF", "sql.shuffle.partitions=1", "databricks.delta.snapshotPartitions=1"} {
		args = append(args, "--conf", "spark."+setting)
	}
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), r.Home+"/bin/spark-submit", append(args, script, dir+"/programs")...)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "JAVA_HOME=" + java, "SPARK_HOME=" + r.Home,
		"JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1", "SPARK_LOCAL_IP=127.0.0.1", "PYSPARK_PYTHON=" + client.Python}
	return cmd
}
