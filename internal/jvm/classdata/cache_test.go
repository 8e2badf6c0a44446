package classdata

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// tinySubmit stands for Spark, whose archive takes a minute to build. It prints two resources.
const tinySubmit = `package org.apache.spark.deploy;
public class SparkSubmit {
  public static void main(String[] args) throws Exception {
    for (String name : new String[] {"/in-jar.xml", "/site.xml"}) {
      java.io.InputStream in = SparkSubmit.class.getResourceAsStream(name);
      System.out.println(in == null ? "none" : new String(in.readAllBytes()));
    }
  }
}`

const submitClass = "org.apache.spark.deploy.SparkSubmit"

type fixture struct {
	*Cache
	t       *testing.T
	home    Home
	started atomic.Int32
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	dir, java := t.TempDir(), testtool.Path(t, "java")
	f := &fixture{t: t, home: Home{Dir: dir, Version: "4.0.0", Java: java, Front: []string{dir + "/conf/"},
		Jars: []string{dir + "/jars/*"}}}
	writeFile(t, dir+"/SparkSubmit.java", tinySubmit, 0o644)
	writeFile(t, dir+"/conf/site.xml", "conf", 0o644)
	if out, err := exec.Command(java, "-XX:TieredStopAtLevel=1", "-m", "jdk.compiler/com.sun.tools.javac.Main",
		dir+"/SparkSubmit.java").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	writeZip(t, dir+"/jars/core.jar", map[string]string{"in-jar.xml": "jar",
		"org/apache/spark/deploy/SparkSubmit.class": readFile(t, dir+"/SparkSubmit.class")})
	f.Cache = New(Config{Enabled: true, Dir: filepath.Join(t.TempDir(), "cache"), MaxBytes: 1 << 30,
		Homes: []Home{f.home}, Log: silent, Run: func(_ context.Context, cmd *exec.Cmd) error {
			f.started.Add(1)
			return cmd.Run()
		}})
	return f
}

// optionsOf returns the options of a JVM, without the reason for their absence.
func optionsOf(c *Cache, j JVM) []string {
	options, _ := c.Options(j)
	return options
}

func (f *fixture) jvm(options ...string) JVM {
	return JVM{Home: f.home.Dir, Java: f.home.Java, Front: f.home.Front, Jars: f.home.Jars, Options: options}
}

// buildFor checks that a JVM gets no archive and causes one build, and runs that.
func (f *fixture) buildFor(j JVM) {
	f.t.Helper()
	if options := append(optionsOf(f.Cache, j), optionsOf(f.Cache, j)...); options != nil || len(f.requests) != 1 {
		f.t.Fatalf("got %v and %d requests, want one build", options, len(f.requests))
	}
	f.runBuild(f.t.Context(), <-f.requests)
}

// starts checks that a JVM loads its main class from the archive, and finds its resources.
func (f *fixture) starts(j JVM) {
	f.t.Helper()
	options := optionsOf(f.Cache, j)
	out, err := exec.Command(j.Java, slices.Concat(options, j.Options, []string{"-Xlog:class+load", "-cp",
		strings.Join(slices.Concat(j.Jars, j.Front), ":"), submitClass})...).CombinedOutput()
	for _, want := range []string{submitClass + " source: shared objects file", "\njar\n", "\nconf\n"} {
		if err != nil || !strings.Contains(string(out), want) {
			f.t.Fatalf("with %v: no %q (%v); status: %v", options, want, err, f.Status())
		}
	}
}

func (f *fixture) hasState(want, problem string) {
	f.t.Helper()
	if s := f.Status()[0]; s.GetState() != want || !strings.Contains(s.GetProblem(), problem) {
		f.t.Fatalf("got %v, want %s %q", s, want, problem)
	}
}

