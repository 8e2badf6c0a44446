package servers

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// withReadersOfRun returns the admission of a new server, or of a spare that is being assigned. A server that only one
// run will ever use is shared like that run, because its logs and its Spark UI have the Spark side of the run.
func withReadersOfRun(a fsm.Admission, spec Spec) fsm.Admission {
	if spec.role.Purpose != fsm.ForOneRun {
		return a
	}
	ofRun := spec.Job.Run.Admission
	a.ViewUsers = union(a.ViewUsers, ofRun.ViewUsers)
	a.ViewGroups = union(a.ViewGroups, ofRun.ViewGroups)
	return a
}

// union returns the names of two lists, sorted and without duplicates.
func union(a, b []string) []string {
	names := slices.Concat(a, b)
	slices.Sort(names)
	return slices.Compact(names)
}
