// Package helper runs short-lived programs on behalf of a worker, such as installers, training runs
// and discovery scripts.
package helper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/priority"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/worker/process"
)

const (
	// tailBytes is how much of a program's output is quoted in an error.
	tailBytes = 2000
	// drainTimeout bounds the wait for output after a program has exited.
	drainTimeout = 5 * time.Second
)

// Process is a running program that leads its own process group.
type Process = process.Handle

// Start starts a command.
type Start func(*exec.Cmd) (Process, error)

// With returns a Start whose programs run as the worker's own account.
func With(launcher *process.Launcher) Start {
	return func(cmd *exec.Cmd) (Process, error) { return process.Start(launcher, cmd) }
}

// ExitError is returned for a program that exits with a code other than 0.
type ExitError struct {
	Code int
	Tail string // the end of its output, without passwords in URLs
}

// errorLine matches the lines in which pip, uv, Python and Java state an error.
var errorLine = regexp.MustCompile(`(?i:^\s*(error|cause:|×|╰─▶))|(Error|Exception)\b`)

// Error has the program's last error in its first line, because lists show only that.
func (e *ExitError) Error() string {
	lines := strings.Split(e.Tail, "\n")
	headline := lines[len(lines)-1]
	for _, line := range lines {
		if errorLine.MatchString(line) {
			headline = line
		}
	}
	text := fmt.Sprintf("exit code %d: %s", e.Code, strings.TrimSpace(headline))
	if len(lines) > 1 {
		text += "\nThe output ends with:\n" + e.Tail
	}
	return text
}

// Run runs a command until it exits or the context ends, and then kills its descendants. Output for
// which the command has no writer is copied to log, which may be nil, and quoted in an [ExitError].
func Run(ctx context.Context, start Start, cmd *exec.Cmd, log io.Writer) error {
	out := &subprocess.Output{Limit: 8 * tailBytes, Log: log}
	cmd.Stdout, cmd.Stderr = cmp.Or[io.Writer](cmd.Stdout, out), cmp.Or[io.Writer](cmd.Stderr, out)
	cmd.WaitDelay = drainTimeout
	p, err := start(cmd)
	if err != nil {
		return err
	}
	select {
	case <-p.Exited():
	case <-ctx.Done():
	}
	err = p.Terminate(0)
	switch {
	case p.ExitCode() == 0:
		return nil
	case ctx.Err() != nil:
		return errors.Join(context.Cause(ctx), err)
	}
	return &ExitError{Code: p.ExitCode(), Tail: lastLines(out.String())}
}

// lastLines returns the last whole lines that fit into an error, without the frames of Java stack traces.
func lastLines(output string) string {
	var kept strings.Builder
	for line := range strings.Lines(redact.URLs(output)) {
		if !strings.HasPrefix(line, "\tat ") && strings.TrimSpace(line) != "" {
			kept.WriteString(line)
		}
	}
	text := strings.TrimSpace(kept.String())
	if len(text) > tailBytes {
		text = text[len(text)-tailBytes:]
		if _, whole, ok := strings.Cut(text, "\n"); ok {
			text = whole
		}
	}
	return strings.ToValidUTF8(text, "")
}

// InBackground returns a Start whose programs yield the CPU to all others, and are the first that the
// kernel kills when memory runs out. Settings that the host does not support are skipped.
func InBackground(start Start) Start {
	return func(cmd *exec.Cmd) (Process, error) {
		p, err := start(cmd)
		if err != nil {
			return nil, err
		}
		priority.Background(p.PID())
		return p, nil
	}
}
