package scheduler

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/startretry"
)

// awaitsRetry reports whether it is too early for the next attempt to start a driver. After a step of the clock, it
// does not wait longer than the longest backoff.
func awaitsRetry(d *fsm.Driver, at int64) bool {
	return d.Retry != nil && at < d.Retry.Next && d.Retry.Next-at <= startretry.MaxDelay.Milliseconds()
}

// describeRetry omits the error, which only some users may read.
func describeRetry(d *fsm.Driver) (reason, advice string) {
	reason = fmt.Sprintf("attempt %d is due at %s", d.Retry.Failures+1, timeOfDay(d.Retry.Next))
	return reason, "repair the cause, or end the attempts with: clusterctl driver kill " + d.ID
}

// timeOfDay formats milliseconds since the epoch. The scheduler does not import package time.
func timeOfDay(at int64) string {
	seconds := at / 1000
	return fmt.Sprintf("%02d:%02d:%02d UTC", seconds/3600%24, seconds/60%60, seconds%60)
}

// lastFailureOn ranks the workers by the last failed start of a driver on them: 0 for none, and the highest number for
// the latest one. Attempts thus take turns, and find the only worker that has recovered.
func lastFailureOn(d *fsm.Driver, w *fsm.Worker) int {
	for i, f := range slices.Backward(d.FailedOn) {
		if f.IsOn(w) {
			return i + 1
		}
	}
	return 0
}

// maxClaimingFailures is how often a driver may fail to start before it stops preempting. Otherwise it would kill
// tasks for every attempt of a long outage, and then leave the capacity unused.
const maxClaimingFailures = 3

// keepsFailing reports whether a driver is unlikely to use capacity that is freed for it. One that has waited for
// capacity for long may try again, since its source may have returned.
func keepsFailing(d *fsm.Driver, at int64) bool {
	return d.Retry != nil && d.Retry.Failures > maxClaimingFailures && at-d.Retry.Next < startretry.Long.Milliseconds()
}

// wouldFailOn reports whether a claim on a worker is pointless because of a failed start there. That of a driver
// expires, or else an outage would leave it without any worker on which it could claim its share.
func (r *request) wouldFailOn(w *fsm.Worker, at int64) bool {
	if r.driver == nil {
		return r.failedToStartOn(w)
	}
	last := lastFailureOn(r.driver, w)
	return last > 0 && at-r.driver.FailedOn[last-1].At < startretry.Long.Milliseconds()
}
