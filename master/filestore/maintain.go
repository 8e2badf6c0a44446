package filestore

import (
	"context"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	maintainEvery = 5 * time.Second
	// recordEvery lets events gather, so that a busy master does not wake for each.
	recordEvery = 100 * time.Millisecond
	// uploadRetention is how long a request is kept that was not submitted.
	uploadRetention = 24 * time.Hour
)

// Run records the jobs that end, fetches chunks that this master lacks, and removes old jobs and
// files, until the context ends.
func (s *Server) Run(ctx context.Context) {
	var recording sync.WaitGroup
	defer recording.Wait()
	recording.Go(func() { s.recordEnds(ctx) })
	recording.Go(func() { s.runFiles(ctx) })
	for delay.For(ctx, maintainEvery) {
		if s.mayExpire(ctx) {
			s.maintain(ctx, time.Now())
		}
	}
}

// mayExpire reports whether this master's clock can be trusted to delete files by their age.
func (s *Server) mayExpire(ctx context.Context) bool {
	return s.deps.ConfirmClock == nil || s.deps.ConfirmClock(ctx)
}

// recordEnds records each job as it ends, since the state may drop it at any time.
func (s *Server) recordEnds(ctx context.Context) {
	_, events := s.deps.Subscribe()
	defer events.Close()
	for delay.For(ctx, recordEvery) {
		_, all, _ := events.Next(ctx) // none when ctx has ended
		for _, e := range all {
			if d := e.Driver; d != nil && d.Workload() == fsm.WorkloadDetachedJob && d.Ended != 0 &&
				!storedfiles.JobExpired(d, time.Now()) {
				_ = s.remember(record{Driver: d}) // maintain tries again, and logs
			}
		}
	}
}

func (s *Server) maintain(ctx context.Context, now time.Time) {
	state := s.deps.State()
	wanted := map[string]*fsm.Driver{} // by folder
	for d := range state.CompletedDrivers() {
		if d.Workload() == fsm.WorkloadDetachedJob && !storedfiles.JobExpired(d, now) {
			if err := s.remember(record{Driver: d}); err != nil {
				s.deps.Log.Warn("end of job not recorded", "driver", d.ID, "error", err)
			}
			wanted[d.Job.Folder] = d
		}
	}
	for d := range state.Drivers() {
		if d.Workload() == fsm.WorkloadDetachedJob {
			wanted[d.Job.Folder] = d
			s.repair(ctx, d.Job)
		}
	}
	for _, r := range s.unexpired(now) {
		wanted[r.Driver.Job.Folder] = r.Driver
		if r.Removed {
			delete(s.sizes, r.Driver.Job.Folder)
		} else {
			s.repair(ctx, r.Driver.Job)
		}
	}
	maps.DeleteFunc(s.complete, func(f file, _ uint32) bool { return wanted[f.folder] == nil })
	maps.DeleteFunc(s.sizes, func(folder string, _ int64) bool { return wanted[folder] == nil })
	s.quota.update(state, wanted, s.sizes, now)
	s.removeOthers(ctx, wanted, now)
}

// removeOthers removes old folders that are not wanted. A master that has just started has an old state,
// so the newest one decides.
func (s *Server) removeOthers(ctx context.Context, wanted map[string]*fsm.Driver, now time.Time) {
	isRecent := func(folder string) bool {
		info, err := os.Stat(s.store.path(folder, ""))
		return err != nil || now.Sub(info.ModTime()) < uploadRetention
	}
	old := slices.DeleteFunc(s.store.folders(), func(folder string) bool {
		return wanted[folder] != nil || isRecent(folder)
	})
	if len(old) == 0 || s.barrier(ctx) != nil {
		return
	}
	newest := s.deps.State()
	for _, d := range slices.AppendSeq(slices.Collect(newest.Drivers()), newest.CompletedDrivers()) {
		if d.Workload() == fsm.WorkloadDetachedJob && !storedfiles.JobExpired(d, now) {
			old = slices.DeleteFunc(old, func(folder string) bool { return folder == d.Job.Folder })
		}
	}
	for _, folder := range old {
		if isRecent(folder) { // a restore has stored it again during the barrier
			continue
		}
		if err := s.store.remove(folder); err != nil {
			s.deps.Log.Warn("old job not removed", "error", err)
		}
	}
}

// unexpired returns the records that are still to be kept, and forgets the others.
func (s *Server) unexpired(now time.Time) []record {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.ended, func(_ string, r record) bool { return storedfiles.JobExpired(r.Driver, now) })
	return slices.Collect(maps.Values(s.ended))
}

// file names a file of a job.
type file struct {
	folder string
	kind   clusterpb.JobFile
	writer uint64
}

// chunkCounts returns the number of chunks in each file of a job.
func chunkCounts(job *fsm.DetachedJob) map[file]uint32 {
	chunks := map[file]uint32{{folder: job.Folder, kind: clusterpb.JobFile_JOB_FILE_REQUEST}: job.RequestChunks}
	for _, p := range job.Journal {
		chunks[file{job.Folder, clusterpb.JobFile_JOB_FILE_ENTRIES, p.Writer}] = p.Entries
		chunks[file{job.Folder, clusterpb.JobFile_JOB_FILE_RESULTS, p.Writer}] = p.Results
	}
	return chunks
}

// repair fetches the chunks of a job that this master lacks, and adds new chunks to its size.
func (s *Server) repair(ctx context.Context, job *fsm.DetachedJob) {
	for f, count := range chunkCounts(job) {
		for ; s.complete[f] < count; s.complete[f]++ {
			n := &clusterpb.ChunkName{File: f.kind, Writer: f.writer, Number: s.complete[f]}
			if !s.store.has(f.folder, n) {
				_, _ = s.fetch(ctx, f.folder, n) // a failure shows below
			}
			info, err := os.Stat(s.store.path(f.folder, storedfiles.ChunkFile(n)))
			if err != nil {
				return // until the next time
			}
			s.sizes[f.folder] += info.Size()
		}
	}
}
