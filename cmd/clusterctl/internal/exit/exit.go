// Package exit defines the exit codes of clusterctl, and maps errors to them.
package exit

import (
	"context"
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Exit codes. Scripts rely on them. The comments are copied to docs/reference/clusterctl.md.
const (
	OK          = 0 // success; an awaited application or driver is FINISHED
	Failed      = 1 // the request was rejected or failed; doctor found a problem
	Usage       = 2 // invalid command line
	Unavailable = 3 // no master responded, or there is no leader; the outcome is unknown
	NotFound    = 4 // worker, application, driver, master or log not found
	Timeout     = 5 // --wait-timeout expired; the driver keeps running, and workers stay drained

	DriverFailed  = 10 // the awaited application or driver is FAILED
	DriverKilled  = 11 // the awaited application or driver is KILLED
	DriverError   = 12 // the awaited driver is ERROR: it could not be started, or its worker was lost
	DriverUnknown = 13 // the awaited application or driver completed, but its result is no longer retained

	Interrupted = 130 // interrupted, which is also how --watch ends
	JobError    = 255 // run and run attach: any error of clusterctl itself, since 1 to 101 count failed tasks
)

// Errorf returns an error with an exit code.
func Errorf(code int, format string, args ...any) error {
	return &exitError{code, fmt.Sprintf(format, args...)}
}

// exitError is an error with an exit code. Without a text nothing more is printed.
type exitError struct {
	code int
	text string
}

func (e *exitError) Error() string { return e.text }

// Code returns the exit code for an error.
func Code(err error) int {
	var own *exitError
	switch {
	case errors.As(err, &own):
		return own.code
	case errors.Is(err, cliflags.Err):
		return Usage
	case errors.Is(err, client.ErrUnavailable):
		return Unavailable
	case errors.Is(err, context.Canceled):
		return Interrupted
	}
	switch status.Code(err) {
	case codes.NotFound:
		return NotFound
	case codes.Unavailable, codes.DeadlineExceeded:
		return Unavailable
	case codes.Canceled:
		return Interrupted
	}
	return Failed
}
