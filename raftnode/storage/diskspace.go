package storage

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/lib/units"
)

const (
	// defaultReserve is the space that is kept for Raft's own writes on a disk that is large
	// enough.
	defaultReserve = 64 << 20
	// reserveShare limits the reserve to one part in so many of a small disk.
	reserveShare = 16
	reserveFile  = "space.reserve"
	// minInodes is enough for a snapshot, and for the files that a start replaces.
	minInodes = 16

	// probeTimeout bounds a look at the free space that a caller waits for. It usually takes
	// microseconds.
	probeTimeout = 500 * time.Millisecond
	// spaceRetry is the pause of a write that found no space.
	spaceRetry = 250 * time.Millisecond
)

// DiskSpace watches the free space of the data directory's disk.
//
// It keeps a file of reserve bytes there. While less than reserve is free besides, the disk counts
// as full: the node takes no command, hands leadership over, and does not ask for it; but Raft's
// own writes (terms, votes, what a leader replicates) go on. When even they fail, the file is
// removed. When that space is used too, writes wait, so that raft never sees a failure: it would
// answer one by stepping down, or by ending the process. All of it ends by itself as soon as there
// is space again.
//
// The methods of a nil DiskSpace report that there is space.
type DiskSpace struct {
	dir     string
	reserve int64
	log     *slog.Logger
	wake    chan struct{} // capacity 1: check now
	statfs  FreeSpaceFunc
	inodes  func(path string) (free, total uint64)

	mu        sync.Mutex
	full      bool
	reason    string // why it is full
	reserved  bool   // the reserve file is there
	waiting   int    // writes that wait for space
	exhausted bool   // a write has failed since the last check
}

// FreeSpaceFunc returns what this user may still write to the disk of path, and the size of the
// disk, in bytes.
type FreeSpaceFunc func(path string) (free, total int64, err error)

// WatchSpace checks the disk of dir and makes the reserve file. A reserve of 0 means the default;
// with a negative one it returns nil, and nothing is watched. A nil statfs asks the file system.
func WatchSpace(dir string, reserve int64, log *slog.Logger, statfs FreeSpaceFunc) *DiskSpace {
	if reserve < 0 {
		return nil
	}
	if statfs == nil {
		statfs = freeSpace
	}
	s := &DiskSpace{dir: dir, reserve: reserve, log: log, wake: make(chan struct{}, 1), statfs: statfs,
		inodes: countInodes}
	if s.reserve == 0 {
		s.reserve = defaultReserve
		if _, total, err := s.statfs(dir); err == nil {
			s.reserve = min(s.reserve, total/reserveShare)
		}
	}
	if st, err := os.Stat(filepath.Join(dir, reserveFile)); err == nil {
		s.reserved = allocatedBytes(st) >= s.reserve
	}
	s.Check()
	return s
}

func freeSpace(path string) (free, total int64, err error) {
	space, err := diskspace.Of(path)
	return space.Free, space.Size, err
}

// Check looks at the disk and updates what Refusal returns. It may hang as long as the disk does.
func (s *DiskSpace) Check() {
	free, _, err := s.statfs(s.dir) // without the lock: it may hang
	freeInodes, inodes := s.inodes(s.dir)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.log.Warn("free disk space unknown", "dir", s.dir, "error", err)
		return
	}
	need := s.reserve
	if s.full {
		need += s.reserve / 4 // a little more, so that full does not change back and forth
	}
	switch {
	case free < need:
		s.set(fmt.Sprintf("%s free, at least %s are needed", units.Bytes(free), units.Bytes(need)))
	case inodes > 0 && freeInodes < minInodes:
		s.set(fmt.Sprintf("%d inodes free, at least %d are needed", freeInodes, minInodes))
	case s.exhausted:
		s.exhausted = false // a write failed a moment ago: full until the next check
		s.set("a write failed because the disk is full")
	case s.waiting > 0: // the writes that wait will show whether there is space
	case !s.reserved && free < need+s.reserve:
		s.set(fmt.Sprintf("%s free, %s are needed to recreate the reserve",
			units.Bytes(free), units.Bytes(need+s.reserve)))
	case !s.makeReserve():
		s.set("the reserve cannot be created")
	default:
		s.set("")
	}
}

