// Package hoststorage is a worker's access to the directory in which users save tables and files. That is the shared
// storage, or else a directory of the worker's host.
package hoststorage

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// storageLink is the symbolic link by which a worker remembers its local storage directory.
const storageLink = ".firesteel-storage"

// examineTimeout bounds a look at the storage directory. It is shorter than the wait of doctor.
const examineTimeout = 3 * time.Second

// Deps are what a Storage needs of its worker.
type Deps struct {
	Log      *slog.Logger
	Spark    *config.Worker
	Env      config.Env
	HasSpark func() bool // whether the worker has a Spark home
	Accounts *account.Accounts
	// LocalDir replaces the default local directory, and DataDir is the worker's. Both may be empty.
	LocalDir, DataDir string
	// Cluster returns the ID of the cluster.
	Cluster func() string
	// Send sends a message to the leader.
	Send func(*clusterpb.WorkerMessage)
	// Go runs a function in the background. Its context ends when the worker stops.
	Go func(func(context.Context))
}

// Storage lists, removes and examines saved files.
type Storage struct {
	deps     Deps
	commands atomic.Int32  // the number of measurements and removals that are running
	chunks   atomic.Int32  // the number of reads and writes that are running
	device   atomic.Uint64 // of the shared storage, when it was last examined
}

// New returns a Storage. It accesses no directory.
func New(deps Deps) *Storage { return &Storage{deps: deps} }

// WarnIfMissing logs if the shared storage directory is configured but missing. It may be mounted later.
func WarnIfMissing(log *slog.Logger, dir string) {
	if dir == "" {
		return
	}
	err := mountcall.Do(context.Background(), dir, examineTimeout, func() error { return storage.Check(dir) })
	if err != nil {
		log.Warn("Spark executors and Connect servers cannot start on this worker", "error", err)
	}
}

// OpenLocal creates and returns the directory that replaces shared storage on a cluster with one host.
func (s *Storage) OpenLocal() (string, error) {
	dir, link := s.localStoragePaths()
	if link == "" {
		return dir, atomicfile.MkdirAll(dir, 0o755)
	}
	return openLocalStorage(dir, link)
}

// localStoragePaths returns the arguments of openLocalStorage. link is "" for a configured directory.
func (s *Storage) localStoragePaths() (dir, link string) {
	if s.deps.LocalDir != "" {
		return s.deps.LocalDir, ""
	}
	own := s.ownDir()
	base := cmp.Or(storage.HostDir(s.deps.Env.Get, os.Geteuid()), filepath.Join(own, "storage"))
	return filepath.Join(base, storage.Name(s.deps.Cluster())), filepath.Join(own, storageLink)
}

// ownDir returns the directory of the worker's own records.
func (s *Storage) ownDir() string { return cmp.Or(s.deps.DataDir, s.deps.Spark.WorkDir) }

// Dir returns the shared storage directory, or else the local one, which may not exist yet.
func (s *Storage) Dir() string {
	if dir := s.deps.Spark.StorageDir; dir != "" {
		return dir
	}
	planned, link := s.localStoragePaths()
	used, _ := os.Readlink(link)
	return cmp.Or(used, planned)
}

// openLocalStorage creates a cluster's directory, and points link to it. If link has a target already, the
// cluster was restored or recreated under another ID, and keeps that target: catalogs hold absolute paths.
func openLocalStorage(dir, link string) (string, error) {
	if err := atomicfile.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	earlier, err := filepath.EvalSymlinks(link)
	if err == nil {
		err = os.Symlink(earlier, dir)
	} else {
		err = os.Mkdir(dir, 0o755)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	if err := atomicfile.SyncName(dir); err != nil {
		return "", err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", err
	}
	if err := os.Symlink(dir, link); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	return dir, atomicfile.SyncName(link)
}
