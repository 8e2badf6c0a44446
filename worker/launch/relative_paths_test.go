package launch

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/worker/workertest"
)

// The job's child processes run the real PySpark client, with a stand-in for the server. test/e2e has Spark's.
func TestRelativePathWithTwoLocationsFails(t *testing.T) {
	t.Parallel()
	cache, err := spark.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	python := testtool.File(t, filepath.Join(cache, "pyspark-client-4.3.0", "bin", "python"))
	cases, err := filepath.Abs(filepath.Join("testdata", "paths_for_spark.py"))
	if err != nil {
		t.Fatal(err)
	}
	f := newDrivers(t, "exit 9", nil)
	spec := clientOf(t, "import subprocess, sys\nsubprocess.run(sys.argv[1:], check=True)", "", nil, python, cases)
	spec.HasJobDir, spec.HasJobBase = true, true
	f.Start(spec)
	f.expect(fsm.DriverRunning)
	dir := filepath.Join(f.work, spec.RunID)
	defer func() {
		if log, _ := os.ReadFile(filepath.Join(dir, "stderr")); t.Failed() {
			t.Logf("stderr:\n%s", log)
		}
	}()
	f.expect(fsm.DriverFinished)
	if out := workertest.ReadFile(t, filepath.Join(dir, "stdout")); out != "ok\n" {
		t.Errorf("output = %q, want ok", out)
	}
}
