// Package workerdata is the data directory of a worker, which keeps its ID and what it has learned of the cluster
// across restarts.
package workerdata

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/firesteel/firesteel/worker/process/supervisor"
)

// lockKey is where the supervisor holds the lock. Agents of other versions use it too.
const lockKey = "worker/data-dir-lock"

// Deps are what a Dir needs of its worker.
type Deps struct {
	Log        *slog.Logger
	Path       string             // "" keeps everything in memory
	Supervisor *supervisor.Client // nil for none
	// Go runs a function in the background. The worker waits for it when it stops.
	Go func(func(context.Context))
}

// Dir is the data directory of a worker.
type Dir struct {
	deps        Deps
	lock        io.Closer // nil without one
	userNumbers userNumbers
	logMark     logMark
}

// Load reads a directory, which need not exist. It logs the files that it cannot read.
func Load(deps Deps) *Dir {
	d := &Dir{deps: deps}
	if err := d.userNumbers.load(deps.Path); err != nil {
		deps.Log.Warn("highest user number not read", "path", d.userNumbers.path, "error", err)
	}
	if err := d.logMark.load(deps.Path); err != nil {
		deps.Log.Warn("log mark not read", "path", d.logMark.path, "error", err)
	}
	return d
}

// Lock creates the directory, and keeps other processes from using it. It calls accept with the directory before it
// checks the owners of its parents.
func (d *Dir) Lock(accept func(dirs ...string)) error {
	if d.deps.Path == "" {
		return nil
	}
	if lock := d.deps.Supervisor.TakeFile(lockKey); lock != nil {
		d.lock = lock
		return nil
	}
	if err := atomicfile.MkdirAll(d.deps.Path, 0o755); err != nil {
		return fmt.Errorf("create the worker's data directory: %w", err)
	}
	accept(d.deps.Path)
	lock, err := datadir.Lock(d.deps.Path)
	if err != nil {
		return err
	}
	d.lock = lock
	return d.deps.Supervisor.Hold(lockKey, lock)
}

// Close releases the lock.
func (d *Dir) Close() error {
	if d.lock == nil {
		return nil
	}
	return d.lock.Close()
}
