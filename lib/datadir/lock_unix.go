//go:build unix

package datadir

import (
	"os"
	"syscall"
)

// TryLock locks a file until it is closed. It returns syscall.EWOULDBLOCK if the lock is held.
func TryLock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
