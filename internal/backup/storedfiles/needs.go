// Package storedfiles determines which files in the masters' store the work of a state needs, and
// which masters have a complete copy of each.
//
// The state refers to these files, but Raft does not replicate them (see package master/filestore). A
// master can thus be a healthy voter without having any. The failure tolerance, the removal of a
// master, backups and restores all use this package to tell.
package storedfiles

import (
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// JobRetention is how long the files of a detached job are retained after it has completed.
const JobRetention = 7 * 24 * time.Hour

// Key identifies an upload by its owner and digest, or the files of a detached job by their
// directory. The files of one job count as one file.
type Key struct {
	Owner, SHA256 string
	JobFolder     string
}

// Work is a driver or a schedule.
type Work struct {
	Driver   string          // its ID; empty for a schedule
	Schedule fsm.ScheduleKey // zero for a driver
}

// String returns a name such as "schedule ana/nightly".
func (w Work) String() string {
	if w.Driver != "" {
		return "driver " + w.Driver
	}
	return "schedule " + w.Schedule.String()
}

// Need is a file, with the work that needs it.
type Need struct {
	Key
	Work []Work
	Job  *fsm.DetachedJob // nil for an upload
	// Completed is the driver of a completed job, whose owner may have removed its files; otherwise nil.
	Completed *fsm.Driver
	// Displaced is set if the state no longer has that driver. A complete copy then includes the job's record.
	Displaced bool
}

// Needs returns the files of schedules, live drivers, and detached jobs that have not expired. The state has
// only the last completed drivers, so recorded are those of the jobs that are known from their records.
func Needs(s *fsm.State, recorded []*fsm.Driver, now time.Time) []Need {
	var needs []Need
	index := map[Key]int{}
	addUploads := func(work Work, uploads *fsm.Uploads) {
		if uploads == nil {
			return
		}
		for _, digest := range slices.Compact(slices.Sorted(slices.Values(uploads.SHA256))) {
			key := Key{Owner: uploads.Owner, SHA256: digest}
			if _, known := index[key]; !known {
				index[key] = len(needs)
				needs = append(needs, Need{Key: key})
			}
			need := &needs[index[key]]
			need.Work = append(need.Work, work)
		}
	}
	addJob := func(d *fsm.Driver, displaced bool) {
		if d.Workload() != fsm.WorkloadDetachedJob || JobExpired(d, now) {
			return
		}
		need := Need{Key: Key{JobFolder: d.Job.Folder}, Work: []Work{{Driver: d.ID}}, Job: d.Job, Displaced: displaced}
		if _, known := index[need.Key]; known && displaced {
			return
		}
		if d.Ended != 0 {
			need.Completed = d
		}
		index[need.Key] = len(needs)
		needs = append(needs, need)
	}
	for sc := range s.Schedules() {
		addUploads(Work{Schedule: sc.Key}, sc.Uploads)
	}
	for d := range s.Drivers() {
		addUploads(Work{Driver: d.ID}, d.Uploads)
		addJob(d, false)
	}
	for d := range s.CompletedDrivers() {
		addJob(d, false)
	}
	for _, d := range recorded {
		addJob(d, true)
	}
	return needs
}

// Equal reports whether two needs are of the same work, and have the same content.
func (n Need) Equal(other Need) bool {
	return n.SameContent(other) && slices.Equal(n.Work, other.Work) && n.Completed == other.Completed
}

// SameContent reports whether a complete copy for one need is also complete for the other.
func (n Need) SameContent(other Need) bool {
	return n.Key == other.Key && n.Job == other.Job && n.Displaced == other.Displaced
}

// JobExpired reports whether the retention of a detached job has ended.
func JobExpired(d *fsm.Driver, now time.Time) bool {
	return d.Ended != 0 && now.Sub(time.UnixMilli(d.Ended)) > JobRetention
}

// WorkOf returns the names of the work that needs any of the files, each once.
func WorkOf(needs []Need) []string {
	names := []string{}
	seen := map[Work]bool{}
	for _, need := range needs {
		for _, work := range need.Work {
			if !seen[work] {
				seen[work] = true
				names = append(names, work.String())
			}
		}
	}
	return names
}
