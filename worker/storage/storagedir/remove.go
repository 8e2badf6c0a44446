package storagedir

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"golang.org/x/sys/unix"
)

// Remove deletes a path in the directory of a user or a group, with the caller's permissions. name is a result
// of Relative. It follows no symbolic link, and enters no other file system. At the deadline it returns a
// partial result, and another call continues.
func Remove(dir, name string, recursive bool, deadline time.Time) (*clusterpb.StorageEntry, error) {
	if parts := strings.Split(name, "/"); len(parts) < 3 || strings.HasPrefix(parts[1], ".") ||
		parts[0] != storage.Users && parts[0] != storage.Groups {
		return nil, fmt.Errorf("%w %s: only paths below users/USER and groups/GROUP can be removed", ErrInvalidPath,
			name)
	}
	parent, st, err := locate(dir, name)
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	if isDir(st) && !recursive {
		return nil, fmt.Errorf("%w %s: it is a directory; add --recursive", ErrInvalidPath, name)
	}
	var above unix.Stat_t
	if err := unix.Fstat(int(parent.Fd()), &above); err != nil {
		return nil, err
	}
	r := removal{deadline: deadline, dev: above.Dev,
		sum: &clusterpb.StorageEntry{Path: valid(name), Directory: isDir(st)}}
	err = r.remove(int(parent.Fd()), name, st, 0)
	if r.sum.Partial {
		return r.sum, nil // the last call reports what cannot be removed
	}
	if err != nil {
		return r.sum, err
	}
	return r.sum, syncRemoval(parent)
}

// syncRemoval makes the removals in a result of locate durable, if the caller can read that directory.
func syncRemoval(parent *os.File) error {
	dir, err := openDir(int(parent.Fd()), ".")
	if errors.Is(err, fs.ErrPermission) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(syncDir(dir), dir.Close())
}

// Overrun is how long after its deadline a removal still deletes files. The user is then told that the mount hangs,
// and must not lose files when it recovers.
const Overrun = 3 * time.Second

// maxRemovalDepth bounds the directories that a removal has open.
const maxRemovalDepth = 1000

type removal struct {
	deadline time.Time
	dev      uint64
	sum      *clusterpb.StorageEntry
	removed  int // files and directories
}

// remove deletes what it can, and returns the first error.
func (r *removal) remove(parent int, name string, st *unix.Stat_t, depth int) error {
	flags := 0
	if isDir(st) {
		if st.Dev != r.dev || depth >= maxRemovalDepth {
			return fmt.Errorf("cannot remove %s: it is a mount point, or nested too deeply", name)
		}
		if err := r.empty(parent, name, depth); err != nil || r.sum.Partial {
			return err
		}
		flags = unix.AT_REMOVEDIR
	}
	if time.Since(r.deadline) > Overrun {
		return mountcall.ErrHung
	}
	if err := r.unlink(parent, path.Base(name), flags); err != nil {
		return &fs.PathError{Op: "remove", Path: name, Err: err}
	}
	if r.removed++; isDir(st) || st.Nlink == 1 {
		r.sum.Bytes += st.Blocks * blockSize
	}
	if !isDir(st) {
		r.sum.Files++
	}
	return nil
}

// errStillOpen explains a file that an NFS client has renamed instead of removing it.
var errStillOpen = errors.New("a process on this worker still has the deleted file open; stop it, and try again")

// unlink waits for a file that an NFS client retains until its last use, such as a pending write, has ended.
func (r *removal) unlink(parent int, entry string, flags int) error {
	for {
		err := unix.Unlinkat(parent, entry, flags)
		isRetained := errors.Is(err, unix.EBUSY) && strings.HasPrefix(entry, ".nfs")
		if !isRetained {
			return err
		}
		if time.Now().After(r.deadline) {
			return errStillOpen
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// empty reads a directory again until a pass removes nothing, since removals can make a reader skip entries.
func (r *removal) empty(parent int, name string, depth int) error {
	for {
		before := r.removed
		if err := r.pass(parent, name, depth); err != nil || r.sum.Partial || r.removed == before {
			return err
		}
	}
}

func (r *removal) pass(parent int, name string, depth int) (first error) {
	dir, err := openDir(parent, path.Base(name))
	if err != nil {
		return &fs.PathError{Op: "open", Path: name, Err: errors.Unwrap(err)}
	}
	defer dir.Close()
	for {
		entries, err := dir.Readdirnames(batchSize)
		for _, entry := range entries {
			if time.Now().After(r.deadline) {
				r.sum.Partial = r.removed > 0 // without progress, another call would not help
				if r.sum.Partial || first != nil {
					return first
				}
			}
			var st unix.Stat_t
			err := unix.Fstatat(int(dir.Fd()), entry, &st, unix.AT_SYMLINK_NOFOLLOW)
			if err == nil {
				err = r.remove(int(dir.Fd()), path.Join(name, entry), &st, depth+1)
			}
			if !errors.Is(err, fs.ErrNotExist) {
				first = cmp.Or(first, err)
			}
		}
		if errors.Is(err, io.EOF) {
			return first
		} else if err != nil {
			return cmp.Or(first, err)
		}
	}
}
