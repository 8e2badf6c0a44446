package fsm

import "slices"

// DetachedJob marks a driver as belonging to a detached job of "clusterctl run". The job's files are on the
// masters' disks (package master/filestore); the state says which of them count. States share a Job, so
// it is never changed in place.
//
// Such a driver holds no core. The scheduler admits it only if its first task can run, see Driver.Requirements.
type DetachedJob struct {
	Folder        string `cbor:"1,keyasint"` // name of the folder with its files
	RequestChunks uint32 `cbor:"2,keyasint"`
	TaskMemoryMB  int    `cbor:"3,keyasint,omitempty"`
	// After is the id of the application or driver that has to finish first; empty for none.
	After   string        `cbor:"4,keyasint,omitempty"`
	Journal []JournalPart `cbor:"5,keyasint,omitempty"`
}

// Live reports whether an id is that of an application or a driver that has not ended.
func (s *State) Live(id string) bool {
	_, app := s.App(id)
	_, driver := s.Driver(id)
	return app || driver || s.aside[id]
}

// WaitsForPredecessor reports whether a driver is not to be placed yet because of Job.After.
func (s *State) WaitsForPredecessor(d *Driver) bool {
	return d.Workload() == WorkloadDetachedJob && d.Job.After != "" && s.Live(d.Job.After)
}

// JournalPart is what one process of a job's driver has written: the numbers of chunks of two files.
type JournalPart struct {
	Writer  uint64 `cbor:"1,keyasint"`
	Entries uint32 `cbor:"2,keyasint,omitempty"`
	Results uint32 `cbor:"3,keyasint,omitempty"`
}

// maxJournalParts bounds how often a job's driver may start and make progress.
const maxJournalParts = 10_000

// CommitJournal makes chunks that are stored a part of a job's journal. A part without entries begins
// a new one. Only the last part grows, so a process that was replaced cannot change what its successor
// has read.
type CommitJournal struct {
	RunID string      `cbor:"1,keyasint"`
	Part  JournalPart `cbor:"2,keyasint"`
}

// acceptsLateJournals: a run that was given up can extend its part of the journal until the next run is placed.
const acceptsLateJournals behaviour = "journals of lost runs are accepted"

func (c *CommitJournal) apply(t *txn) (any, *Refusal) {
	d, ok := t.driver(c.RunID)
	late := ok && d.State == DriverRelaunching && c.Part.Entries > 0 && t.does(acceptsLateJournals)
	if !ok || d.Workload() != WorkloadDetachedJob || d.RunID != c.RunID || d.State != DriverRunning && !late {
		return nil, refuse(CodeUnknownDriver, "%s is not the present run of a job", c.RunID)
	}
	parts := slices.Clone(d.Job.Journal)
	at := slices.IndexFunc(parts, func(p JournalPart) bool { return p.Writer == c.Part.Writer })
	switch {
	case at >= 0 && at == len(parts)-1:
		if c.Part.Entries > parts[at].Entries { // otherwise it is a repetition
			parts[at] = c.Part
		}
	case at >= 0 || c.Part.Entries > 0:
		return nil, refuse(CodeInvalid, "another process writes the journal of job %s now", d.ID)
	case len(parts) >= maxJournalParts:
		return nil, refuse(CodeInvalid, "the driver of job %s has started %d times", d.ID, len(parts))
	default:
		parts = append(slices.DeleteFunc(parts, func(p JournalPart) bool { return p.Entries == 0 }), c.Part)
	}
	job := *d.Job
	job.Journal = parts
	d = copyDriver(d)
	d.Job = &job
	t.drivers.Insert([]byte(d.ID), d)
	if late {
		t.enqueue(d)
	} else {
		t.driversOn.Insert(driverOnKey(d), d)
	}
	return nil, nil
}
