// Package datadir locks data directories of masters and workers against other processes, and syncs
// them.
package datadir

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/trusted"
)

// ErrInUse means that another process holds a data directory.
var ErrInUse = errors.New("data directory is in use by another process")

// lockTimeout is enough for a process, or a part of this one, that is just closing.
const lockTimeout = 200 * time.Millisecond

// Lock keeps other processes out of an existing directory until the file that it returns is closed
// or the process ends. Where the file system cannot lock directories, it succeeds without a lock.
// It rejects a directory that another account has planted, or has planted files in.
func Lock(dir string) (*os.File, error) {
	if err := trusted.CheckEntries(dir); err != nil {
		return nil, fmt.Errorf("check the data directory: %w", err)
	}
	if err := trusted.CheckPrivate(dir); err != nil {
		slog.Warn("other accounts can tamper with the data directory", "error", err)
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, fmt.Errorf("lock the data directory: %w", err)
	}
	for deadline := time.Now().Add(lockTimeout); ; time.Sleep(lockTimeout / 10) { // a free lock sends no signal
		err = TryLock(f)
		if !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR) {
			break
		}
		if time.Now().After(deadline) {
			f.Close()
			return nil, fmt.Errorf("%w: %s; stop that process, or use another --data-dir", ErrInUse, dir)
		}
	}
	return f, nil // err: the file system cannot lock directories
}