// set makes the disk count as full for a reason, or as not full if that is empty. The caller holds
// mu.
func (s *DiskSpace) set(reason string) {
	switch was := s.full; {
	case reason != "" && !was:
		s.log.Error("disk full, commands refused", "dir", s.dir, "reason", reason)
	case reason == "" && was:
		s.log.Info("disk has space again, commands taken", "dir", s.dir)
	}
	s.full, s.reason = reason != "", reason
}

// makeReserve makes the reserve file unless it is there. The caller holds mu.
func (s *DiskSpace) makeReserve() bool {
	if s.reserved || s.reserve == 0 {
		return true
	}
	path := filepath.Join(s.dir, reserveFile)
	if err := allocate(path, s.reserve); err != nil {
		_ = os.Remove(path)
		s.log.Warn("disk reserve not made", "file", path, "bytes", s.reserve, "error", err)
		return !isNoSpace(err) // a file system that cannot reserve is used without
	}
	s.reserved = true
	return true
}

func allocate(path string, size int64) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	err = fallocate(f, size)
	if errors.Is(err, syscall.EOPNOTSUPP) || errors.Is(err, syscall.ENOSYS) {
		err = fillFile(f, size)
	}
	if err == nil {
		err = f.Truncate(size) // one from before may have been larger
	}
	return errors.Join(err, f.Close())
}

// fillFile is for file systems that cannot allocate without writing.
func fillFile(f *os.File, size int64) error {
	zeros := make([]byte, 1<<20)
	for at := int64(0); at < size; at += int64(len(zeros)) {
		if _, err := f.WriteAt(zeros[:min(int64(len(zeros)), size-at)], at); err != nil {
			return err
		}
	}
	return nil
}

// releaseReserve is called after a write that found no space. It removes the reserve file, and
// reports whether the write is worth another attempt at once.
func (s *DiskSpace) releaseReserve(err error) (retry bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.exhausted = true
	s.set(err.Error())
	path := filepath.Join(s.dir, reserveFile)
	if _, missing := os.Stat(path); missing != nil {
		s.reserved = false
		return false
	}
	s.reserved = false
	if err := os.Remove(path); err != nil {
		return false
	}
	s.log.Warn("disk full, reserve released for Raft's own writes", "file", path, "bytes", s.reserve)
	return true
}

// addWaiting counts the writes that wait for space.
func (s *DiskSpace) addWaiting(change int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting += change
	if s.waiting == 0 {
		mailbox.Signal(s.wake)
	}
}

// Wake returns a channel that delivers a value when Check should be called at once.
func (s *DiskSpace) Wake() <-chan struct{} { return s.wake }

// Refusal returns an ErrNoSpace with the reason while no command may be taken, else nil.
func (s *DiskSpace) Refusal() error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.full {
		return nil
	}
	return fmt.Errorf("%w: %s on this master: %s; free up disk space", ErrNoSpace, s.dir, s.reason)
}

// WriteWaits reports whether a write waits for space.
func (s *DiskSpace) WriteWaits() bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.waiting > 0
}

// Probe checks the disk now and returns Refusal, or ErrStalled if the disk does not answer within
// half a second: such a node should not lead either.
func (s *DiskSpace) Probe() error {
	if s == nil {
		return nil
	}
	checked := make(chan struct{})
	go func() { s.Check(); close(checked) }()
	select {
	case <-checked:
		return s.Refusal()
	case <-time.After(probeTimeout):
		return fmt.Errorf("%w: %s: its free space could not be read within %s", ErrStalled, s.dir, probeTimeout)
	}
}

// isNoSpace reports whether a write failed for want of space. bbolt wraps some of its errors by
// text alone.
func isNoSpace(err error) bool {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, io.ErrShortWrite) {
		return true
	}
	text := err.Error()
	return strings.Contains(text, syscall.ENOSPC.Error()) || strings.Contains(text, syscall.EDQUOT.Error())
}
