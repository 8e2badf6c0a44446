package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// LogFile is the name of the log in the data directory.
const LogFile = "raft.db"

// CloseTimeout bounds how long a node that closes waits for a disk that does not answer.
const CloseTimeout = 10 * time.Second

const (
	newLogFile        = LogFile + ".new"
	snapshotsKept     = 3
	lockTimeout       = 200 * time.Millisecond // enough for a node of this process that is just closing
	dataDirPermission = 0o700
)

// Config describes a data directory.
type Config struct {
	Dir     string // exists, and is locked by the caller: see Lock
	Reserve int64  // see WatchSpace
	Logger  *slog.Logger
	Raft    hclog.Logger // for raft's snapshot store
	// Used is set if the node has had a log, so that one that is missing was lost.
	Used bool
	// FreeSpace, where set, takes the place of the file system's answer.
	FreeSpace FreeSpaceFunc
}

// Store is what a member keeps between runs. A simulation may fill in the first three fields only.
type Store struct {
	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	Space     *DiskSpace // nil: not watched

	log     *checkedLog // nil in a simulation
	partial *partialSnapshots
}

// Lock makes the directory if it is missing, and keeps other processes out of it until the result
// is closed. ErrInUse means that another one has it.
func Lock(dir string) (io.Closer, error) {
	if err := atomicfile.MkdirAll(dir, dataDirPermission); err != nil {
		return nil, fmt.Errorf("%w: cannot create %s: %w", ErrDataDir, dir, err)
	}
	return datadir.Lock(dir)
}

// Open checks all that is in the directory, and opens it. Every write of the log is synced; bbolt's
// free list is kept in memory only, since bbolt would rewrite all of it with every commit.
func Open(cfg Config) (*Store, error) {
	keys, snapshot, err := checkFiles(cfg.Dir)
	if err != nil {
		return nil, err
	}
	if (snapshot > 0 || cfg.Used) && !exists(filepath.Join(cfg.Dir, LogFile)) {
		return nil, Corruptf(cfg.Dir, "%s is gone, and with it the term and the vote of this node", LogFile)
	}
	space := WatchSpace(cfg.Dir, cfg.Reserve, cfg.Logger, cfg.FreeSpace)
	bolt, err := openLog(cfg.Dir, space)
	if err != nil {
		return nil, err
	}
	log := &checkedLog{store: bolt, dir: cfg.Dir, space: space}
	if err := checkLog(log, keys, snapshot); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(cfg.Dir, snapshotsKept, cfg.Raft)
	if err == nil {
		err = atomicfile.SyncDir(cfg.Dir) // the log and the directory of the snapshots may be new
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w: open snapshots in %s: %w", ErrDataDir, cfg.Dir, err), log.Close())
	}
	partial, err := openPartial(cfg.Dir)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w: open snapshots in %s: %w", ErrDataDir, cfg.Dir, err), log.Close())
	}
	return &Store{
		Logs: log, Stable: log, Snapshots: &checkedSnapshots{snapshots, cfg.Dir, partial}, Space: space,
		log: log, partial: partial,
	}, nil
}

// Start makes failures of the disk fatal until ctx ends. Before it they are only returned.
func (s *Store) Start(ctx context.Context, fatal func(error)) {
	if s.log != nil {
		s.log.start(ctx, fatal)
	}
}

// Close closes what Open has opened.
func (s *Store) Close() error {
	if s.log == nil {
		return nil
	}
	return errors.Join(s.log.Close(), s.partial.Close())
}

// Remove removes the log and the snapshots from a directory. ErrInUse means that another process
// still has the log open.
func Remove(dir string) error {
	if f, err := os.Open(filepath.Join(dir, LogFile)); err == nil {
		defer f.Close()
		if err := lockFile(f); err != nil {
			return err
		}
	}
	var errs []error
	for _, name := range []string{LogFile, newLogFile, snapshotsDir} {
		errs = append(errs, os.RemoveAll(filepath.Join(dir, name)))
	}
	return errors.Join(append(errs, atomicfile.SyncDir(dir))...)
}

// checkFiles checks the log file's pages and the newest snapshot. It returns the keys of the stable
// store and the snapshot's index.
func checkFiles(dir string) (keys []string, snapshot uint64, err error) {
	path := filepath.Join(dir, LogFile)
	f, err := os.Open(path)
	if err == nil {
		defer f.Close()
		keys, err = checkLogFile(dir, f)
	}
	if err == nil || errors.Is(err, os.ErrNotExist) {
		snapshot, err = checkSnapshots(dir)
	}
	if err != nil && !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrInUse) && !errors.Is(err, ErrOldRelease) {
		err = fmt.Errorf("%w: %w", ErrDataDir, err)
	}
	return keys, snapshot, err
}

