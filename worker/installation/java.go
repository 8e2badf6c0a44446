package installation

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/spark/jdk"
)

// probeTimeout bounds one run of java -version.
const probeTimeout = 5 * time.Second

// errInconclusive means that the host was too busy to show whether java works.
var errInconclusive = errors.New("java -version did not complete")

// jdkFiles are needed by Spark on Java 11 and later. java -version succeeds without most of them.
var jdkFiles = []string{
	"lib/modules", "lib/libjava.so", "lib/libnet.so", "lib/libnio.so", "lib/libzip.so", "lib/libmanagement.so",
	"lib/jspawnhelper", "lib/tzdb.dat", "conf/security/java.security",
}

// listJDK returns the main files of the JDK with a java executable, which may be a wrapper script.
func listJDK(java string) listing {
	if resolved, err := filepath.EvalSymlinks(java); err == nil {
		java = resolved
	}
	home := filepath.Dir(filepath.Dir(java))
	own := []string{strings.TrimPrefix(java, home), "release", "lib/server/libjvm.so", "lib/libjli.so"}
	return list(home, slices.Concat(own, jdkFiles))
}

// checkReplacement returns an error if a changed JDK is incomplete, or too old for a Spark version.
func checkReplacement(java string, now, before listing, spark string) error {
	found, _ := jdk.Find(java) // the version of a wrapper is unknown
	if p := found.CheckSpark(java, spark); p != nil && p.Fatal {
		return errors.New(p.Text)
	}
	for _, name := range jdkFiles {
		if found.Major() >= 11 && before.has(name) && !now.has(name) {
			return fmt.Errorf("%s is missing", filepath.Join(now.dir, name))
		}
	}
	return nil
}

// probeJava runs java -version, and also fails for a version that corrupts data. Nothing that a
// submitter controls affects it.
func probeJava(java string, env config.Env) error {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	output := &subprocess.Output{Limit: 4 << 10}
	cmd := subprocess.Command(ctx, java, "-version")
	// The site's agents are meant for Spark, and the default heap may exceed a limit of virtual memory.
	// -Xmx would conflict with a wrapper that sets a larger -Xms.
	cmd.Env = append(env.List(), "JAVA_TOOL_OPTIONS=-XX:+IgnoreUnrecognizedVMOptions -XX:MaxRAM=256m",
		"_JAVA_OPTIONS=", "JDK_JAVA_OPTIONS=")
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/", output, output
	err := cmd.Run()
	overloaded := errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.ENOMEM) || errors.Is(err, syscall.EMFILE)
	switch {
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return jdk.ParseVersion(output.String()).CheckDefects(java).Err()
	case ctx.Err() != nil || overloaded:
		return errInconclusive
	}
	for line := range strings.Lines(output.String()) {
		if line = strings.Trim(line, "# \t\n"); line != "" && !strings.Contains(line, "Picked up ") {
			return fmt.Errorf("%s -version failed: %w: %.200s", java, err, line)
		}
	}
	return fmt.Errorf("%s -version failed: %w", java, err)
}
