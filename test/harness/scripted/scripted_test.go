package scripted

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	RunIfRequested()
	os.Exit(m.Run())
}

func controller(t *testing.T) (*Controller, string, context.Context) {
	t.Helper()
	dir, err := os.MkdirTemp("", "scripted-") // t.TempDir is too long a path for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	s, err := NewController(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	java, err := JavaHome(dir)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return s, java, ctx
}

func start(t *testing.T, s *Controller, java, name string, script ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(filepath.Join(java, "bin", "java"), append([]string{"-cp", "x", "Main"},
		s.Args(name, script...)...)...)
	cmd.Dir = filepath.Join(filepath.Dir(java), name+"-run")
	if err := os.MkdirAll(cmd.Dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	return cmd
}

func TestProcess(t *testing.T) {
	t.Parallel()
	s, java, ctx := controller(t)
	cmd := start(t, s, java, "a", "say hello to you")
	l, err := s.WaitProcess(ctx, "a", 1)
	if err != nil {
		t.Fatal(err)
	}
	if l.Run != "a-run" || l.PID != cmd.Process.Pid || !l.Ended().IsZero() {
		t.Errorf("%v, pid %d", l, cmd.Process.Pid)
	}
	if rest, err := l.WaitLine(ctx, "hello"); err != nil || rest != "to you" {
		t.Errorf("%q, %v", rest, err)
	}
	if err := l.Send("exit 3"); err != nil {
		t.Fatal(err)
	}
	if err := l.WaitEnded(ctx); err != nil || l.Ended().IsZero() {
		t.Fatal(l, err)
	}
	var exit *exec.ExitError
	if err := cmd.Wait(); !errors.As(err, &exit) || exit.ExitCode() != 3 {
		t.Errorf("it ended with %v", err)
	}
	if err := l.Send("exit 4"); !errors.Is(err, ErrEnded) {
		t.Errorf("sent after its end: %v", err)
	}
	if cmd := start(t, s, java, "b", "exit 0"); cmd.Wait() != nil {
		t.Error("exit 0")
	}
	if _, err := s.WaitProcess(ctx, "b", 1); err != nil { // it may have ended before the controller has read its name
		t.Fatal(err)
	}
	if n := len(s.Processes("")); n != 2 || len(s.Overlaps()) != 0 {
		t.Errorf("%d processes, %v", n, s.Overlaps())
	}
}

func TestOverlapsAreFound(t *testing.T) {
	t.Parallel()
	s, java, ctx := controller(t)
	for i := range 2 {
		start(t, s, java, "a")
		if _, err := s.WaitProcess(ctx, "a", i+1); err != nil {
			t.Fatal(err)
		}
	}
	start(t, s, java, "b")
	if _, err := s.WaitProcess(ctx, "b", 1); err != nil {
		t.Fatal(err)
	}
	if overlaps := s.Overlaps(); len(overlaps) != 1 {
		t.Errorf("overlaps: %v", overlaps)
	}
}

func TestIgnoreTerm(t *testing.T) {
	t.Parallel()
	s, java, ctx := controller(t)
	cmd := start(t, s, java, "a", "ignore-term")
	l, err := s.WaitProcess(ctx, "a", 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.WaitLine(ctx, "ignore-term"); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := l.Send("say there"); err != nil {
		t.Fatal(err)
	}
	if _, err := l.WaitLine(ctx, "there"); err != nil {
		t.Error(err)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := l.WaitEnded(ctx); err != nil {
		t.Fatal(err)
	}
}
