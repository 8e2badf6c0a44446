package spark

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// Compile compiles Java sources against the jars of a release, into a directory of classes.
func Compile(ctx context.Context, r Release, classes string, sources ...string) error {
	return compile(ctx, r, "", classes, sources...)
}

func compile(ctx context.Context, r Release, library, classes string, sources ...string) error {
	java, err := JavaHome()
	if err != nil {
		return err
	}
	jars, err := filepath.Glob(filepath.Join(r.Home, "jars", "*.jar"))
	if err != nil {
		return err
	}
	// Debian's openjdk-17-jre-headless has the compiler, but not its launcher javac, which would
	// take "jars/*".
	args := append([]string{
		"-m", "jdk.compiler/com.sun.tools.javac.Main", "-nowarn", "-proc:none",
		"-d", classes, "-cp", strings.TrimSuffix(strings.Join(append(jars, library), ":"), ":"),
	}, sources...)
	if out, err := exec.CommandContext(ctx, filepath.Join(java, "bin", "java"), args...).CombinedOutput(); err != nil {
		return fmt.Errorf("compile %s for %v: %w\n%s", filepath.Base(sources[0]), r, err, out)
	}
	return nil
}
