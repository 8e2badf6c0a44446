//go:build realspark

package launch

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestSparkReadsNoPartOfFilesThatWereLeftBehind(t *testing.T) {
	_, packed := newPartlySent(t)
	cache, errCache := spark.CacheDir()
	script, err := filepath.Abs(filepath.Join("testdata", "reads_of_left_behind.py"))
	scope.Must(t, errors.Join(errCache, err))
	for _, client := range []struct{ version, mode string }{
		{"3.5.9", "classic"}, {"4.3.0", "classic"}, {"4.3.0", "connect"},
	} {
		t.Run(client.version+"-"+client.mode, func(t *testing.T) {
			release, errRelease := spark.Find(client.version)
			javaHome, err := spark.JavaHome()
			scope.Must(t, errors.Join(errRelease, err))
			python := release.Python
			if client.mode == "connect" {
				python = testtool.File(t, filepath.Join(cache, "pyspark-client-"+client.version, "bin", "python"))
			}
			c := newScriptCluster(t, situation{jobDir: driverspec.FreshJobDir})
			cmd := c.jobCommand(1, packed, python, script, client.mode)
			cmd.Env = append(cmd.Env, "JAVA_HOME="+javaHome, "SPARK_HOME="+release.Home, "SPARK_LOCAL_IP=127.0.0.1",
				"SPARK_LOCAL_HOSTNAME=127.0.0.1", "PYSPARK_PYTHON="+python)
			out, err := cmd.CombinedOutput()
			// The script has caught the errors, which must not save the job.
			hasPassed := strings.Contains(string(out), "all reads are as expected")
			if !hasPassed || err == nil || !strings.Contains(string(out), "FileNotSentError: File not sent") {
				t.Errorf("error = %v, want a failure after all reads; output:\n%s", err, out)
			}
		})
	}
}
