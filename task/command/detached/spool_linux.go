package detached

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// isLocked reports whether another process has locked a directory. If not, dir holds the lock until it is closed,
// provided that its file system has locks.
func isLocked(dir *os.File) bool {
	return errors.Is(syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}

func sameOwner(a, b fs.FileInfo) bool {
	return a.Sys().(*syscall.Stat_t).Uid == b.Sys().(*syscall.Stat_t).Uid
}
