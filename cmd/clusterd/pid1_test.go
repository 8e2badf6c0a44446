package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// playInit is a process that gets the orphans among its descendants, as process 1 does, and runs a
// shell script.
func playInit() {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code, err := runAsInit("/bin/sh", []string{"sh", "-c", os.Args[1]})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(code)
}

func TestProcessOneReapsOrphans(t *testing.T) {
	t.Parallel()
	// The orphan's parent ends at once. Its pid is free again only after it was reaped.
	const script = `orphan=$(sh -c 'sleep 0 >/dev/null & echo $!')
		while [ -e /proc/$orphan ]; do sleep 0.01; done; exit 7`
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	err := exec.CommandContext(ctx, "playinit", script).Run()
	if exit, ok := err.(*exec.ExitError); !ok || exit.ExitCode() != 7 {
		t.Errorf("it ended with %v, want the program's exit code 7", err)
	}
}

func TestProcessOneHandsSignalsOn(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		sig    syscall.Signal
		script string
		code   int
	}{
		{syscall.SIGTERM, `trap "exit 3" TERM; echo ready; while :; do sleep 0.01; done`, 3},
		{syscall.SIGUSR2, `echo ready; exec sleep 1000`, 128 + int(syscall.SIGUSR2)},
	} {
		cmd := exec.CommandContext(t.Context(), "playinit", c.script)
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if _, err := fmt.Fscanln(out, new(string)); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Process.Signal(c.sig); err != nil {
			t.Fatal(err)
		}
		_ = cmd.Wait()
		if got := cmd.ProcessState.ExitCode(); got != c.code {
			t.Errorf("%s: exit code %d, want %d", c.sig, got, c.code)
		}
	}
}

// clusterd itself, where this user may make a process namespace.
func TestClusterdAsProcessOne(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), "clusterd", "nonsense")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	out, err := cmd.CombinedOutput()
	exit, ok := err.(*exec.ExitError)
	if !ok && os.Getuid() != 0 {
		t.Skip("this user may not make a process namespace:", err)
	}
	if !ok || exit.ExitCode() != 2 || !strings.Contains(string(out), `unknown command "nonsense"`) {
		t.Errorf("%v: %s", err, out)
	}
}
