package storage

import (
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/lib/datadir"
)

var (
	// ErrInUse means that another process holds the data directory.
	ErrInUse = datadir.ErrInUse
	// ErrDataDir means that the data directory cannot be used (not a directory, not writable).
	ErrDataDir = errors.New("data directory is not usable")
	// ErrCorrupt means that the data directory does not hold what was written to it.
	ErrCorrupt = errors.New("data directory is corrupt")
	// ErrOldRelease means that a newer release has written the data directory.
	ErrOldRelease = errors.New("this release is too old for the data directory")
	// ErrDisk means that a read or write of the local disk failed, so that raft cannot go on.
	ErrDisk = errors.New("local disk failure")
	// ErrStalled means that the local disk has not answered for too long.
	ErrStalled = errors.New("local disk does not respond")
	// ErrNoSpace means that the disk is too full to take commands.
	ErrNoSpace = errors.New("no space left for commands")
)

// Corruptf returns an ErrCorrupt that describes what is wrong in dir and what to do about it.
func Corruptf(dir, format string, args ...any) error {
	return fmt.Errorf("%w: %s: %s; move this directory away and start with an empty one, which the other masters "+
		"will fill (for a single master, clusterctl snapshot save --data-dir saves what can be read)",
		ErrCorrupt, dir, fmt.Sprintf(format, args...))
}

// Newerf returns an ErrOldRelease that describes what this release cannot read in dir.
func Newerf(dir, format string, args ...any) error {
	return fmt.Errorf("%w: %s was written by a newer release (%s): install the release that the other masters run",
		ErrOldRelease, dir, fmt.Sprintf(format, args...))
}

// versionError is returned for a record or file whose version number is higher than this release
// knows.
type versionError struct{ version int }

func (e versionError) Error() string { return fmt.Sprintf("unknown version %d", e.version) }

// unreadable returns the error for a part of dir that failed its check.
func unreadable(dir string, err error) error {
	if _, newer := errors.AsType[versionError](err); newer {
		return Newerf(dir, "%v", err)
	}
	return Corruptf(dir, "%v", err)
}
