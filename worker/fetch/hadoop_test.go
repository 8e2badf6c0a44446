package fetch

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/redact"
)

// startPlain is Home.Start for the test's own account.
func startPlain(cmd *exec.Cmd, _ bool) (func() string, error) {
	return func() string {
		_ = cmd.Process.Kill() // it may have exited
		_ = cmd.Wait()
		return cmd.ProcessState.String()
	}, cmd.Start()
}

func inHome(ctx context.Context, home Home) context.Context {
	return WithHome(ctx, func() (Home, error) { return home, nil })
}

func withProperties(worker map[string]string) Config {
	return Config{
		Properties:   func(key string) (string, bool) { v, ok := worker[key]; return v, ok },
		PropertyKeys: slices.Collect(maps.Keys(worker)),
	}
}

// brokenHome returns a home whose java sends frames, each a type and a payload, and then runs a script.
// Real Hadoop is in test/e2e/hadoop_test.go; this is for failures that it cannot be made to show.
func brokenHome(t *testing.T, script string, frames ...string) Home {
	t.Helper()
	dir := t.TempDir()
	var response []byte
	for _, f := range frames {
		response = append(binary.BigEndian.AppendUint32(append(response, f[0]), uint32(len(f)-1)), f[1:]...)
	}
	write(t, filepath.Join(dir, "response"), string(response))
	return Home{
		Dir: dir, WorkDir: dir, Start: startPlain, ClassPath: []string{"/lib/hadoop-common-3.3.4.jar"},
		Java: []string{"/bin/sh", "-c", `cd "$0"; head -c 1 >/dev/null; cat response >&0; ` + script, dir},
		Env:  config.Env{"PATH": os.Getenv("PATH"), "_SPARK_AUTH_SECRET": "s3cr3t"},
	}
}

func TestHadoopJVMFails(t *testing.T) {
	t.Parallel()
	const wait = "exec sleep 600"
	for words, c := range map[string]struct {
		home Home
		want error
	}{
		"3 of 10 bytes received: the Hadoop JVM exited": {brokenHome(t, "exit 3", "S10", "Dabc"), ErrTruncated},
		"3 bytes received: the Hadoop JVM exited":       {brokenHome(t, "exit 0", "S-1", "Dabc"), ErrTruncated},
		"3 of 10 bytes received;":                       {brokenHome(t, wait, "S10", "Dabc", "Z"), ErrTruncated},
		"the limit is":                                  {brokenHome(t, wait, "S99999999999"), ErrTooLarge},
		"): Error: no such option": {
			brokenHome(t, "echo Picked up JAVA_TOOL_OPTIONS: -Dp=pw >&2; echo Error: no such option >&2; exit 1"), nil},
		"IOException: key " + redact.Mark + " at http://h/?sig=" + redact.Mark +
			" failed, caused by AccessControlException: a b; check the cred": {
			brokenHome(t, wait, "Ejava.io.IOException\nkey s3cr3t at http://h/?sig=abc failed\x00"+
				"org.AccessControlException\na\nb\n\tat org.Server.call(Server.java:1)\n"), fs.ErrPermission},
	} {
		f := New(withProperties(map[string]string{"spark.hadoop.fs.gs.auth.client.secret": "s3cr3t"}))
		err := refusedIn(inHome(t.Context(), c.home), t, f, "gs://b/x.jar", nil, words)
		if c.want != nil && !errors.Is(err, c.want) {
			t.Errorf("%v is not %v", err, c.want)
		}
	}
}

func TestHadoopJVMHasNoSecretsInItsCommand(t *testing.T) {
	t.Parallel()
	home := brokenHome(t, "exec sleep 600", "S2", "Dok", "Z")
	home.Start = func(cmd *exec.Cmd, private bool) (func() string, error) {
		if all := strings.Join(slices.Concat(cmd.Args, cmd.Env), " "); strings.Contains(all, "s3cr3t") || !private {
			t.Errorf("private is %v for %s", private, all)
		}
		return startPlain(cmd, private)
	}
	cfg := withProperties(map[string]string{"spark.hadoop.dfs.x.password": "s3cr3t"})
	cfg.SystemProperties = map[string]string{"javax.net.ssl.keyStorePassword": "s3cr3t"}
	_, text := fetchedIn(inHome(t.Context(), home), t, New(cfg), "webhdfs://u:s3cr3t@h/x.jar?delegation=s3cr3t", nil)
	if text != "ok" {
		t.Errorf("got %q", text)
	}
}

func TestHadoopJVMIsKilledWithTheFetch(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	home := brokenHome(t, "exec sleep 600", "S10", "Dabc")
	var started *exec.Cmd
	home.Start = func(cmd *exec.Cmd, private bool) (func() string, error) {
		defer cancel(errors.New("the driver was killed"))
		started = cmd
		return startPlain(cmd, private)
	}
	refusedIn(inHome(ctx, home), t, New(Config{}), "hdfs://h/x.jar", nil, "the driver was killed")
	if started.ProcessState == nil {
		t.Error("the JVM is still running")
	}
}

func TestHomeWithoutHadoop(t *testing.T) {
	t.Parallel()
	home := brokenHome(t, "exit 1")
	write(t, filepath.Join(home.Dir, "parquet-hadoop-1.13.1.jar"), "")
	home.ClassPath = []string{filepath.Join(home.Dir, "*")}
	refusedIn(inHome(t.Context(), home), t, New(Config{}), "hdfs://h/x.jar", nil, "SPARK_DIST_CLASSPATH")
}
