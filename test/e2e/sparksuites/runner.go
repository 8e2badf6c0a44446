package sparksuites

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// test is the result of one test of a suite.
type test struct {
	Name    string  `xml:"name,attr"`
	Seconds float64 `xml:"time,attr"`
	Failure *struct {
		Message string `xml:"message,attr"`
	} `xml:"failure"`
	Error *struct {
		Message string `xml:"message,attr"`
	} `xml:"error"`
	Skipped *struct{} `xml:"skipped"`
}

// failure returns why a test failed, or "" if it passed or was skipped.
func (t test) failure() string {
	switch {
	case t.Failure != nil:
		return orUnknown(t.Failure.Message)
	case t.Error != nil:
		return orUnknown(t.Error.Message)
	default:
		return ""
	}
}

func orUnknown(message string) string {
	if message == "" {
		return "(no message)"
	}
	return message
}

// runner runs suites of one release, each in a new JVM.
type runner struct {
	release spark.Release
	tests   []string // class path of the test classes and what they need
	classes string   // directory of our LocalSparkCluster
	dir     string   // for logs
}

// errSuiteAborted says that a suite ended without results.
var errSuiteAborted = errors.New("the suite ended without results")

// run runs one suite, or the given tests of it. Contexts with the master URL local-cluster run on
// Firesteel if cluster is the URL of a clusters server, and on Spark's own Master and Worker if it
// is "".
func (r *runner) run(ctx context.Context, suite, cluster string, only ...string) ([]test, error) {
	run, err := proc.NewRun(r.dir)
	if err != nil {
		return nil, err
	}
	defer run.Sweep()
	env, err := r.environment(run.Dir, cluster)
	if err != nil {
		return nil, err
	}
	java, err := spark.JavaHome()
	if err != nil {
		return nil, err
	}
	first, err := r.release.ArchivedPath()
	if err != nil {
		return nil, err
	}
	results := filepath.Join(run.Dir, "results")
	args := slices.Concat(
		jvmOptions,
		r.properties(run.Dir),
		[]string{"-Dfiresteel.suites.first=" + first, "-cp", r.classPath(run.Dir),
			"org.scalatest.tools.Runner", "-oW", "-u", results, "-s", suite},
	)
	for _, name := range only {
		args = append(args, "-t", name)
	}
	p, err := run.Start(proc.Config{Name: suite[strings.LastIndexByte(suite, '.')+1:],
		Path: filepath.Join(java, "bin", "java"), Args: args, Env: env})
	if err != nil {
		return nil, err
	}
	if _, err := p.Wait(ctx); err != nil {
		return nil, err
	}
	tests, err := readResults(results)
	if err != nil || len(tests) == 0 {
		return nil, fmt.Errorf("%w: %w; its log %s ends with\n%s", errSuiteAborted, orNone(err), p.LogPath, p.Tail(15))
	}
	failed := slices.ContainsFunc(tests, func(t test) bool { return t.failure() != "" })
	if !failed {
		_ = os.RemoveAll(run.Dir) // it is in the directory of the whole run, which is removed later
	}
	return tests, nil
}

// again repeats tests of a suite. A test without a result, since the suite did not end, is in
// neither list.
func (r *runner) again(ctx context.Context, log *slog.Logger, s Suite, cluster string, names []string) (
	passed, failed []string) {
	tests, err := r.run(ctx, s.class(), cluster, names...)
	if err != nil {
		log.Warn("tests could not be repeated", "suite", s.Name, "firesteel", cluster != "",
			"error", short(err.Error()))
	}
	for _, t := range tests {
		if t.failure() == "" {
			passed = append(passed, t.Name)
		} else {
			failed = append(failed, t.Name)
		}
	}
	return passed, failed
}

var errNone = errors.New("no test was run")

func orNone(err error) error {
	if err == nil {
		return errNone
	}
	return err
}

