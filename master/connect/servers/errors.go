package servers

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/master/submission"
)

var (
	// ErrNoRelease means that no ALIVE worker has a Spark version that can run the server.
	ErrNoRelease = submission.ErrNoRelease
	// ErrUnavailable means that there is no leader. The request may succeed later or on another master.
	ErrUnavailable = driverspec.ErrUnavailable
)

// UnplacedError means that a server was withdrawn because the cluster has no capacity for it.
type UnplacedError struct {
	Kind   fsm.ServerKind
	Reason string // the scheduler's
}

func (e *UnplacedError) Error() string {
	return fmt.Sprintf("cannot start a %s: %s", kinds[e.Kind].title, e.Reason)
}

// EndedError means that a server has ended or is being stopped.
type EndedError struct {
	Kind      fsm.ServerKind
	ID        string // of its driver
	State     fsm.DriverState
	Withdrawn fsm.Withdrawal
	Reason    string
	LogTail   string // what its log says about a failure; may be empty
}

func (e *EndedError) Error() string {
	text := fmt.Sprintf("%s %s has stopped: %s", kinds[e.Kind].title, e.ID, e.Reason)
	if e.LogTail != "" {
		text += ": " + e.LogTail
	}
	if e.State == fsm.DriverFailed {
		text += "; see clusterctl logs --stderr " + e.ID
	}
	return text
}

func endOf(d *fsm.Driver) *EndedError {
	e := &EndedError{Kind: d.Server.Key.Kind, ID: d.ID, State: d.State, Withdrawn: d.Server.Withdrawn}
	if !d.State.Ends() {
		e.State = fsm.DriverKilled
	}
	switch {
	case e.Withdrawn == fsm.WithdrawnUnplaced:
		e.Reason = "no usable worker had capacity for it"
	case e.Withdrawn == fsm.WithdrawnLeftGroup:
		e.Reason = "its user left a group"
	case e.Withdrawn == fsm.WithdrawnIdle:
		e.Reason = "it was idle, and pending work needed its memory"
	case e.Withdrawn == fsm.WithdrawnDrained:
		e.Reason = "it was idle, and its worker was drained"
	case e.Withdrawn == fsm.WithdrawnReplaced:
		e.Reason = "it was unused, and a session needed one with other settings"
	case e.Withdrawn == fsm.WithdrawnRunEnded:
		e.Reason = "the job that it was started for has ended"
	case e.Withdrawn == fsm.WithdrawnRestored:
		e.Reason = "the cluster was restored from a snapshot"
	case e.Withdrawn != "":
		e.Reason = "it was a spare that was no longer kept"
	case d.KilledBy != nil:
		e.Reason = "it was killed by " + d.KilledBy.Who()
	case d.EvictRequested:
		e.Reason = "its worker was drained"
	case d.State == fsm.DriverFinished:
		e.Reason = "it was idle"
	default:
		e.Reason = cmp.Or(d.Exception, "it was killed")
	}
	return e
}

// killedBySignal reports whether a worker's reason for a failure is a signal, which the log cannot explain.
func killedBySignal(reason string) bool {
	var code int
	_, err := fmt.Sscanf(reason, "exit code %d", &code)
	return err == nil && (code > 128 || code < 0)
}

// failureLine matches the lines of a JVM's log that state why it failed.
var failureLine = regexp.MustCompile(
	`^(Spark Connect server failed: |Exception in thread |Error: |Error occurred |Unrecognized |Invalid )|` +
		`^(Caused by: )?[\w.$]+(Exception|Error)\b`)

const maxLogTail = 500 // bytes

// logTail returns the last line of a log that states a failure, or else its last line.
func logTail(log string) string {
	lines := strings.Split(strings.TrimSpace(log), "\n")
	tail := lines[len(lines)-1]
	for _, line := range slices.Backward(lines) {
		if failureLine.MatchString(line) && !strings.HasPrefix(line, "Error: A fatal exception") &&
			!strings.HasPrefix(line, "Error: Could not create") {
			tail = strings.TrimPrefix(line, "Spark Connect server failed: ")
			break
		}
	}
	return strings.ToValidUTF8(tail[:min(len(tail), maxLogTail)], "")
}
