package jdk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestMain lets the test binary stand for a java executable.
func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == "-version" {
		fmt.Fprintln(os.Stderr, `openjdk version "11.0.30"`)
		return
	}
	m.Run()
}

func TestIdentifyWithoutAReleaseFile(t *testing.T) {
	t.Parallel()
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	wrapper := filepath.Join(t.TempDir(), "java")
	if err := os.WriteFile(wrapper, []byte("#!/bin/sh\nexec "+binary+" -version"), 0o755); err != nil {
		t.Fatal(err)
	}
	for java, want := range map[string]string{binary: "11.0.30", wrapper: ""} {
		if got := Identify(t.Context(), java); got.Version != want {
			t.Errorf("%s: got %v, want %q", java, got, want)
		}
	}
}

func TestParseVersion(t *testing.T) {
	t.Parallel()
	for output, want := range map[string]struct {
		name  string
		major int
	}{
		"openjdk version \"17.0.15\" 2025-04-15\nOpenJDK 64-Bit Server VM":    {"Java 17.0.15", 17},
		"Picked up JAVA_TOOL_OPTIONS: -Dopenj9=1\njava version \"1.8.0_392\"": {"Java 1.8.0_392", 8},

		"openjdk version \"26-ea\"":                               {"Java 26-ea", 26},
		"openjdk version \"21.0.5\"\nEclipse OpenJ9 VM 21.0.5.11": {"Java 21.0.5 (OpenJ9)", 21},
		"Error: could not open jvm.cfg":                           {"Java ", 0},
	} {
		if got := ParseVersion(output); got.String() != want.name || got.Major() != want.major {
			t.Errorf("%q: got %v with the feature release %d", output, got, got.Major())
		}
	}
}

func TestFind(t *testing.T) {
	t.Parallel()
	const version = "JAVA_VERSION=\"17.0.9\"\n"
	for name, c := range map[string]struct {
		java, release string
		want          Runtime
	}{
		"HotSpot":         {"bin/java", version + `JVM_VARIANT="Hotspot"`, Runtime{Version: "17.0.9"}},
		"Semeru":          {"bin/java", version + `JVM_VARIANT="Openj9"`, Runtime{Version: "17.0.9", OpenJ9: true}},
		"linked OpenJ9":   {"bin/java", version + `MODULES="openj9.jvm"`, Runtime{Version: "17.0.9", OpenJ9: true}},
		"Java 8":          {"jre/bin/java", `JAVA_VERSION="1.8.0_392"`, Runtime{Version: "1.8.0_392"}},
		"no version":      {"bin/java", "", Runtime{}},
		"another program": {"bin/shim", version, Runtime{}},
	} {
		home, link := t.TempDir(), filepath.Join(t.TempDir(), "java")
		java := filepath.Join(home, c.java)
		for _, err := range []error{os.MkdirAll(filepath.Dir(java), 0o755), os.WriteFile(java, nil, 0o755),
			os.WriteFile(filepath.Join(home, "release"), []byte(c.release), 0o644), os.Symlink(java, link)} {
			if err != nil {
				t.Fatal(err)
			}
		}
		if got, err := Find(link); got.Runtime != c.want || (err == nil) != (c.want.Version != "") {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}

func TestCheckSpark(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ spark, java, want string }{
		{"3.4.4", "1.8.0_392", ""},
		{"3.5.9", "17.0.15", ""},
		{"3.5.9", "21.0.5", "Spark 3.5.9 supports Java 8, 11 and 17, and /java is Java 21"},
		{"4.0.5", "11.0.30", "Spark 4.0.5 needs Java 17 or newer, and /java is Java 11"},
		{"4.1.4", "21.0.5", ""},
		{"4.1.4", "25.0.3", "Spark 4.1.4 supports Java 17 and 21, and /java is Java 25"},
		{"4.2.0-preview1", "25.0.3", ""},
		{"4.3.0", "23", "Spark 4.3.0 supports Java 17, 21 and 25, and /java is Java 23"},
		{"4.3.0", "26", "Spark 4.3.0 supports Java 17, 21 and 25, and /java is Java 26"},
		{"5.0.0", "29", ""},
		{"4.3.0", "", ""},
		{"", "17", ""},
	} {
		var got Problem
		if p := (Runtime{Version: c.java}).CheckSpark("/java", c.spark); p != nil {
			got = *p
		}
		if got.Text != c.want || got.Fatal != strings.Contains(c.want, "needs") {
			t.Errorf("Spark %q on Java %q: got %+v", c.spark, c.java, got)
		}
	}
}

func TestCheckDefects(t *testing.T) {
	t.Parallel()
	for runtime, faulty := range map[Runtime]bool{
		{Version: "25"}: true, {Version: "25-ea"}: true, {Version: "25.0.2"}: true, {Version: "25.0.2.1"}: true,
		{Version: "25.0.3"}: false, {Version: "25.0.10"}: false, {Version: "21.0.1"}: false, {}: false,
		{Version: "25.0.1", OpenJ9: true}: false,
	} {
		if got := runtime.CheckDefects("/java"); (got != nil) != faulty {
			t.Errorf("%v: got %+v", runtime, got)
		}
	}
}
