package admin

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// revertShown is how long the status reports a revert of the masters.
const revertShown = 24 * time.Hour

// withRevert appends a recent revert of the masters to a problem.
func withRevert(problem string, s *fsm.State, now time.Time) string {
	r := s.LastRevert()
	if r == nil || now.Sub(time.UnixMilli(r.Noticed)) >= revertShown {
		return problem
	}
	if problem != "" {
		problem += "; "
	}
	return problem + fmt.Sprintf("the masters were reverted to an earlier state, as worker %s revealed at %s: "+
		"repeat later changes, such as removals and revocations, and check clusterctl schedule list",
		r.Worker, time.UnixMilli(r.Noticed).UTC().Format(time.RFC3339))
}
