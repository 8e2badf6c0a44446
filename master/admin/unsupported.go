package admin

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/releases"
)

// recentRejection is how long the status mentions an application that was rejected for its version.
const recentRejection = 15 * time.Minute

// withUnsupportedSpark appends to a problem the unsupported Spark versions that ALIVE workers have
// installed, and the last application that was recently rejected for its version.
func withUnsupportedSpark(problem string, s *fsm.State, now time.Time) string {
	workers := map[string][]string{} // by version
	for label := range s.Releases() {
		version, ok := releases.UnsupportedVersion(label)
		if !ok {
			continue
		}
		for w := range s.Workers() {
			if w.State == fsm.WorkerAlive && w.Runs(label) {
				workers[version] = append(workers[version], w.ID)
			}
		}
	}
	var found []string
	for _, version := range slices.Sorted(maps.Keys(workers)) {
		text := fmt.Sprintf("%s on worker %s", version, workers[version][0])
		if more := len(workers[version]) - 1; more > 0 {
			text += fmt.Sprintf(" and %d more", more)
		}
		found = append(found, text)
	}
	rejected := ""
	for c := range s.CompletedApps() {
		version, ok := releases.UnsupportedVersion(c.App.Release)
		if ok && now.Sub(time.UnixMilli(c.App.Ended)) < recentRejection {
			rejected = fmt.Sprintf("%s in rejected application %s", version, c.App.ID)
		}
	}
	if rejected != "" {
		found = append(found, rejected)
	}
	if len(found) == 0 {
		return problem
	}
	if problem != "" {
		problem += "; "
	}
	return problem + (&releases.UnsupportedError{Version: strings.Join(found, ", ")}).Error()
}
