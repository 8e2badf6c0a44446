package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/task/cluster"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Exit codes. Scripts rely on them. The comments are in docs/reference/clusterctl.md.
const (
	exitOK          = 0 // done; what was waited for is FINISHED
	exitFailed      = 1 // refused or failed; doctor: there is a problem
	exitUsage       = 2 // a command line that cannot be used
	exitUnavailable = 3 // no master answered, or there is no leader: the outcome is unknown
	exitNotFound    = 4 // no such worker, application, driver, master or log
	exitTimeout     = 5 // --wait-timeout has passed; the driver goes on, the workers stay drained

	exitDriverFailed  = 10 // the application or driver that was waited for is FAILED
	exitDriverKilled  = 11 // it is KILLED
	exitDriverError   = 12 // it is ERROR: it could not be started, or its worker was lost
	exitDriverUnknown = 13 // it has ended, and its result is not retained any more

	exitInterrupted = 130 // interrupted, which is also how --watch ends
	exitJobError    = 255 // run and run attach: any error of their own, since 1 to 101 count failed tasks
)

// exitError is an error with an exit code. Without a text nothing more is printed.
type exitError struct {
	code int
	text string
}

func (e *exitError) Error() string { return e.text }

func exit(code int, format string, args ...any) error {
	return &exitError{code, fmt.Sprintf(format, args...)}
}

func exitCode(err error) int {
	var own *exitError
	switch {
	case errors.As(err, &own):
		return own.code
	case errors.Is(err, usage.Err):
		return exitUsage
	case errors.Is(err, errNoMaster), errors.Is(err, cluster.ErrUnavailable):
		return exitUnavailable
	case errors.Is(err, context.Canceled):
		return exitInterrupted
	}
	switch codeOf(err) {
	case codes.NotFound:
		return exitNotFound
	case codes.Unavailable, codes.DeadlineExceeded:
		return exitUnavailable
	case codes.Canceled:
		return exitInterrupted
	}
	return exitFailed
}

// codeOf returns the gRPC code of an error, Unknown if it has none.
func codeOf(err error) codes.Code {
	if s, ok := status.FromError(err); ok {
		return s.Code()
	}
	return codes.Unknown
}

// oneLine returns the message of an error for users, in one line.
func oneLine(err error) string {
	text := err.Error()
	if errors.Is(err, context.Canceled) {
		text = "interrupted"
	}
	return printable(strings.Join(strings.Fields(text), " "))
}
