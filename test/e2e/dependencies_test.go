//go:build realspark

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// dependencyFiles are the sources of a wheel, a packed environment, a Maven package and two applications.
var dependencyFiles = map[string]string{
	"wheel/tiny.py":                     "VALUE = 'from the wheel'\n",
	"wheel/tiny-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: tiny\nVersion: 1.0\n",
	"wheel/tiny-1.0.dist-info/WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
	"wheel/tiny-1.0.dist-info/RECORD":   "",
	"packed/lib/packed.py":              "VALUE = 'from the archive'\n",
	"packed/bin/python": `#!/bin/sh
PYTHONPATH=$PYTHONPATH:$PWD/environment/lib exec $BASE_PYTHON "$@"
`,
	"library/library.txt": "from the package",
	"app.py": `import importlib, sys
from pyspark import SparkContext
def value(name):
    return importlib.import_module(name).VALUE
print("driver", value(sys.argv[1]))
print("executor", SparkContext().parallelize(sys.argv[1:], 1).map(value).first())
`,
	"App.java": `public class App {
  static String value(int unused) {
    return new java.util.Scanner(Thread.currentThread().getContextClassLoader().getResourceAsStream("library.txt"))
        .nextLine();
  }
  public static void main(String[] args) {
    org.apache.spark.api.java.JavaSparkContext sc = new org.apache.spark.api.java.JavaSparkContext();
    System.out.println("driver " + value(0));
    System.out.println("executor " + sc.parallelize(java.util.Arrays.asList(1), 1).map(App::value).first());
    sc.stop();
  }
}`,
}

// writeWheel writes dependencyFiles into dir, and packs the wheel of the module tiny.
func (f *fixture) writeWheel(dir string) {
	for name, text := range dependencyFiles {
		f.must(os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		f.must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755))
	}
	f.must(spark.Pack(filepath.Join(dir, "wheel"), filepath.Join(dir, "tiny-1.0-py3-none-any.whl")))
}

// writeDependencies builds dependencyFiles, and returns their directory.
func (f *fixture) writeDependencies(r spark.Release) string {
	dir := f.TempDir()
	f.writeWheel(dir)
	ivy := fmt.Sprintf(`<ivysettings><settings defaultResolver="local"/><caches defaultCacheDir="%s/ivy"/>
<resolvers><filesystem name="local"><artifact pattern="%[1]s/[module]-[revision].[ext]"/></filesystem></resolvers>
</ivysettings>`, dir)
	f.must(os.WriteFile(filepath.Join(dir, "ivy.xml"), []byte(ivy), 0o644))
	f.must(spark.Compile(f.ctx, r, dir+"/app", dir+"/App.java"))
	for from, to := range map[string]string{"library": "library-1.0.jar", "app": "app.jar"} {
		f.must(spark.Pack(filepath.Join(dir, from), filepath.Join(dir, to)))
	}
	f.must(exec.Command("tar", "-czf", dir+"/env.tar.gz", "-C", dir+"/packed", ".").Run())
	return dir
}

// submitSmall submits a driver with one small executor.
func (df *driverFixture) submitSmall(r spark.Release, resource, class string, d client.Submission) string {
	d.Version, d.Resource, d.MainClass = r.Version, "file://"+resource, class
	return df.submit(0, d.With("spark.cores.max", "1").With("spark.driver.memory", "512m").
		With("spark.executor.memory", "512m").With("spark.ui.enabled", "false"))
}

// printedOnBoth waits until a driver has finished, and checks what it and its executor have read.
func (df *driverFixture) printedOnBoth(id, value string) {
	df.Helper()
	end := df.waitDriver(id, "FINISHED", "FAILED", "ERROR")
	if want := "driver " + value + "\nexecutor " + value + "\n"; end.DriverState != "FINISHED" ||
		!strings.HasSuffix(df.logOf(id, "stdout"), want) {
		df.Errorf("want %q, got %+v\n%s\n%s", want, end, df.logOf(id, "stdout"), df.logOf(id, "stderr"))
	}
}

// TestDependencies: requirements, a packed environment and a Maven package each reach a cluster-mode driver and
// its executor.
func TestDependencies(t *testing.T) {
	const sparkSubmit = "org.apache.spark.deploy.SparkSubmit"
	df := begin(t).driverFixture()
	old, recent := suite.releases[0], suite.releases[len(suite.releases)-1]
	dir := df.writeDependencies(old)
	files := httptest.NewServer(http.FileServer(http.Dir(dir)))
	defer files.Close()
	requirements := func(name string) string {
		return df.submitSmall(old, dir+"/app.py", sparkSubmit, client.Submission{Args: []string{name},
			Environment: map[string]string{"PYSPARK_PYTHON": old.Python},
			Properties:  map[string]string{appconf.PythonRequirementsKey: "--no-index\n-f " + dir + "\n" + name}})
	}
	failed := df.waitDriver(requirements("missing"), "ERROR", "FAILED", "FINISHED")
	if !regexp.MustCompile(`failed to install Python requirements: .*missing`).MatchString(failed.Message) {
		t.Errorf("a failed install: %+v", failed)
	}
	df.printedOnBoth(requirements("tiny"), "from the wheel")
	df.printedOnBoth(df.submitSmall(recent, dir+"/app.py", sparkSubmit, client.Submission{Args: []string{"packed"},
		Environment: map[string]string{"PYSPARK_PYTHON": "./environment/bin/python", "BASE_PYTHON": recent.Python},
		Properties: map[string]string{"spark.archives": files.URL + "/env.tar.gz#environment",
			"spark.executorEnv.BASE_PYTHON": recent.Python}}), "from the archive")
	df.printedOnBoth(df.submitSmall(old, dir+"/app.jar", "App", client.Submission{Properties: map[string]string{
		"spark.jars": "file://" + dir + "/app.jar", "spark.jars.packages": "example:library:1.0",
		"spark.jars.ivySettings": dir + "/ivy.xml", "spark.jars.ivy": dir + "/ivy",
	}}), "from the package")
}

// TestClassDataArchive: Spark's classes come from the worker's archive, although the conf directory is not empty.
func TestClassDataArchive(t *testing.T) {
	r, conf := suite.releases[0], t.TempDir()
	df := startOwnCluster(t, cluster.Config{Masters: 1, Workers: 1, Env: []string{"SPARK_CONF_DIR=" + conf}}).
		driverFixture()
	df.must(os.WriteFile(filepath.Join(conf, "library.txt"), []byte("from conf"), 0o644))
	dir := df.writeDependencies(r)
	const log = "-Xlog:class+load:file=loaded.log"
	id := df.submitSmall(r, dir+"/app.jar", "App", client.Submission{Properties: map[string]string{
		"spark.jars":                    "file://" + dir + "/app.jar",
		"spark.driver.extraJavaOptions": log, "spark.executor.extraJavaOptions": log,
	}})
	df.printedOnBoth(id, "from conf")
	driver := df.logOf(id, "loaded.log")
	executors, _ := filepath.Glob(filepath.Join(df.WorkDir(df.Workers[0]), "app-*-0000", "0", "loaded.log"))
	if len(executors) != 1 {
		t.Fatalf("executors: %v", executors)
	}
	executor, err := os.ReadFile(executors[0])
	df.must(err)
	if want := "org.apache.spark.SparkEnv source: shared objects file"; !strings.Contains(driver, want) ||
		!strings.Contains(string(executor), want) {
		t.Errorf("the driver or the executor does not log %q", want)
	}
}
