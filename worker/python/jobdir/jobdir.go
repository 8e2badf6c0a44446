// Package jobdir maintains the directory in which a job runs. The directory has both the
// project's files and the job's output. A manifest tells them apart, so that an update or a cleanup
// changes only what this package has installed.
//
// Its functions use the caller's file permissions, and block while a mount hangs.
//
// Code and output share one directory because scripts write relative to both the working directory
// and __file__. With a separate copy of the code, its cleanup would delete such output.
//
// A lasting directory lets a job continue from the files of earlier jobs. Running jobs lock it, so
// that no update changes their code. Both the agent and the script take that lock, because either
// can be restarted while the other keeps running.
//
// A fresh directory belongs to one driver, whose runs follow each other in it. Their agents lock it,
// because the cleanup after one run can overlap with the start of the next.
package jobdir

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// Names in a job directory. Workers of different versions share them, as does sitecustomize.py.
const (
	stateDir     = storage.JobState
	manifestFile = "manifest.json"
	stagedFile   = "staged"
	// prunedStateDir is the name of stateDir while it is being removed.
	prunedStateDir = stateDir + "-pruned"
	// installLock is held during an installation.
	installLock = "install.lock"
	// useLock is shared by the running jobs. A change of the version needs it exclusively.
	useLock = "use.lock"
	// startedFile has the time at which the last job has entered the directory.
	startedFile = "started"
	// markerPrefix and a version name a file that exists while that version is completely installed.
	markerPrefix = "version-"
)

// Errors after which Enter can be repeated.
var (
	ErrInstalling = errors.New("another job is installing its project")
	ErrInUse      = errors.New("a job with other files is running")
)

// Dir is a job directory.
type Dir struct {
	Path string `json:"path"`
	// Lasting is set if several jobs can use it.
	Lasting bool `json:"lasting"`
	// HasHome is set if the job's home directory is in it, see Home.
	HasHome bool `json:"hasHome,omitempty"`
	// OfNotebooks is set if it is the directory of a Spark Connect server, in which nothing is installed.
	OfNotebooks bool `json:"ofNotebooks,omitempty"`
	// Run is the ID of the job's run if it has former uploads, see former_uploads.go.
	Run string `json:"run,omitempty"`
}

func (d Dir) state(name string) string { return filepath.Join(d.Path, stateDir, name) }

func (d Dir) file(name string) string { return filepath.Join(d.Path, name) }

// Marker returns the path of a file that exists while the directory has a source installed.
func (d Dir) Marker(s Source) string { return d.state(markerPrefix + s.version()) }

// OfMarker returns the path of the job directory that a marker belongs to.
func OfMarker(marker string) string { return filepath.Dir(filepath.Dir(marker)) }

// Entered is the result of Enter. Its paths are relative to the directory.
type Entered struct {
	// Lock keeps other versions and cleanups out of the directory until it is closed. It is nil for a fresh
	// directory on a file system without locks.
	Lock *os.File
	// Created is set if no job has used the directory before.
	Created bool
	// Diverged are files of the source that jobs have changed or deleted, and that stay so.
	Diverged []string
	// InTables are files of the source that are not installed, because jobs have written to their table.
	InTables []string
	// NotDeleted are files that the source no longer has, and that stay for one of those reasons.
	NotDeleted []string
	// Redated are files with another time than on the user's host. That time is unknown for Undated.
	Redated, Undated []string
	// Backdated are new or changed files that are older than an earlier job.
	Backdated []string
	// Corrected are unchanged files that have got their exact time, after an earlier job has seen another.
	Corrected []string
	// Renamed are the new names of modules that jobs had changed, and that were in the way of an update.
	Renamed []string
}

// Enter creates the directory if necessary, and installs a source. It completes an interrupted call.
func (d Dir) Enter(ctx context.Context, s Source) (Entered, error) {
	if err := atomicfile.MkdirAll(d.state(""), 0o700); err != nil {
		return Entered{}, err
	}
	if d.OfNotebooks {
		return d.join()
	}
	installing, err := d.lock(installLock, syscall.LOCK_EX, ErrInstalling)
	if err != nil {
		return Entered{}, err
	}
	defer Release(installing)
	exclusive, err := d.lock(useLock, syscall.LOCK_EX, ErrInUse)
	isIdle := err == nil
	if _, noMarker := os.Lstat(d.Marker(s)); noMarker == nil && errors.Is(err, ErrInUse) {
		err = nil // jobs with this version are running
	} else if noMarker != nil && isIdle {
		err = d.retireVersion()
	}
	Release(exclusive)
	if err == nil && d.HasHome {
		err = os.MkdirAll(Home(d.Path), 0o700)
	}
	if err != nil {
		return Entered{}, err
	}
	entered, err := d.install(ctx, s, isIdle)
	if err == nil {
		entered.Lock, err = d.Hold()
	}
	return entered, err
}

// join is Enter for the notebook directory, which any number of jobs share.
func (d Dir) join() (entered Entered, err error) {
	if d.HasHome {
		err = os.MkdirAll(Home(d.Path), 0o700)
	}
	if err == nil {
		entered.Lock, err = d.Hold()
	}
	return entered, err
}

// Hold returns the Entered.Lock for a job that is already running.
func (d Dir) Hold() (*os.File, error) {
	if d.HasFormerUploads() {
		return d.lock(runFile(d.Run, useLock), syscall.LOCK_SH, ErrInstalling)
	}
	return d.lock(useLock, syscall.LOCK_SH, ErrInstalling)
}

// Release closes a lock, which may be nil. It unlocks it first, because a child process that is being started
// has a copy of the descriptor.
func Release(lock *os.File) {
	if lock != nil {
		_ = syscall.Flock(int(lock.Fd()), syscall.LOCK_UN) // closing it has the same effect, if only later
		lock.Close()
	}
}

// retireVersion removes the marker. No script starts without its marker.
func (d Dir) retireVersion() error {
	entries, err := os.ReadDir(d.state(""))
	for _, e := range entries {
		if isMarker, _ := filepath.Match(markerPrefix+"*", e.Name()); isMarker {
			err = errors.Join(err, os.Remove(d.state(e.Name())))
		}
	}
	return err
}

// whileIdle calls f while no job can enter the directory. It does nothing if the directory is in use or missing.
func (d Dir) whileIdle(f func() error) error {
	for _, name := range []string{installLock, useLock} {
		lock, err := d.lock(name, syscall.LOCK_EX, ErrInUse)
		if errors.Is(err, ErrInUse) || errors.Is(err, os.ErrNotExist) {
			return nil
		} else if err != nil {
			return err
		}
		defer Release(lock)
	}
	if running, err := d.runningJobs(); len(running) > 0 || err != nil {
		return err
	}
	return f()
}

// lock returns a locked file, or busy. A file server releases the locks of a lost host. A fresh directory
// also works without locks, and then gets nil.
func (d Dir) lock(name string, how int, busy error) (*os.File, error) {
	f, err := os.OpenFile(d.state(name), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err = syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB); err == nil {
		return f, nil
	}
	f.Close()
	switch {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return nil, busy
	case !d.Lasting:
		return nil, nil //nolint:nilnil // no lock
	}
	return nil, fmt.Errorf("file locks do not work in %s: %w", d.Path, err)
}
