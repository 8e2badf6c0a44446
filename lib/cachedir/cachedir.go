// Package cachedir has what the caches of workers and clients have in common: a directory that all accounts can read
// and only its owner can change, locks between the processes that share it, and entries that are ordered by
// their last use.
package cachedir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/trusted"
	"golang.org/x/sys/unix"
)

// lockInterval is the time between attempts to take a lock. A blocking flock cannot be canceled.
const lockInterval = 100 * time.Millisecond

// ErrLocked is returned by TryLock for a lock that is held.
var ErrLocked = errors.New("the lock is held")

// Make creates a directory if it is missing, and checks it.
func Make(dir string) error {
	if err := trusted.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return Check(dir)
}

// Check returns an error if another account can change a directory's entries, or if any account can replace
// the directory.
func Check(dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if !trusted.OnlyWritableBy(info, os.Geteuid()) {
		return fmt.Errorf("insecure directory %s: it must be owned by this account, and writable by no other",
			dir)
	}
	return cmp.Or(trusted.Check(dir), trusted.CheckStable(dir))
}

// TryLock locks a file, which it creates if necessary. The kernel releases the lock if the process dies.
func TryLock(path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, ErrLocked
		}
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	held, errHeld := f.Stat()
	named, errNamed := os.Stat(path)
	if errHeld != nil || errNamed != nil || !os.SameFile(held, named) { // its last holder has deleted it
		f.Close()
		return nil, ErrLocked
	}
	return func() {
		_ = unix.Flock(int(f.Fd()), unix.LOCK_UN) // a child between fork and exec may share the file
		f.Close()
	}, nil
}

// Lock is like TryLock, but waits until the lock is free or the context ends.
func Lock(ctx context.Context, path string) (unlock func(), err error) {
	for {
		if unlock, err = TryLock(path); !errors.Is(err, ErrLocked) {
			return unlock, err
		}
		if !delay.For(ctx, lockInterval) {
			return nil, context.Cause(ctx)
		}
	}
}

// Entry is a subdirectory of a cache.
type Entry struct {
	Name, Dir string
	Used      time.Time
}

// List returns the subdirectories that can be read, the least recently used first.
func List(dir string) (all []Entry) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && e.IsDir() {
			all = append(all, Entry{e.Name(), filepath.Join(dir, e.Name()), info.ModTime()})
		}
	}
	slices.SortStableFunc(all, func(a, b Entry) int { return a.Used.Compare(b.Used) })
	return all
}

// Touch records a use of an entry. If that fails, the entry is only deleted earlier.
func Touch(dir string) { _ = os.Chtimes(dir, time.Time{}, time.Now()) }

// Size returns the bytes in the readable files below a directory.
func Size(dir string) (bytes int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}