func TestLifeOfAnArchive(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	f := newFixture(t)
	small, large := f.jvm("-Xmx64M"), f.jvm("-Xmx40960M", "-Xms64m")
	f.hasState(machine.ClassDataUnused, "")
	f.buildFor(small)
	f.hasState(machine.ClassDataReady, "")
	f.starts(small)
	for _, keeps := range []bool{false, true} {
		j := small
		j.KeepsThresholds = keeps
		options := strings.Join(optionsOf(f.Cache, j), " ")
		if options == "" || strings.Contains(options, "Tier4") == keeps {
			t.Errorf("KeepsThresholds = %t: options = %q", keeps, options)
		}
	}

	f.buildFor(large)
	f.starts(large)
	if n := f.started.Load(); n != 3 {
		t.Errorf("%d processes for one training and two dumps", n)
	}
	other := New(f.cfg)
	if optionsOf(other, small) == nil {
		t.Error("another worker does not use the archive")
	}

	override := f.home.Front[0] + "in-jar.xml"
	writeFile(t, override, "conf", 0o644)
	if options := optionsOf(f.Cache, small); options != nil {
		t.Errorf("the conf directory would lose its precedence: %v", options)
	}
	f.hasState(machine.ClassDataUnavailable, "in-jar.xml")
	if err := os.Remove(override); err != nil {
		t.Fatal(err)
	}

	archive := strings.TrimPrefix(optionsOf(f.Cache, small)[0], "-XX:SharedArchiveFile=")
	content := []byte(readFile(t, archive))
	content[len(content)/2]++
	if err := errors.Join(os.Chmod(archive, 0o644), os.WriteFile(archive, content, 0)); err != nil {
		t.Fatal(err)
	}
	f.hasState(machine.ClassDataFailed, "corrupt")
	f.buildFor(small)
	f.starts(small)

	writeZip(t, f.home.Dir+"/jars/added.jar", map[string]string{"a": ""})
	f.buildFor(small)
	f.starts(small)
	if entries := f.store.entries(); len(entries) != 1 {
		t.Errorf("stale archives are retained: %v", entries)
	}

	if err := os.Chmod(f.cfg.Dir, 0o777); err != nil || optionsOf(f.Cache, small) != nil {
		t.Errorf("an archive that others can replace is used (%v)", err)
	}
	f.hasState(machine.ClassDataFailed, "insecure directory")
}

func TestSizeLimitAndRetry(t *testing.T) {
	f := newFixture(t)
	f.store.maxBytes = 1 << 20
	f.buildFor(f.jvm())
	f.hasState(machine.ClassDataFailed, "classData.maxSize")
	if optionsOf(f.Cache, f.jvm()) != nil || len(f.requests) > 0 {
		t.Error("a failed build is repeated at once")
	}
	if left, _ := os.ReadDir(f.cfg.Dir); len(left) != 1 {
		t.Errorf("left beside the lock: %v", left)
	}
}

func TestNoBuild(t *testing.T) {
	t.Parallel()
	wrapper := filepath.Join(t.TempDir(), "bin", "java")
	writeFile(t, wrapper, "#!/bin/sh\n", 0o755)
	home := Home{Dir: t.TempDir(), Java: testtool.Path(t, "java")}
	for name, c := range map[string]struct {
		enabled   bool
		own, used string
	}{
		"disabled":             {false, home.Java, home.Java},
		"a wrapper":            {true, wrapper, wrapper},
		"an application's JDK": {true, home.Java, wrapper},
	} {
		home.Java = c.own
		cache := New(Config{Enabled: c.enabled, Dir: filepath.Join(t.TempDir(), "cache"), Homes: []Home{home},
			Log: silent})
		if optionsOf(cache, JVM{Home: home.Dir, Java: c.used}) != nil || len(cache.requests) > 0 {
			t.Errorf("%s: a build is requested", name)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if cache.Run(ctx); len(cache.Status()) != 1 {
			t.Errorf("%s: status %v", name, cache.Status())
		}
	}
	if _, err := systemJava(wrapper); err == nil {
		t.Error("a java below the temporary directory counts as root's")
	}
}
