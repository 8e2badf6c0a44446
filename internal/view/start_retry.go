package view

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// StartRetry is a series of failed starts of a driver in JSON.
type StartRetry struct {
	Failures int32  `json:"failures"`
	Since    Time   `json:"since"`  // of the first failure
	Next     Time   `json:"next"`   // the earliest time of the next attempt; null during an attempt
	Reason   string `json:"reason"` // the last error
}

// Text returns the number of failures with the last error.
func (s StartRetry) Text() string {
	return fmt.Sprintf("%s, the last: %s", units.Plural(int(s.Failures), "failed start"), s.Reason)
}

// startRetry returns nil unless the last start of a driver has failed.
func (r *Reader) startRetry(d *fsm.Driver) *clusterpb.StartRetry {
	if d.Retry == nil || d.Retry.Started {
		return nil
	}
	v := &clusterpb.StartRetry{Failures: int32(d.Retry.Failures), SinceMs: d.Retry.Since, Reason: r.startError(d)}
	if d.Waiting() {
		v.NextMs = d.Retry.Next
		return v
	}
	for range r.state.AppsOfDriver(d) {
		return nil // stock Spark Workers do not report that a process has started
	}
	return v
}

// startError returns the last error of a driver whose start is retried, as the caller may read it.
func (r *Reader) startError(d *fsm.Driver) string {
	if !r.MayReadDriver(d) {
		return Withheld
	}
	return d.Retry.Reason
}

// WithStartError appends the error of a driver's last start, if that has failed, to the reason why it is pending.
func (r *Reader) WithStartError(d *fsm.Driver, reason string) string {
	if d.Retry == nil || d.Retry.Started || reason == "" {
		return reason
	}
	return reason + "; the last start failed: " + r.startError(d)
}

func startRetryOf(v *clusterpb.StartRetry) *StartRetry {
	if v == nil {
		return nil
	}
	return &StartRetry{Failures: v.GetFailures(), Since: Time(v.GetSinceMs()), Next: Time(v.GetNextMs()),
		Reason: v.GetReason()}
}
