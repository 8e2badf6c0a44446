package filestore

import (
	"cmp"
	"context"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
)

const (
	// maintainFilesEvery is the interval at which records are compared with the other masters.
	maintainFilesEvery = 30 * time.Second
	// sweepPause is the least time between two sweeps, so that a full store is not sorted for each new file.
	sweepPause = time.Second
	// minCharge is the least that a file counts towards a limit, in bytes. It bounds the number of files.
	minCharge = 256 << 10
	// uploadGrace protects an upload from eviction after its last use, so that it can be submitted.
	uploadGrace = 10 * time.Minute
	// replacedGrace is how long readers have to finish a file that was replaced.
	replacedGrace = time.Minute
	// abandonedAfter is how long chunks without a record are kept after the last one has arrived.
	abandonedAfter = 3 * maxStall
)

func (r fileRecord) charge() int64 { return max(r.Size, minCharge) }

func (r fileRecord) age(now time.Time) time.Duration { return now.Sub(time.UnixMilli(r.UsedMS)) }

// retentionPolicy decides which files are kept. It is the same on all masters, so they need not agree on removals.
type retentionPolicy struct {
	limits config.Files
	pinned func() map[fileKey]bool // returns the uploads of live drivers and of schedules
	now    time.Time
}

func (s *Server) policy(now time.Time) retentionPolicy {
	state := s.deps.State()
	pinned := sync.OnceValue(func() map[fileKey]bool { return pinnedUploads(state) })
	return retentionPolicy{limits: s.deps.Limits, pinned: pinned, now: now}
}

func pinnedUploads(state *fsm.State) map[fileKey]bool {
	pinned := map[fileKey]bool{}
	for _, uploads := range state.PinnedUploads() {
		for _, digest := range uploads.SHA256 {
			pinned[fileKey{upload, uploads.Owner, digest}] = true
		}
	}
	return pinned
}

// inUse reports whether a file is an upload that must not be evicted.
func (p retentionPolicy) inUse(r fileRecord) bool {
	return kindOf(r.Folder) == upload && (r.age(p.now) < uploadGrace || p.pinned()[r.key()])
}

// current returns the records that no other has replaced. Both lists have the newest first.
func current(records []fileRecord) []fileRecord {
	seen := map[fileKey]bool{}
	return slices.DeleteFunc(slices.Clone(records), func(r fileRecord) bool {
		replaced := seen[r.key()]
		seen[r.key()] = true
		return replaced
	})
}

// kept returns the files that stay, by key: uploads in use, then the newest uploads within the limits, and
// keptEventLogs.
func (p retentionPolicy) kept(records []fileRecord) map[fileKey]fileRecord {
	kept, records := map[fileKey]fileRecord{}, current(records)
	total, byOwner := int64(0), map[string]int64{}
	for _, r := range records {
		if p.inUse(r) {
			kept[r.key()] = r
			total += r.charge()
			byOwner[r.Owner] += r.charge()
		}
	}
	for _, r := range records {
		switch {
		case p.inUse(r) || kindOf(r.Folder) == eventLog:
		case r.age(p.now) < p.limits.UploadRetention && total+r.charge() <= p.limits.UploadBytes &&
			byOwner[r.Owner]+r.charge() <= p.limits.UploadQuota:
			kept[r.key()] = r
			total += r.charge()
			byOwner[r.Owner] += r.charge()
		}
	}
	for _, r := range p.keptEventLogs(records) {
		kept[r.key()] = r
	}
	return kept
}

// keptEventLogs returns the event logs that stay, of records with the newest first. While they exceed the limit,
// the owner who uses the most space loses their oldest. Logs without an owner count as one owner's.
func (p retentionPolicy) keptEventLogs(records []fileRecord) []fileRecord {
	logs := slices.DeleteFunc(slices.Clone(records), func(r fileRecord) bool { return kindOf(r.Folder) != eventLog })
	byOwner, withNewer := map[string]int64{}, map[string]int64{} // its owner's use when a log is their oldest
	for _, r := range logs {
		owner := r.Labels[eventlog.OwnerLabel]
		byOwner[owner] += r.charge()
		withNewer[r.Folder] = byOwner[owner]
	}
	slices.SortFunc(logs, func(a, b fileRecord) int {
		return cmp.Or(cmp.Compare(withNewer[a.Folder], withNewer[b.Folder]), newestFirst(a, b))
	})
	var total int64
	for i, r := range logs {
		if total += r.charge(); total > p.limits.EventLogBytes {
			return logs[:i]
		}
	}
	return logs
}

// sweepSoon has the limits applied, after a file was added.
func (s *Server) sweepSoon() { mailbox.Signal(s.added) }

// runFiles maintains uploads and event logs until the context ends.
func (s *Server) runFiles(ctx context.Context) {
	due := time.NewTimer(maintainEvery) // early, since this master may have missed files while it was down
	defer due.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.added:
			if s.files.exceeds(s.deps.Limits) && s.mayExpire(ctx) {
				s.sweepFiles(ctx, time.Now())
				delay.For(ctx, sweepPause)
			}
		case <-s.lacking:
			s.fetchReported(ctx)
		case <-due.C:
			_ = s.FetchAll(ctx, s.deps.State()) // before the files that no work needs
			if s.mayExpire(ctx) {
				s.maintainFiles(ctx, time.Now())
			}
			due.Reset(maintainFilesEvery)
		}
	}
}

// maintainFiles makes this master's disk have the files that are kept, and no others.
func (s *Server) maintainFiles(ctx context.Context, now time.Time) {
	s.syncRecords(ctx, allMasters)
	var failures []error
	for _, r := range s.sweepFiles(ctx, now) {
		if err := s.repairFile(ctx, r); err != nil && ctx.Err() == nil {
			failures = append(failures, err)
		}
	}
	if len(failures) > s.unrepaired {
		s.deps.Log.Warn("stored files not repaired", "files", len(failures), "error", failures[0])
	}
	s.unrepaired = len(failures)
	for _, folder := range s.files.foldersWithoutRecord() {
		if info, err := os.Stat(s.store.path(folder, "")); err == nil && now.Sub(info.ModTime()) > abandonedAfter {
			s.removeFile(fileRecord{Folder: folder}) // unless it has a record
		}
	}
}

// sweepFiles removes the files that are not kept, and returns the others.
func (s *Server) sweepFiles(ctx context.Context, now time.Time) map[fileKey]fileRecord {
	records, _ := s.files.list()
	if len(records) == 0 {
		return nil
	}
	kept := s.policy(now).kept(records)
	if len(kept) == len(records) || s.barrier(ctx) != nil {
		return kept
	}
	kept = s.policy(now).kept(records) // only the newest state has all drivers
	for _, r := range records {
		newest, ok := kept[r.key()]
		if !ok || newest.Folder != r.Folder && newest.age(now) > replacedGrace && s.files.complete(newest) {
			s.removeFile(r)
		}
	}
	return kept
}

func (s *Server) removeFile(r fileRecord) {
	if err := s.files.remove(r); err != nil {
		s.deps.Log.Warn("stored file not removed", "folder", r.Folder, "error", err)
	}
}
