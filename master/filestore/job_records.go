package filestore

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// ListJobRecords implements clusterpb.JobsServer.
func (s *Server) ListJobRecords(
	r *clusterpb.ListFileRecordsRequest, stream grpc.ServerStreamingServer[clusterpb.JobRecords],
) error {
	s.mu.Lock()
	changed := changedSince(&s.endedLog, r.GetVersion(), s.ended)
	message := &clusterpb.JobRecords{Version: s.endedLog.version()}
	s.mu.Unlock()
	size := 0
	for _, job := range changed {
		data, err := json.Marshal(job)
		if err != nil {
			return err
		}
		if size+len(data) > maxChunk {
			if err := stream.Send(message); err != nil {
				return err
			}
			message = &clusterpb.JobRecords{Version: message.GetVersion()}
			size = 0
		}
		message.Records = append(message.Records, data)
		size += len(data)
	}
	return stream.Send(message)
}

// syncJobsOf copies the records of completed jobs from another master.
func (s *Server) syncJobsOf(ctx context.Context, master string) error {
	messages, err := listOf(ctx, s, master, clusterpb.JobsClient.ListJobRecords, s.mergedJobs.get(master))
	if err != nil || len(messages) == 0 {
		return err
	}
	for _, message := range messages {
		for _, data := range message.GetRecords() {
			r, ok := storedfiles.ParseJobRecord(data)
			if !ok {
				continue
			}
			if err := s.adopt(r); err != nil {
				return err
			}
		}
	}
	s.mergedJobs.set(master, messages[0].GetVersion())
	return nil
}

// adopt stores a record from another master or from a backup. Only a removal replaces this master's own record.
func (s *Server) adopt(r record) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	own, known := s.ended[r.Driver.Job.Folder]
	isNewRemoval := r.Removed && !own.Removed
	isNews := !known || isNewRemoval
	if !isNews || storedfiles.JobExpired(r.Driver, time.Now()) {
		return nil
	}
	return s.keepRecord(r)
}

// remember stores the record of a completed job. A worker's late report can change the job's state.
func (s *Server) remember(r record) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, known := s.ended[r.Driver.Job.Folder]
	isCurrent := known && (old.Removed || old.Driver.State == r.Driver.State)
	if isCurrent && !r.Removed {
		return nil
	}
	return s.keepRecord(r)
}

// keepRecord writes a record. That of a removed job replaces its files. The caller holds mu.
func (s *Server) keepRecord(r record) error {
	folder := r.Driver.Job.Folder
	if r.Removed {
		if err := s.store.remove(folder); err != nil {
			return err
		}
	}
	if err := s.store.writeRecord(r); err != nil {
		return err
	}
	s.ended[folder] = r
	s.endedLog.add(folder)
	return nil
}

// recordOf returns the record in a job's folder.
func (s *Server) recordOf(folder string) (r record, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok = s.ended[folder]
	return r, ok
}

// recordsVersion returns a text that changes whenever a record is written.
func (s *Server) recordsVersion() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.endedLog.version()
}

// needs returns the files that the work of a state needs, and those of the older jobs that this master knows.
func (s *Server) needs(state *fsm.State) []storedfiles.Need {
	var recorded []*fsm.Driver
	s.mu.Lock()
	for _, r := range s.ended {
		if !r.Removed {
			recorded = append(recorded, r.Driver)
		}
	}
	s.mu.Unlock()
	slices.SortFunc(recorded, func(a, b *fsm.Driver) int { return cmp.Compare(a.Job.Folder, b.Job.Folder) })
	return storedfiles.Needs(state, recorded, time.Now())
}

// learnOf copies the record of a job from the other masters, unless this master knows the job. After an error, it
// cannot tell whether the job exists.
func (s *Server) learnOf(ctx context.Context, id string) error {
	if _, known := s.find(id); known {
		return nil
	}
	if err := s.barrier(ctx); err != nil { // a new master does not know the others before that
		return err
	}
	heard := s.syncWith(ctx, majority, s.syncJobsOf)
	if _, known := s.find(id); !known && !heard {
		return errNoMajority
	}
	return nil
}
