package faststart

import (
	"archive/zip"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// TestMain lets the test binary stand for clusterctl, which starts itself for a build.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == Command {
		os.Exit(Main(context.Background(), os.Args[2:]))
	}
	os.Exit(m.Run())
}

// tinySubmit stands for Spark, whose archive takes minutes to build. It prints a resource.
const tinySubmit = `package org.apache.spark.deploy;
public class SparkSubmit {
  public static void main(String[] args) throws Exception {
    java.io.InputStream in = SparkSubmit.class.getResourceAsStream("/site.xml");
    if (in != null) System.out.print(new String(in.readAllBytes()));
  }
}`

// client is a user with a Spark home and an empty cache.
type client struct {
	*testing.T
	home, java, cache string
}

func newClient(t *testing.T) client {
	c := client{t, t.TempDir(), testtool.Path(t, "java"), t.TempDir()}
	t.Setenv("SPARK_HOME", c.home)
	t.Setenv("XDG_CACHE_HOME", c.cache)
	t.Setenv("FIRESTEEL_CLASS_DATA", "")
	t.Setenv("JAVA_TOOL_OPTIONS", "")
	c.write("conf/site.xml", "conf")
	c.writeJar(nil)
	return c
}

func (c client) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c client) write(name, text string) string {
	path := filepath.Join(c.home, name)
	c.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)))
	return path
}

// writeJar writes Spark's only jar. Its version is one whose classes are not inspected.
func (c client) writeJar(class []byte) {
	var jar strings.Builder
	z := zip.NewWriter(&jar)
	w, err := z.Create("org/apache/spark/deploy/SparkSubmit.class")
	c.must(err)
	_, err = w.Write(class)
	c.must(errors.Join(err, z.Close()))
	c.write("jars/spark-core_2.12-3.0.0.jar", jar.String())
}

func (c client) command(options ...string) []string {
	return slices.Concat([]string{c.java, "-cp", c.home + "/conf/:" + c.home + "/jars/*:/hadoop/", "-Xmx64m"}, options,
		[]string{submitClass, "-Xshare:off", ""})
}

// launch returns the changed command line, or the notice.
func (c client) launch(driver int, words []string) (changed []string, notice string) {
	var stderr strings.Builder
	cmd := exec.Command(os.Args[0], Command, "launch", strconv.Itoa(driver))
	cmd.Stdin, cmd.Stderr = strings.NewReader(strings.Join(words, "\x00")+"\x00"), &stderr
	if out, err := cmd.Output(); err == nil && len(out) > 0 {
		changed = strings.Split(string(out[:len(out)-1]), "\x00")
	}
	return changed, stderr.String()
}

func (c client) refuses(driver int, words []string, reason string) {
	c.Helper()
	if changed, notice := c.launch(driver, words); changed != nil || !strings.Contains(notice, reason) {
		c.Fatalf("%q: got %q and the notice %q, want %q", words, changed, notice, reason)
	}
}

// await waits until a file in the cache satisfies a condition, and no build is running.
func (c client) await(pattern string, ok func(path string) bool) string {
	for {
		files, _ := filepath.Glob(filepath.Join(c.cache, "firesteel", "class-data", pattern))
		if len(files) == 1 && ok(files[0]) && !c.building() {
			return files[0]
		}
		if failed, _ := filepath.Glob(c.cache + "/*/*/*.failed"); len(failed) > 0 && pattern != "*.failed" {
			reason, _ := os.ReadFile(failed[0])
			c.Fatalf("the build has failed: %s", reason)
		}
		delay.For(c.Context(), pollInterval/5) // a detached process has no other event
	}
}

func (c client) building() bool {
	files, _ := filepath.Glob("/proc/*/cmdline")
	return slices.ContainsFunc(files, func(file string) bool {
		line, _ := os.ReadFile(file) // empty if the process has exited
		return strings.Contains(string(line), c.cache)
	})
}

func exists(string) bool { return true }