// environment returns the environment of Spark's own build, as far as a published release needs it.
func (r *runner) environment(dir, cluster string) ([]string, error) {
	env, err := spark.Environment(dir)
	if err != nil {
		return nil, err
	}
	if cluster != "" {
		// The settings directory is first on the class path of all Spark programs, including those
		// that tests start.
		if err := os.CopyFS(filepath.Join(dir, "conf"), os.DirFS(r.classes)); err != nil {
			return nil, fmt.Errorf("copy our LocalSparkCluster: %w", err)
		}
	}
	env = append(env, r.release.Env()...)
	return append(env,
		"SPARK_CONF_DIR="+filepath.Join(dir, "conf"),
		"SPARK_TESTING=1",
		"SPARK_SCALA_VERSION="+r.scala(),
		"SPARK_DIST_CLASSPATH="+strings.Join(r.tests, ":"), // for programs that tests start with spark-submit
		"FIRESTEEL_SUITES="+cluster,
		quickStart,
	), nil
}

func (r *runner) scala() string {
	if r.release.Major() == 3 {
		return "2.12"
	}
	return "2.13"
}

func (r *runner) classPath(dir string) string {
	return strings.Join(append([]string{filepath.Join(dir, "conf"), filepath.Join(r.release.Home, "jars", "*")},
		r.tests...), ":")
}

// properties are those that Spark's build gives to its tests (pom.xml, scalatest-maven-plugin).
func (r *runner) properties(dir string) []string {
	return []string{
		"-Djava.io.tmpdir=" + filepath.Join(dir, "tmp"),
		"-Dspark.test.home=" + r.release.Home,
		"-Dspark.testing=1",
		"-Dspark.master.rest.enabled=false",
		"-Dspark.ui.enabled=false",
		"-Dspark.ui.showConsoleProgress=false",
		"-Dspark.unsafe.exceptionOnMemoryLeak=true",
		"-Dderby.system.durability=test",
		"-Djava.awt.headless=true",
	}
}

// quickStart disables the optimizing compiler: a short test starts up to ten JVMs.
const quickStart = "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xshare:auto"

// jvmOptions are those of org.apache.spark.launcher.JavaModuleOptions, and memory sizes.
var jvmOptions = []string{
	"-ea", "-Xmx3g", "-Xss4m", "-XX:+UseSerialGC", "-XX:+IgnoreUnrecognizedVMOptions",
	"--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.lang.invoke=ALL-UNNAMED",
	"--add-opens=java.base/java.lang.reflect=ALL-UNNAMED", "--add-opens=java.base/java.io=ALL-UNNAMED",
	"--add-opens=java.base/java.net=ALL-UNNAMED", "--add-opens=java.base/java.nio=ALL-UNNAMED",
	"--add-opens=java.base/java.util=ALL-UNNAMED", "--add-opens=java.base/java.util.concurrent=ALL-UNNAMED",
	"--add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED",
	"--add-opens=java.base/jdk.internal.ref=ALL-UNNAMED",
	"--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "--add-opens=java.base/sun.nio.cs=ALL-UNNAMED",
	"--add-opens=java.base/sun.security.action=ALL-UNNAMED", "--add-opens=java.base/sun.util.calendar=ALL-UNNAMED",
	"--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED", "-Djdk.reflect.useDirectMethodHandle=false",
	"-Dio.netty.tryReflectionSetAccessible=true",
}

// readResults reads what scalatest wrote in the format of JUnit.
func readResults(dir string) ([]test, error) {
	files, err := filepath.Glob(filepath.Join(dir, "TEST-*.xml"))
	if err != nil {
		return nil, err
	}
	var all []test
	for _, file := range files {
		body, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("read the results of a suite: %w", err)
		}
		var suite struct {
			Tests []test `xml:"testcase"`
		}
		if err := xml.Unmarshal(body, &suite); err != nil {
			return nil, fmt.Errorf("read the results of a suite, %s: %w", file, err)
		}
		all = append(all, suite.Tests...)
	}
	return all, nil
}
