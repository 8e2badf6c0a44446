package launch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/spark/jdk"
	"github.com/firesteel/firesteel/worker/process/helper"
)

const (
	// javaVersionTimeout bounds one run of java -version.
	javaVersionTimeout = 30 * time.Second
	// javaVersionTTL is how long a version is cached. A wrapper script can start another Java without
	// changing itself.
	javaVersionTTL = 10 * time.Minute
	// maxJavaOutput is the number of bytes of the output of java -version that are read.
	maxJavaOutput = 64 << 10
)

// javaOptionVariables add options to every JVM. Agents and heap sizes in them are meant for Spark.
var javaOptionVariables = []string{"JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS", "JDK_JAVA_OPTIONS"}

// javaKey identifies a java executable. It includes the account, so that one user cannot influence the
// result for another.
type javaKey struct {
	path, account  string
	size, modified int64
}

// javaVersions caches the feature release of each java executable.
var javaVersions sync.Map // javaKey to int

// hasArgumentFiles reports whether the java of a request reads @FILE arguments, as Java 9 and later
// do. If its version is unknown it returns true, which keeps secrets off the command line.
func (c *Config) hasArgumentFiles(r launchRequest, log *slog.Logger) bool {
	major, err := c.javaMajor(r)
	if err != nil {
		log.Warn("Java version unknown, assuming 9 or later", "java", r.line.Args[0], "error", err)
	}
	return err != nil || major >= 9
}

// javaMajor returns the feature release (8, 11, 17...) of the java of a request. A submitter can
// choose it with JAVA_HOME, so it runs with the account and the limits of the requested process.
func (c *Config) javaMajor(r launchRequest) (int, error) {
	info, err := os.Stat(r.line.Args[0])
	if err != nil {
		return 0, err
	}
	key := javaKey{r.line.Args[0], r.runAs.String(), info.Size(), info.ModTime().UnixNano()}
	if major, ok := javaVersions.Load(key); ok {
		return major.(int), nil
	}
	output := &subprocess.Output{Limit: maxJavaOutput, Head: true}
	cmd := &exec.Cmd{Path: key.path, Args: []string{key.path, "-version"}, Dir: r.dir, Stdout: output, Stderr: output}
	cmd.Env = slices.DeleteFunc(slices.Clone(r.line.Env), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(javaOptionVariables, name)
	})
	ctx, cancel := context.WithTimeout(context.Background(), javaVersionTimeout)
	defer cancel()
	err = helper.Run(ctx, c.helperStart(r, func(string) {}), cmd, nil)
	major := jdk.ParseVersion(output.String()).Major()
	if major == 0 {
		return 0, errors.Join(err, fmt.Errorf("no version in the output of java -version: %.200q", output))
	}
	javaVersions.Store(key, major)
	time.AfterFunc(javaVersionTTL, func() { javaVersions.Delete(key) })
	return major, nil
}