func TestLifeOfAClientArchive(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	c := newClient(t)
	c.must(exec.Command(c.java, "-XX:TieredStopAtLevel=1", "-m", "jdk.compiler/com.sun.tools.javac.Main",
		c.write("SparkSubmit.java", tinySubmit)).Run())
	class, err := os.ReadFile(c.home + "/SparkSubmit.class")
	c.must(err)
	c.writeJar(class)

	driver := exec.CommandContext(t.Context(), "sleep", "600")
	c.must(driver.Start())
	for range 2 {
		c.refuses(driver.Process.Pid, c.command(), "after this application exits")
	}
	if files, _ := filepath.Glob(c.cache + "/*/*/*"); len(files) != 1 || !c.building() {
		t.Errorf("the builds do not wait for the driver: %v", files)
	}
	c.must(driver.Process.Kill())
	_ = driver.Wait() // it reports the signal
	archive := c.await("*/classes.jsa", exists)

	starts := func() {
		t.Helper()
		log := filepath.Join(t.TempDir(), "log")
		given := append([]string{"env", "LD_LIBRARY_PATH=/lib"}, c.command("-Xlog:class+load:file="+log)...)
		words, notice := c.launch(0, given)
		if words == nil || notice != "" || !slices.Equal(words[len(words)-5:], given[len(given)-5:]) ||
			!slices.Contains(words, c.home+"/jars/*:"+c.home+"/conf/:/hadoop/") {
			t.Fatalf("got %q and the notice %q", words, notice)
		}
		out, err := exec.Command(words[0], words[1:]...).Output()
		loaded, _ := os.ReadFile(log)
		if string(out) != "conf" || !strings.Contains(string(loaded), submitClass+" source: shared objects file") {
			t.Fatalf("%q does not use the archive, or prints %q (%v)", words, out, err)
		}
	}
	starts()

	patch := c.write("conf/org/apache/spark/deploy/SparkSubmit.class", "")
	c.refuses(0, c.command(), "SparkSubmit.class in "+c.home+"/conf/ overrides")
	c.must(os.Remove(patch))

	c.must(errors.Join(os.Chmod(archive, 0o644), os.Truncate(archive, 1000)))
	c.refuses(0, c.command(), "corrupt; it will be built")
	c.await("*/classes.jsa", func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.Size() > 1000
	})
	starts()
}

func TestFailedBuildIsReportedAndNotRepeated(t *testing.T) {
	c := newClient(t) // its class is invalid
	c.refuses(0, c.command(), "FIRESTEEL_CLASS_DATA=false")
	failed := c.await("*.failed", exists)
	c.refuses(0, c.command(), "the last build failed (training run: exit status 1; its output is in")
	c.must(os.Remove(failed))
	unlock, err := build{Dir: filepath.Dir(failed), Home: c.driver().home}.lock()
	c.must(err)
	defer unlock()
	c.refuses(0, c.command(), "a build is running")
}

func (c client) driver() *driver {
	d, err := parseDriver(c.command())
	c.must(err)
	return d
}

func TestStartsWithoutABuild(t *testing.T) {
	c := newClient(t)
	c.write("jdk8/release", `JAVA_VERSION="1.8.0_392"`)
	with := func(java string) []string { return append([]string{java}, c.command()[1:]...) }
	c.refuses(0, with(c.write("jdk8/bin/java", "")), "require Java 11")
	c.refuses(0, with(c.write("shims/java", "")), "is a wrapper")
	c.refuses(0, c.command("-Xshare:off"), "-Xshare is set")
	c.refuses(0, c.command("-XX:SharedArchiveFile=own.jsa"), "-XX:SharedArchiveFile is set")
	c.refuses(0, append([]string{"env", "JAVA_TOOL_OPTIONS=-Xshare:on"}, c.command()...), "-Xshare is set")
	c.refuses(0, []string{c.java, "-cp", "/other/jars/*", submitClass}, "the class path does not have")
	c.refuses(0, []string{c.java, submitClass}, "no class path")
	for _, other := range [][]string{{""}, {"env", "A=b"}, {"env", "A=b", "python3", submitClass},
		append(c.command(), "--version")} {
		if changed, notice := c.launch(0, other); changed != nil || notice != "" {
			t.Errorf("%q: got %q and the notice %q", other, changed, notice)
		}
	}
	t.Setenv("XDG_CACHE_HOME", c.write("file", ""))
	c.refuses(0, c.command(), c.home+"/file")
	t.Setenv("FIRESTEEL_CLASS_DATA", "no")
	c.refuses(0, c.command(), "must be true or false")
	if files, _ := os.ReadDir(c.cache); len(files) > 0 {
		t.Errorf("a build was requested: %v", files)
	}
}

func TestJarsOfSpark4(t *testing.T) {
	c := newClient(t)
	c.must(os.Rename(c.home+"/jars/spark-core_2.12-3.0.0.jar", c.home+"/jars/spark-core_2.13-4.0.0.jar"))
	slf4j, all := c.home+"/jars/slf4j-api-2.0.16.jar", c.home+"/jars/*"
	dir, begin, end, err := findJars([]string{"/own/jars/*", "/conf/", slf4j, all, "/hadoop/"}, c.home+"/")
	if dir != c.home || begin != 2 || end != 4 || err != nil {
		t.Errorf("got %s, %d to %d, %v", dir, begin, end, err)
	}
	if _, _, _, err := findJars([]string{all, "/conf/", slf4j}, c.home); err == nil {
		t.Error("another order of the jars is accepted")
	}
}
