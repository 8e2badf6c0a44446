package spark

import (
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/internal/util/atomicfile"
)

// UseDefaultJVM makes the Java programs of all later runs start as users start them. Package bench
// sets it. Otherwise they start with less than half of the CPU time; see [quickJava].
var UseDefaultJVM bool

// archiveFile is the class data sharing archive in the virtual environment of a release, which
// scripts/setup makes.
const archiveFile = "classes.jsa"

// emptyConf is a directory in the cache that stands for the one with Spark's settings.
const emptyConf = "empty-conf"

// quickFlags returns options for JVMs that live for seconds: no optimizing compiler, a garbage
// collector with one thread that seldom runs, no monitoring, and fewer page faults.
func quickFlags() string {
	flags := "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:NewSize=96m -XX:MetaspaceSize=200m -XX:-UsePerfData " +
		"-Dio.netty.jfr.enabled=false"
	// Where huge pages are switched off, the JVM would warn on its stdout.
	if mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled"); strings.Contains(string(mode),
		"[madvise]") {
		flags += " -XX:+UseTransparentHugePages"
	}
	return flags
}

// quickPython is run at the start of every Python process that such a JVM starts.
//
//go:embed sitecustomize.py
var quickPython string

// quickJava makes a JAVA_HOME under dir whose java adds options for a quick start, and returns the
// variables that select it. Options on the command line would be visible in applications, and
// JAVA_TOOL_OPTIONS in their output.
//
// The JVM uses an archive only if the class path begins as it did when the archive was made, so
// Spark's configuration directory, which is first there, is the same empty one in all runs. The
// settings of the log are passed by name.
func quickJava(dir, java, logSettings string) ([]string, error) {
	cache, err := CacheDir()
	if err != nil {
		return nil, err
	}
	conf := filepath.Join(cache, emptyConf)
	if err := os.MkdirAll(conf, 0o755); err != nil {
		return nil, fmt.Errorf("make an empty directory for Spark's settings: %w", err)
	}
	archives, err := filepath.Glob(filepath.Join(cache, "spark-*", archiveFile))
	if err != nil {
		return nil, fmt.Errorf("look for archives of classes: %w", err)
	}
	var script strings.Builder
	// The launcher has another class path, and prints a command line for a shell to its stdout.
	script.WriteString("#!/bin/sh\narchive=\ncase \"$*\" in\n*org.apache.spark.launcher.Main*) ;;\n")
	for _, a := range archives {
		fmt.Fprintf(&script, "*%s/*) archive=-XX:SharedArchiveFile=%s ;;\n", shellQuote(filepath.Dir(a)), shellQuote(a))
	}
	home := filepath.Join(dir, "quick-java")
	python := filepath.Join(home, "python")
	fmt.Fprintf(&script, "esac\nexport PYTHONPATH=\"${PYTHONPATH:+$PYTHONPATH:}\"%s\n", shellQuote(python))
	fmt.Fprintf(&script, "exec %s %s %s ${archive:+\"$archive\"} \"$@\"\n", shellQuote(filepath.Join(java, "bin",
		"java")), quickFlags(), shellQuote("-Dlog4j2.configurationFile="+logSettings))
	if err := errors.Join(writeProgram(filepath.Join(python, "sitecustomize.py"), quickPython),
		writeProgram(filepath.Join(home, "bin", "java"), script.String())); err != nil {
		return nil, fmt.Errorf("make a Java home that starts quickly: %w", err)
	}
	return []string{"JAVA_HOME=" + home, "SPARK_CONF_DIR=" + conf}, nil
}

// ArchivedPath returns what the class path of a JVM of this release must begin with, before the
// other jars, so that it can use the archive of classes.
func (r Release) ArchivedPath() (string, error) {
	cache, err := CacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, emptyConf) + "/"
	if r.Major() > 3 { // the launcher puts this jar first
		jars, err := filepath.Glob(filepath.Join(r.Home, "jars", "slf4j-api-*.jar"))
		if err != nil || len(jars) != 1 {
			return "", fmt.Errorf("find the jar slf4j-api of %v: found %v, %w", r, jars, err)
		}
		path += ":" + jars[0]
	}
	return path, nil
}

// shellQuote quotes a text for sh.
func shellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// writeProgram writes an executable file, unless it is there. Others may run it as soon as it is.
func writeProgram(path, text string) (err error) {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	syscall.ForkLock.RLock() // a child that inherits the open file would make it "text file busy"
	defer syscall.ForkLock.RUnlock()
	return atomicfile.WriteUnsynced(path, []byte(text), 0o755)
}