func checkLogFile(dir string, f *os.File) (keys []string, err error) {
	if err := lockFile(f); err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if keys, err = checkBolt(f, info.Size()); err != nil {
		return nil, Corruptf(dir, "%s: %v", LogFile, err)
	}
	return keys, nil
}

// lockFile takes the lock that bbolt takes; closing the file releases it.
func lockFile(f *os.File) error {
	for deadline := time.Now().Add(lockTimeout); ; time.Sleep(lockTimeout / 10) { // a free lock sends no signal
		err := datadir.TryLock(f)
		if err == nil || !errors.Is(err, syscall.EWOULDBLOCK) {
			return err
		}
		if time.Now().After(deadline) {
			return inUse(f.Name())
		}
	}
}

func inUse(path string) error {
	return fmt.Errorf("%w: %s is locked; stop that process, or use another --data-dir", ErrInUse, path)
}

// openLog opens the log file. A missing one is made under another name first, since a loss of power
// in between must not leave half a file.
func openLog(dir string, space *DiskSpace) (*raftboltdb.BoltStore, error) {
	path := filepath.Join(dir, LogFile)
	if !exists(path) {
		if err := makeLog(dir); err != nil {
			return nil, err
		}
	}
	bolt, err := openBolt(path, writable)
	if err != nil && space != nil && isNoSpace(err) && space.releaseReserve(err) {
		bolt, err = openBolt(path, writable)
	}
	return bolt, err
}

func makeLog(dir string) error {
	path := filepath.Join(dir, newLogFile)
	err := os.RemoveAll(path)
	if err == nil {
		var bolt *raftboltdb.BoltStore
		if bolt, err = openBolt(path, writable); err == nil {
			err = bolt.Close()
		}
	}
	if err == nil {
		err = os.Rename(path, filepath.Join(dir, LogFile))
	}
	if err != nil {
		return fmt.Errorf("%w: make %s: %w", ErrDataDir, filepath.Join(dir, LogFile), err)
	}
	return nil
}

// writable are the options with which a node opens its log.
var writable = bbolt.Options{Timeout: lockTimeout, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType}

func openBolt(path string, options bbolt.Options) (*raftboltdb.BoltStore, error) {
	var bolt *raftboltdb.BoltStore
	err := recoverFaults(func() (err error) {
		// raft-boltdb overwrites bbolt's NoSync with its own, which would silently ignore that option.
		bolt, err = raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &options, NoSync: options.NoSync})
		return err
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, inUse(path)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: open %s: %w", ErrDataDir, path, err)
	}
	return bolt, nil
}

// checkLog checks every record: that the entries follow one another and reach back to the snapshot,
// and that the current term is not older than the newest entry.
func checkLog(log *checkedLog, keys []string, snapshot uint64) error {
	if err := checkKeys(log, keys); err != nil {
		return err
	}
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	if first > snapshot+1 {
		return Corruptf(log.dir, "the log begins with entry %d, the newest snapshot ends with %d", first, snapshot)
	}
	var entry raft.Log
	for index := first; index <= last; index++ {
		entry = raft.Log{}
		err := log.GetLog(index, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			if index <= snapshot { // raft leaves such a gap when it takes a snapshot from its leader
				continue
			}
			return Corruptf(log.dir, "entry %d is missing", index)
		}
		if err != nil {
			return err
		}
	}
	term, err := log.GetUint64([]byte("CurrentTerm"))
	if err != nil && !isNotFound(err) {
		return err
	}
	if term < entry.Term {
		return Corruptf(log.dir, "its term is %d, and its newest entry is of term %d", term, entry.Term)
	}
	return nil
}

// checkKeys checks the checksums of the stable store. Raft stores no other keys than legacyKeys, so
// any other name was damaged.
func checkKeys(log *checkedLog, keys []string) error {
	for _, key := range keys {
		name, summed := strings.CutPrefix(key, summedPrefix)
		if !summed && !legacyKeys[key] {
			return Corruptf(log.dir, "%s: there is no value named %q", LogFile, key)
		}
		if _, err := log.Get([]byte(name)); err != nil {
			return err
		}
	}
	return nil
}

// exists reports whether there is something at path.
func exists(path string) bool { _, err := os.Lstat(path); return err == nil }
