package scheduler

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
)

const (
	// unreachableMS is how long the end of an executor counts whose worker could not connect to the
	// driver.
	unreachableMS = 2 * 60 * 1000
	// connectedMS is how long an executor must run to have certainly connected to its driver.
	// Others end within seconds.
	connectedMS = 15 * 1000
)

// UnreachableDriver returns why executors of a live application cannot connect to its driver, and
// on which worker. It returns an empty text if they can or nothing is known. at is the present time
// in milliseconds since the Unix epoch.
func UnreachableDriver(s *fsm.State, a *fsm.App, at int64) string {
	if a.DriverUnreachableFrom == 0 {
		return ""
	}
	e, ok := s.Executor(a, a.DriverUnreachableFrom-1)
	if !ok {
		return ""
	}
	if e.State.Finished() {
		if at-e.Changed > unreachableMS {
			return ""
		}
		for later := range s.Executors(a) {
			if later.ID > e.ID && later.State == fsm.ExecutorRunning && at-later.Changed > connectedMS {
				return ""
			}
		}
	}
	return fmt.Sprintf("worker %s: %s", e.WorkerID, e.Message)
}
