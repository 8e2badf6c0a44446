package hoststorage

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/validtext"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/diskguard"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"github.com/firesteel/firesteel/worker/storage/storagedir"
	"golang.org/x/sys/unix"
)

// maxReportedEntries is the number of users' and groups' directories in a report.
const maxReportedEntries = 100

// Examine returns a report for clusterctl doctor that has only the fields about storage.
func (s *Storage) Examine(ctx context.Context, r *clusterpb.ExamineMachine) *clusterpb.MachineReport {
	dir, shared := s.Dir(), s.deps.Spark.StorageDir != ""
	out := &clusterpb.MachineReport{}
	if shared || s.deps.HasSpark() {
		out.Storage = &clusterpb.StorageReport{Dir: validtext.Of(dir), Shared: shared, Address: s.deps.Spark.Host}
	}
	if shared {
		var err error
		if out.Storage.Id, err = s.identify(ctx, dir); err != nil {
			out.Storage.Problem = validtext.Of(err.Error())
			return out
		}
	} else if _, err := os.Stat(dir); err != nil { // nothing was saved yet
		return out
	}
	var all sync.WaitGroup
	all.Go(func() { out.StorageWrites = s.tryWrites(ctx, dir, r) })
	if !shared || r.GetMeasureStorage() ||
		s.storageIsOn(append([]string{s.deps.Spark.WorkDir}, s.deps.Spark.LocalDirs...)...) {
		out.StorageUsage = s.measure(ctx, dir)
	}
	all.Wait()
	return out
}

// ForeignDirs checks the directories of some users. It returns nil without users.
func (s *Storage) ForeignDirs(ctx context.Context, users []*clusterpb.StorageUser) *clusterpb.ForeignDirs {
	if len(users) == 0 {
		return nil
	}
	dir := s.Dir()
	out := &clusterpb.ForeignDirs{Shared: s.deps.Spark.StorageDir != ""}
	var err error
	out.Dirs, err = mountcall.Get(ctx, dir, examineTimeout, func() ([]*clusterpb.ForeignDir, error) {
		if out.Shared {
			if err := storage.Check(dir); err != nil {
				return nil, err
			}
		}
		return storagedir.ForeignDirs(s.deps.Accounts, dir, users), nil
	})
	if err != nil {
		out.Problem = validtext.Of(err.Error())
	}
	return out
}

// identify prepares a shared directory and returns its ID, or "" if that is unknown.
func (s *Storage) identify(ctx context.Context, dir string) (string, error) {
	return mountcall.Get(ctx, dir, examineTimeout, func() (string, error) {
		if err := s.mounts().check(dir, ""); err != nil {
			return "", err
		}
		if err := storage.Prepare(dir); err != nil {
			return "", s.deps.Accounts.ExplainUnprepared(err)
		}
		id, err := storage.ID(dir)
		if err != nil { // the worker need not be able to write there
			s.deps.Log.Warn("storage directory not identified", "error", err)
		}
		var st unix.Stat_t
		if unix.Stat(dir, &st) == nil {
			s.device.Store(st.Dev)
		}
		return id, nil
	})
}

// storageIsOn reports whether the storage directory is on the file system of one of the directories. It does
// not access shared storage.
func (s *Storage) storageIsOn(dirs ...string) bool {
	device := func(dir string) uint64 {
		var st unix.Stat_t
		_ = unix.Stat(dir, &st) // no device is 0
		return st.Dev
	}
	own := s.device.Load()
	if s.deps.Spark.StorageDir == "" {
		own = device(s.Dir())
	}
	return own != 0 && slices.ContainsFunc(dirs, func(dir string) bool { return device(dir) == own })
}

func (s *Storage) tryWrites(ctx context.Context, dir string, r *clusterpb.ExamineMachine) *clusterpb.StorageWrites {
	users := r.GetStorageUsers()
	if len(users) == 0 {
		return nil
	}
	local, deadline := s.deps.Spark.StorageDir == "", time.Now().Add(storageBudget)
	writes, err := mountcall.Get(ctx, dir, storageTimeout, func() (*clusterpb.StorageWrites, error) {
		if local && r.GetSeveralHosts() {
			return nil, storagedir.CheckLocalGroups(dir)
		}
		if err := storage.Prepare(dir); err != nil {
			return nil, err
		}
		return storagedir.TryWrites(s.deps.Accounts, dir, users, deadline), nil
	})
	if err != nil {
		return &clusterpb.StorageWrites{Problems: []string{validtext.Of(err.Error())}}
	}
	return writes
}

func (s *Storage) measure(ctx context.Context, dir string) *clusterpb.StorageUsage {
	deadline := time.Now().Add(storageBudget)
	usage, err := mountcall.Get(ctx, dir, storageTimeout,
		func() (*clusterpb.StorageUsage, error) { return storagedir.Measure(dir, deadline) })
	if err != nil {
		return &clusterpb.StorageUsage{Dir: validtext.Of(dir), Problem: validtext.Of(err.Error())}
	}
	if len(usage.Entries) > maxReportedEntries {
		usage.Entries, usage.Truncated = usage.Entries[:maxReportedEntries], true
	}
	return usage
}

// LargestConsumer describes what uses the most of the disk with a directory, including saved files.
func (s *Storage) LargestConsumer(disks *diskguard.Guard, dir string, usage *clusterpb.StorageUsage) string {
	var saved []diskguard.Usage
	if len(usage.GetEntries()) > 0 && s.storageIsOn(dir) {
		for _, e := range usage.GetEntries() {
			saved = append(saved, diskguard.Usage{Name: filepath.Join(usage.GetDir(), e.GetPath()),
				Bytes: e.GetBytes(), Files: e.GetFiles()})
		}
	}
	return disks.Largest(dir, saved...)
}
