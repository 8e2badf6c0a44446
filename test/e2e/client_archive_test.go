//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// archiveProgram prints the result of a job, and what the driver's JVM finds of the user's settings.
const archiveProgram = `from pyspark import SparkContext
sc = SparkContext.getOrCreate()
loader = sc._jvm.java.lang.ClassLoader.getSystemClassLoader()
site = sc._jvm.java.util.Scanner(loader.getResourceAsStream("hive-site.xml")).nextLine()
print("RESULT", sc.parallelize(range(100), 2).sum(), site, sc._jvm.java.lang.System.getProperty("own"))
`

// TestClientModeArchive: after clusterctl env, drivers load Spark's classes from an archive, the user's files
// and options apply, and a JVM that cannot use the archive says why. The archives are copies of the workers';
// package faststart tests the build.
func TestClientModeArchive(t *testing.T) {
	s := onReference(t, 1)
	ana, r := s.site.Ana, suite.releases[len(suite.releases)-1]
	s.site.EnableClientArchives(ana.Account)
	ana.Output("mkdir conf patch")
	ana.Write("job.py", archiveProgram)
	ana.Write("conf/hive-site.xml", "<configuration/>\n")
	ana.Write("conf/log4j2.properties", "rootLogger.level=info\nrootLogger.appenderRef.a.ref=a\n"+
		"appender.a.type=Console\nappender.a.name=a\nappender.a.target=SYSTEM_ERR\n"+
		"appender.a.layout.type=PatternLayout\nappender.a.layout.pattern=OWN-LAYOUT %m%n\n")
	ana.Write("conf/spark-defaults.conf", "spark.cores.max 1\nspark.ui.enabled false\n"+
		"spark.driver.extraJavaOptions -Down=option -Xlog:class+load:file=classes.log\n")
	ana.Write("patch/spark-version-info.properties", "version=0.0.0-patched\n")

	run := func(script string) (stdout, stderr string, archived bool) {
		t.Helper()
		var log strings.Builder
		cmd := ana.Command(s.ctx, r, "rm -f classes.log*; "+
			"export SPARK_CONF_DIR=conf PYTHONWARNINGS=ignore; "+useCluster+script)
		cmd.Stderr = &log
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s\n%s", script, err, out, &log)
		}
		classes, err := os.ReadFile(filepath.Join(ana.Home(), "classes.log"))
		s.must(err)
		return string(out), log.String(), strings.Contains(string(classes), "SparkSubmit source: shared objects file")
	}

	const result = "RESULT 4950 <configuration/> option\n"
	for _, c := range []struct {
		script string
		banner bool
	}{
		{script: "spark-submit --conf spark.executor.extraClassPath=relative.jar job.py"},
		{script: "PYSPARK_DRIVER_PYTHON=" + r.Python + " pyspark <job.py", banner: true},
		{script: r.Python + " job.py"},
	} {
		out, log, archived := run(c.script)
		if !archived || !strings.Contains(out, result) || out != result && !c.banner ||
			!strings.Contains(log, "OWN-LAYOUT ") || strings.Contains(log, "without a class data archive") {
			t.Errorf("%s: archive %t, stdout %q, stderr:\n%s", c.script, archived, out, log)
		}
	}
	explained := 0
	for _, file := range s.inWorkDirs("app-*", "*", "stderr") {
		log, err := os.ReadFile(file)
		s.must(err)
		explained += strings.Count(string(log),
			"Starting without a class data archive: the class path entry relative.jar is relative.")
	}
	if explained == 0 {
		t.Error("no executor reports its relative class path entry")
	}

	out, log, archived := run("spark-submit --driver-class-path $PWD/patch --version")
	if archived || !strings.Contains(out+log, "0.0.0-patched") ||
		!strings.Contains(log, "without a class data archive: spark-version-info.properties in ") {
		t.Errorf("a file that overrides one of Spark's: archive %t, stdout %q, stderr:\n%s", archived, out, log)
	}
	if _, log, archived := run("FIRESTEEL_CLASS_DATA=false spark-submit --version"); archived ||
		strings.Contains(log, "class data") {
		t.Errorf("turned off: archive %t, stderr:\n%s", archived, log)
	}
}
