package programs

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// A child that this process forks while a program is being written has that file open until its
// exec. Linux does not run a file that is open for writing (ETXTBSY). The child also shares the
// file's lock, which therefore shows when the last copy has been closed.

// lockForWriting marks a file as being written. A file system without locks is no error.
func lockForWriting(f *os.File) { _ = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }

// awaitWriters returns when no process has a copy of the descriptor of lockForWriting.
func awaitWriters(ctx context.Context, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	for errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		if !delay.For(ctx, time.Millisecond) { // a blocking call could not be canceled
			return ctx.Err()
		}
	}
	return nil
}
