package python

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// TestSessionIsTheOneAskedFor runs the module with the real PySpark client, in several threads, in a
// forked process and behind a proxy. The gateways and clusterctl are stand-ins, so it needs no JVM.
func TestSessionIsTheOneAskedFor(t *testing.T) {
	toolsDir, err := spark.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	venv := filepath.Dir(testtool.File(t, filepath.Join(toolsDir, "pyspark-client-4.3.0", ".complete")))
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(venv, "bin", "python"),
		filepath.Join(dir, "testdata", "sessions.py"))
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"HOME=" + cmd.Dir, "PATH=" + os.Getenv("PATH"), "PYTHONPATH=" + dir, "PYTHONDONTWRITEBYTECODE=1"}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("testdata/sessions.py: %v\n%s", err, out)
	}
}
