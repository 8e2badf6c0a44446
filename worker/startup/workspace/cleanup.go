package workspace

import (
	"context"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/disk/cleanup"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process/reaper"
)

// RunCleanup cleans the work directory until ctx ends.
func (s *Workspace) RunCleanup(ctx context.Context) {
	if s.Records != nil {
		s.newCleaner().Run(ctx)
	}
}

// Relieve deletes directories before their time, until enough reports that a number of bytes has been freed.
func (s *Workspace) Relieve(ctx context.Context, bytes int64, enough func() bool) {
	if s.Records == nil {
		return
	}
	if err := s.newCleaner().Relieve(ctx, bytes, enough); err != nil {
		s.deps.Log.Warn("work directory not cleaned", "dir", s.deps.Spark.WorkDir, "error", err)
	}
}

// removeLeftovers kills the processes of killed workers of this work directory, and removes their
// scratch directories in the background.
func (s *Workspace) removeLeftovers() {
	leftovers, err := s.Records.Leftovers()
	if err != nil {
		s.deps.Log.Warn("search for killed workers failed", "dir", s.deps.Spark.WorkDir, "error", err)
	}
	for _, l := range leftovers {
		log := s.deps.Log.With("worker", l.WorkerID, "pid", l.PID)
		if l.SameMachine {
			n, err := reaper.Sweep(l.ProcessRecords, l.Incarnation)
			if err != nil {
				log.Warn("processes of a killed worker may still be running", "error", err)
			}
			log.Info("cleaning up after a killed worker", "processes", n)
			s.deps.Metrics.KilledOrphans(n)
		}
		s.deps.Go(func(ctx context.Context) {
			defer l.Release()
			if s.deps.Spark.Cleanup.Enabled && !launch.RemoveScratch(ctx, l.Scratch, s.deps.Log.Warn) {
				return // tried again later
			}
			if err := l.Forget(); err != nil {
				log.Warn("records of a killed worker not removed", "error", err)
			}
		})
	}
}

func (s *Workspace) newCleaner() *cleanup.Cleaner {
	return &cleanup.Cleaner{
		Records: s.Records, Settings: s.deps.Spark.Cleanup, InUse: s.deps.InUse, Space: diskspace.Of,
		RemoveLeftovers: s.removeLeftovers, Deleted: s.deps.Metrics.Deleted, Dir: s.deps.Spark.WorkDir, Log: s.deps.Log,
		LargestActive: func() int64 { return s.deps.LargestActive(s.deps.Spark.WorkDir) },
	}
}

// EarlierRuns returns the IDs of the drivers' directories that no live worker uses, and of those that an
// earlier agent has left claimed: its drivers are not adopted if their end was acknowledged.
func (s *Workspace) EarlierRuns() (ids []string) {
	if s.Records == nil {
		return nil
	}
	unused, err := s.Records.Unused()
	if err != nil {
		s.deps.Log.Warn("event logs of earlier drivers not uploaded", "error", err)
	}
	for _, e := range unused {
		if e.Kind == workdir.Driver {
			ids = append(ids, e.Name)
		}
	}
	return append(ids, s.Records.Claimed(workdir.Driver)...)
}

// SavedTables returns the tables that applications have saved in the work directory.
func (s *Workspace) SavedTables() []string {
	if s.Records == nil { // nothing is cleaned up
		return nil
	}
	tables, err := cleanup.Tables(s.Records)
	if err != nil {
		s.deps.Log.Warn("saved tables not listed", "error", err)
	}
	return tables
}

// RunningDirs returns a predicate that reports whether a directory in the work directory belongs to a
// running application or driver of any worker. Without records, all existing directories do.
func (s *Workspace) RunningDirs() func(name string) bool {
	ended := map[string]bool{}
	if s.Records != nil {
		unused, _ := s.Records.Unused() // the cleanup logs the error
		for _, e := range unused {
			ended[e.Name] = true
		}
	}
	return func(name string) bool {
		_, err := os.Lstat(filepath.Join(s.deps.Spark.WorkDir, name))
		return err == nil && !ended[name]
	}
}
