// Package failedstart decides what becomes of a driver whose process could not be started. The rule is that such a
// failure is retried, unless it proves that the submission is wrong.
//
// The worker classifies the error by its type (worker/launch, classify). The leader adds what the driver's history
// proves: a supervised driver that has run is not wrong, whatever the error is, and a file that a schedule has used
// before is not misspelled. The decision travels in the command, so that the state machine needs no policy.
package failedstart

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/startretry"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// PlanRetry decides whether the failed start that c reports is retried, and when. r is the report of a Firesteel
// worker; it is nil for a stock Spark Worker, which does not classify its errors.
func PlanRetry(s *fsm.State, c *fsm.DriverStateChanged, r *clusterpb.DriverReport) {
	d, live := s.Driver(c.ID)
	if !live || c.State != fsm.DriverError || c.Rejected {
		return
	}
	c.Ran = r.GetRestarts() > 0
	hasRun := c.Ran || d.HasRun()
	proven := d.Supervise && hasRun
	wasFoundBefore := r.GetNotFound() && HasSucceeded(s, d)
	mayBeTransient := r.GetTransient() || r.GetWorkerFault() || wasFoundBefore
	if !proven && !mayBeTransient {
		return
	}
	if r.GetTransient() || !c.WorkerFault {
		c.UserFault = true // so that the failure does not count against the worker
	}
	failures, since := d.FailedStartsWith(c)
	failing := time.Duration(c.At-since) * time.Millisecond
	if !proven && c.MaxRetries >= 0 && startretry.GivesUp(failures, failing) {
		c.WorkerFault, c.UserFault = false, false
		c.Exception = fmt.Sprintf("not started after %d attempts in %s: %s", failures, failing.Round(time.Second),
			c.Exception)
		return
	}
	c.RetryAt = c.At + startretry.Delay(failures).Milliseconds()
}

// HasSucceeded reports whether a driver is a run of a schedule whose present definition has had a successful run.
func HasSucceeded(s *fsm.State, d *fsm.Driver) bool {
	if d.Scheduled == nil {
		return false
	}
	sc, ok := s.Schedule(d.Scheduled.Key)
	return ok && sc.LastSuccess > sc.Updated
}
