package helper

import (
	"bytes"
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/worker/process"
	"golang.org/x/sys/unix"
)

func testStart(t *testing.T) Start {
	launcher := process.NewLauncher(nil)
	t.Cleanup(launcher.Close)
	return With(launcher)
}

func TestFailure(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	err := Run(t.Context(), testStart(t), exec.Command("sh", "-c",
		`seq 10000; echo 'ERROR: https://u:hunter2@h/a not found' >&2; echo hint; exit 3`), &log)
	exit, ok := errors.AsType[*ExitError](err)
	if !ok || exit.Code != 3 || len(exit.Tail) > tailBytes || strings.Contains(err.Error(), "hunter2") ||
		!strings.HasPrefix(err.Error(), "exit code 3: ERROR: https://") || !strings.HasSuffix(err.Error(), "\nhint") {
		t.Errorf("got %v", err)
	}
	if !strings.HasPrefix(log.String(), "1\n2\n") {
		t.Errorf("the log begins with %.20q", log.String())
	}
}

func TestOutputHeadStopsAnEndlessProgram(t *testing.T) {
	t.Parallel()
	out, cmd := &subprocess.Output{Limit: 5, Head: true}, exec.Command("sh", "-c", "echo warning >&2; yes")
	cmd.Stdout = out
	exit, ok := errors.AsType[*ExitError](Run(t.Context(), testStart(t), cmd, nil))
	if !ok || out.String() != "y\ny\ny" || !strings.HasPrefix(exit.Tail, "warning") {
		t.Errorf("got %q, %v", out, exit)
	}
}

func TestInBackground(t *testing.T) {
	t.Parallel()
	p, err := InBackground(testStart(t))(exec.Command("sleep", "600"))
	if err != nil {
		t.Fatal(err)
	}
	priority, err := unix.Getpriority(unix.PRIO_PROCESS, p.PID()) // 20 - nice
	if err := errors.Join(err, p.Terminate(0)); err != nil || 20-priority < 10 {
		t.Errorf("nice %d, %v", 20-priority, err)
	}
}
