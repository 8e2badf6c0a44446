package storedfiles

import (
	"encoding/json"

	"github.com/firesteel/firesteel/fsm"
)

// JobRecord describes a completed job, because the state retains only the last spark.deploy.retainedDrivers
// drivers. It is stored as JSON beside the job's files.
type JobRecord struct {
	Driver *fsm.Driver `json:"driver"`
	// Removed is set after a user has removed the files.
	Removed bool `json:"removed,omitempty"`
}

// ParseJobRecord decodes a record, and reports whether it is valid.
func ParseJobRecord(data []byte) (r JobRecord, ok bool) {
	ok = json.Unmarshal(data, &r) == nil && r.Driver != nil && r.Driver.Workload() == fsm.WorkloadDetachedJob
	return r, ok
}
