//go:build realspark

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Spark 3.5.0 has the TaskContext of 3.4, and cannot run the tasks of 3.5.9. A driver that fails after
// its job has a FAILED application, although Spark's shutdown hook has unregistered it.
func TestPatchReleasesOnOneWorker(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	var homes []spark.Release
	for _, version := range []string{"3.5.0", "3.5.9"} {
		r, err := spark.Find(version)
		if err != nil {
			t.Fatal(err)
		}
		homes = append(homes, r)
	}
	run, err := proc.NewRun("")
	if err != nil {
		t.Fatal(err)
	}
	c, err := cluster.New(cluster.Config{Binary: suite.binary, Run: run, Workers: 1, Cores: 2, Homes: homes})
	if err != nil {
		t.Fatal(err)
	}
	ownCluster(t, c, nil)
	f := newFixture(t, c)
	f.must(c.Start())
	_, err = c.WaitWhole(f.ctx)
	f.must(err)

	script := filepath.Join(run.Dir, "fails.py")
	f.must(os.WriteFile(script, []byte(`from pyspark import SparkContext
sc = SparkContext()
print("RAN", sc.version, sc.parallelize(range(10), 1).sum(), flush=True)
raise RuntimeError("after the first action")
`), 0o644))
	for _, r := range homes {
		id, err := client.Submit(f.ctx, c.Masters[0].REST(), client.Submission{
			Version: r.Version, MainClass: "org.apache.spark.deploy.SparkSubmit", Resource: "file:" + script,
			Args: []string{}, Environment: map[string]string{"PYSPARK_PYTHON": r.Python},
			Properties: map[string]string{"spark.app.name": r.Version, "spark.driver.memory": "512m",
				"spark.executor.memory": "512m", "spark.cores.max": "1", "spark.ui.enabled": "false"},
		}, "")
		f.must(err)
		_, err = client.WaitDriverStatus(f.ctx, []string{c.Masters[0].REST()}, id, client.InState("FAILED"))
		f.must(err)
		if out := f.logOf(id, "stdout"); !strings.Contains(out, "RAN "+r.Version+" 45\n") {
			t.Errorf("the driver of Spark %s printed %q", r.Version, out)
		}
	}
	_, err = c.WaitState(f.ctx, "two failed applications", func(s client.MasterState) error {
		if apps := s.CompletedApps; len(apps) != 2 || apps[0].State != "FAILED" || apps[1].State != "FAILED" {
			return fmt.Errorf("completed applications: %+v", apps)
		}
		return nil
	})
	f.must(err)
}
