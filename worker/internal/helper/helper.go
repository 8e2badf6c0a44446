// Package helper runs short-lived programs on behalf of a worker, such as installers and training runs.
package helper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/util/redact"
	"golang.org/x/sys/unix"
)

const (
	// tailBytes is how much of a program's output is quoted in an error.
	tailBytes = 2000
	// drainTimeout bounds the wait for output after a program has exited.
	drainTimeout = 5 * time.Second
	// backgroundNice leaves a program about a tenth of a core that another thread wants.
	backgroundNice = 10
)

// Process is a running program that leads its own process group.
type Process interface {
	PID() int
	Exited() <-chan struct{}
	ExitCode() int
	Terminate(grace time.Duration) error
}

// Start starts a command whose Stdout and Stderr are the same *os.File.
type Start func(*exec.Cmd) (Process, error)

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

// Run runs a command until it exits or the context ends. It copies the output to log, which may be nil.
func Run(ctx context.Context, start Start, cmd *exec.Cmd, log io.Writer) error {
	read, write, err := os.Pipe()
	if err != nil {
		return err
	}
	defer read.Close()
	cmd.Stdout, cmd.Stderr = write, write
	p, err := start(cmd)
	_ = write.Close() // the child has its own copy
	if err != nil {
		return err
	}
	out, copied := &tail{log: log}, make(chan struct{})
	go func() {
		defer close(copied)
		_, _ = io.Copy(out, read) // ends with an error only at the deadline
	}()
	select {
	case <-p.Exited():
	case <-ctx.Done():
	}
	err = errors.Join(p.Terminate(0), read.SetReadDeadline(time.Now().Add(drainTimeout)))
	<-copied
	switch {
	case p.ExitCode() == 0:
		return nil
	case ctx.Err() != nil:
		return errors.Join(context.Cause(ctx), err)
	}
	return &ExitError{Code: p.ExitCode(), Tail: out.String()}
}

// tail keeps the end of what is written to it.
type tail struct {
	log  io.Writer
	text []byte
}

func (t *tail) Write(p []byte) (int, error) {
	if t.log != nil {
		_, _ = t.log.Write(p) // a full disk must not block the program
	}
	t.text = append(t.text, p...)
	if over := len(t.text) - 8*tailBytes; over > 0 {
		t.text = t.text[:copy(t.text, t.text[over:])]
	}
	return len(p), nil
}

// String returns the last whole lines that fit, without the frames of Java stack traces.
func (t *tail) String() string {
	var kept strings.Builder
	for line := range strings.Lines(redact.URLs(string(t.text))) {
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
		proc := "/proc/" + strconv.Itoa(p.PID())
		_ = unix.Setpriority(unix.PRIO_PGRP, p.PID(), backgroundNice)
		// With autogroups, a thread's nice value applies only within its session (sched(7)).
		_ = os.WriteFile(proc+"/autogroup", []byte(strconv.Itoa(backgroundNice)), 0)
		_ = os.WriteFile(proc+"/oom_score_adj", []byte("1000"), 0)
		return p, nil
	}
}
