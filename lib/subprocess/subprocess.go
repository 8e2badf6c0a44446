// Package subprocess runs short-lived programs with limits on their time and output.
package subprocess

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"slices"
	"time"
)

// ErrTooMuchOutput is returned for a program that has exceeded its output limit.
var ErrTooMuchOutput = errors.New("too much output")

// Command is exec.CommandContext, but the end of ctx also kills the program's children.
func Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cancelWithChildren(cmd)
	cmd.WaitDelay = time.Second // for a child that keeps the output open
	return cmd
}

// Stdout runs a command and returns its standard output, of at most limit bytes.
func Stdout(cmd *exec.Cmd, limit int) (string, error) {
	out := &Output{Limit: limit, Head: true}
	cmd.Stdout = out
	err := cmd.Run()
	if out.overflow { // Run may report the closed pipe instead
		err = ErrTooMuchOutput
	}
	return out.String(), err
}

// Output retains the last Limit bytes that a program writes. Read it after the program has exited.
type Output struct {
	Limit int
	// Head retains the first Limit bytes instead. Further output fails, which closes the program's pipe.
	Head bool
	Log  io.Writer // receives a copy; may be nil

	text     []byte
	overflow bool
}

func (o *Output) Write(p []byte) (int, error) {
	if o.Log != nil {
		_, _ = o.Log.Write(p) // a full disk must not block the program
	}
	o.text = append(o.text, p...)
	switch over := len(o.text) - o.Limit; {
	case over > 0 && o.Head:
		o.text, o.overflow = o.text[:o.Limit], true
		return len(p) - over, ErrTooMuchOutput
	case over > 0:
		o.text = slices.Delete(o.text, 0, over)
	}
	return len(p), nil
}

func (o *Output) String() string { return string(o.text) }
