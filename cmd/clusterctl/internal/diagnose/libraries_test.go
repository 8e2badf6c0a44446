package diagnose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// workerWithJars examines a worker with one Spark home.
func workerWithJars(t *testing.T, id, spark, defaults string, jars ...string) *Machine {
	home, files := t.TempDir(), map[string]string{"conf/spark-defaults.conf": defaults, "jars/spark.jar": ""}
	for _, jar := range jars {
		files["jars/"+jar+".jar"] = ""
	}
	for name, content := range files {
		path := filepath.Join(home, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	c := machine.Config{Env: config.Env{},
		Homes: []*clusterpb.InstalledSpark{{Version: spark, Scala: "2.13", Dir: home}}}
	return &Machine{ID: id, Worker: true, Report: c.Examine(t.Context(), &clusterpb.ExamineMachine{})}
}

func TestLibrarySets(t *testing.T) {
	const (
		driver, comet = "postgresql-42.7.15", "comet-spark-spark4.1_2.13-1.2.0"
		encrypt       = "spark.io.encryption.enabled true\n"
		cometShuffle  = "spark.shuffle.manager org.apache.spark.sql.comet.execution.shuffle.CometShuffleManager\n"
	)
	older := &Machine{ID: "older", Worker: true,
		Report: &clusterpb.MachineReport{Homes: []*clusterpb.InstalledSpark{{Version: "4.1.4", Scala: "2.13"}}}}
	for _, c := range []struct {
		machines         []*Machine
		summary, warning string
	}{
		{machines: []*Machine{workerWithJars(t, "a", "4.1.4", encrypt)}},
		{machines: []*Machine{workerWithJars(t, "a", "4.1.4", "", driver, "spark-sql-kafka-0-10_2.13-4.1.4"),
			workerWithJars(t, "b", "4.1.1", "", driver, "spark-sql-kafka-0-10_2.13-4.1.1"),
			workerWithJars(t, "c", "4.3.0", ""), older},
			summary: "Spark 4.1 (Scala 2.13): kafka, postgresql 42.7.15 on worker a, worker b"},
		{machines: []*Machine{workerWithJars(t, "a", "4.1.4", "", driver), workerWithJars(t, "b", "4.1.1", "")},
			warning: "libraries of Spark 4.1 (Scala 2.13) differ: none on worker b; postgresql 42.7.15 on worker a"},
		{machines: []*Machine{workerWithJars(t, "a", "4.3.0", "", comet)}, warning: "is built for Spark 4.1, not 4.3"},
		{machines: []*Machine{workerWithJars(t, "a", "4.1.4", "", comet), workerWithJars(t, "b", "4.3.0", encrypt)},
			warning: "the Spark defaults of worker b set spark.io.encryption.enabled"},
		{machines: []*Machine{workerWithJars(t, "a", "4.1.4", encrypt+cometShuffle)},
			warning: "Comet writes unencrypted"},
	} {
		summary, found := librarySets(c.machines)
		warned := len(found) == 1 && found[0].Level == Warning && strings.Contains(found[0].Text, c.warning)
		if c.warning == "" && (summary != c.summary || found != nil) || c.warning != "" && !warned {
			t.Errorf("got %q and %+v, want %q", summary, found, c.summary+c.warning)
		}
	}
}
