//go:build realspark

package demo

import (
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// runScript runs a command in the root of the source tree, and returns its output and its temporary directory.
func runScript(t *testing.T, input string, command ...string) (output, tmp string) {
	t.Helper()
	tmp = t.TempDir()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Stdin = "../..", strings.NewReader(input)
	cmd.Env = append(os.Environ(), "TMPDIR="+tmp, "TERM=xterm", "SHELL=/bin/sh")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", command, err, out)
	}
	return string(out), tmp
}

var wholeStory = regexp.MustCompile(`(?s)web UI: http://\S+\n.*on 2 executors\n.*killing the leader, m\d.*` +
	`m\d is the new leader.*on the same executors\n.*every result is correct\n.*\nPASS\n$`)

func TestDemoWithoutTerminal(t *testing.T) {
	out, tmp := runScript(t, "y\n", "scripts/demo")
	if !wholeStory.MatchString(out) || strings.ContainsAny(out, "\r\x1b?") {
		t.Errorf("want the story without control characters or a prompt, got\n%s", out)
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("files are left behind: %v, %v", left, err)
	}
}

func TestDemoKeepsClusterAfterTerminalCloses(t *testing.T) {
	out, _ := runScript(t, "y\n", testtool.Path(t, "script"), "-qec", "scripts/demo", os.DevNull)
	screen := regexp.MustCompile(`.*\r\x1b\[K`).ReplaceAllString(strings.ReplaceAll(out, "\r\n", "\n"), "")
	field := func(label string) string {
		found := regexp.MustCompile(`(?m)^` + label + ` +(.+)$`).FindStringSubmatch(screen)
		if found == nil {
			t.Fatalf("%s not found in\n%s", label, screen)
		}
		return found[1]
	}
	stop := field("Stop it")
	t.Cleanup(func() { stopKept(t, stop) })
	if lines := strings.Count(screen, "\n"); !wholeStory.MatchString(screen) || lines > 24 {
		t.Errorf("want the story on one screen, got %d lines:\n%s", lines, screen)
	}

	response, err := http.Get(field("Web UI") + "/")
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("the web UI responds with %s", response.Status)
	}
	got, _ := runScript(t, `print("sum", sc.range(10).sum(), sc.master)`+"\n", "sh", "-ec",
		field("Use it")+`; cd "$TMPDIR"; clusterctl app list --all </dev/null
		PYSPARK_DRIVER_PYTHON_OPTS=-i pyspark # as in a terminal`)
	if !regexp.MustCompile(`(?s)demo .*FINISHED.*sum 45 ` + field("Spark URL")).MatchString(got) {
		t.Errorf("want the demo's application, and a sum from the cluster, got\n%s", got)
	}
}

// stopKept runs the printed kill command, and waits until its processes have exited.
func stopKept(t *testing.T, command string) {
	if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, pid := range strings.Fields(command)[1:] {
		err := client.Poll(ctx, "the exit of process "+pid, func(context.Context) error {
			if _, err := os.Readlink(filepath.Join("/proc", pid, "exe")); err == nil {
				return errors.New("it is running")
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
}
