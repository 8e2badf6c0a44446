package cluster

import (
	"math"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Admission is what an application requests of the cluster besides resources. The zero value is the user's
// default queue, any worker, and no other readers.
type Admission struct {
	Queue string
	// Priority orders the applications within a queue; higher is served first.
	Priority int
	// Labels must all be on the workers of its executors.
	Labels []string
	// ViewUsers and ViewGroups may read its logs, like its owner.
	ViewUsers, ViewGroups []string
	// Secrets become environment variables of its executors. Each is VARIABLE=NAME or VARIABLE=GROUP/NAME.
	Secrets []string
}

// Proto returns the admission as it is sent to the masters.
func (a Admission) Proto() *clusterpb.AdmissionRequest {
	return &clusterpb.AdmissionRequest{Queue: a.Queue, Labels: a.Labels, ViewUsers: a.ViewUsers,
		ViewGroups: a.ViewGroups, Secrets: a.Secrets,
		Priority: int32(min(max(a.Priority, math.MinInt32), math.MaxInt32))}
}
