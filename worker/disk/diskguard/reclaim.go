package diskguard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/lib/diskspace"
	"golang.org/x/sys/unix"
)

const (
	// logHead and logTail are the bytes that a trimmed stdout or stderr retains.
	logHead = 64 << 10
	logTail = 1 << 20

	trimNotice = "\n[the worker has discarded earlier output to free disk space]\n"
)

// smallFiles is how much else a stopped consumer retains in its work directories, such as an event log or a
// crash report.
var smallFiles = amount{space: 1 << 20, inodes: 100}

// reclaim deletes the files of a consumer whose processes have exited, except for its tables, the
// beginning and the end of its logs, and a few small files.
func reclaim(ctx context.Context, c Consumer) error {
	var errs []error
	for _, dir := range c.ScratchDirs {
		errs = append(errs, eachEntry(dir, diskspace.RemoveTree))
	}
	var retained amount
	fits := func(m measurement) bool {
		sum := retained.plus(m.total())
		return sum[space] <= smallFiles[space] && sum[inodes] <= smallFiles[inodes]
	}
	for _, dir := range c.WorkDirs {
		tables := c.tables(dir)
		errs = append(errs, eachEntry(dir, func(path string) error {
			name := filepath.Base(path)
			if slices.Contains(tables, name) {
				return nil
			}
			if isCurrentLog(name) && trimLog(path) {
				return nil
			}
			w := newWalk(ctx, fits)
			if w.tree(path, nil); fits(w.found) {
				retained = retained.plus(w.found.total())
				return nil
			}
			return diskspace.RemoveTree(path)
		}))
	}
	return errors.Join(errs...)
}

// eachEntry calls do for all entries of a directory, which may be missing, and returns the first error. It
// follows no link that the directory's owner puts in its place.
func eachEntry(dir string, do func(path string) error) error {
	err := diskspace.InDirectory(dir, func(dir string) error {
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			err = cmp.Or(err, do(filepath.Join(dir, e.Name())))
		}
		return err
	})
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("empty %s: %w", dir, err)
}

// trimLog frees the middle of a log, and reports whether the path is a file that could be treated as one.
// The middle becomes a hole, so that the offsets of readers stay valid.
func trimLog(path string) bool {
	fd, err := unix.Open(path, unix.O_WRONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	if unix.Fstat(fd, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG || st.Nlink != 1 {
		return false
	}
	tail := st.Size - logTail
	if tail <= logHead {
		return true
	}
	if unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, logHead, tail-logHead) != nil {
		if tail = logHead; unix.Ftruncate(fd, tail) != nil { // the file system has no holes
			return false
		}
	}
	_, _ = unix.Pwrite(fd, []byte(trimNotice), tail) // the reason is also in the final report
	return true
}
