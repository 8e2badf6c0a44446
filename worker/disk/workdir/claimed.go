package workdir

import "slices"

// Claimed returns, sorted, the names of the directories of a kind that this worker has claimed and not
// released yet. That includes the claims of its earlier agents.
func (r *Records) Claimed(kind Kind) []string {
	return slices.DeleteFunc(r.inUse(), func(name string) bool {
		record, ours := r.ownership(name)
		return !ours || record.Kind != kind
	})
}
