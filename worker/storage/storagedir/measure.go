package storagedir

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

const (
	blockSize = 512 // of st_blocks
	batchSize = 256 // directory entries that are read at once
	// maxDepth bounds the directories that are open. Deeper files are not counted.
	maxDepth = 100
	// maxEntries bounds the entries of a listing.
	maxEntries = 5000
)

// Measure returns the space that each user's and each group's directory uses. It ends at the deadline.
//
// It reads a directory that the worker cannot open with the UID and GID of that directory, since an NFS server
// grants root nothing.
func Measure(dir string, deadline time.Time) (*clusterpb.StorageUsage, error) {
	return survey{impersonate: account.Privileged(), deadline: deadline}.run(dir, nil,
		[]string{storage.Users, storage.Groups})
}

// List returns the space that the named paths in dir use, with the caller's permissions. With contents, it
// lists the entries of each directory instead. It ends at the deadline.
func List(dir string, paths []string, contents bool, deadline time.Time) (*clusterpb.StorageUsage, error) {
	s := survey{deadline: deadline, strict: contents}
	if contents {
		return s.run(dir, nil, paths)
	}
	return s.run(dir, paths, nil)
}

// survey is one measurement.
type survey struct {
	deadline    time.Time
	impersonate bool
	strict      bool // a parent that cannot be read is an error
}

// run measures paths, and the entries of parents.
func (s survey) run(dir string, paths, parents []string) (*clusterpb.StorageUsage, error) {
	space, err := diskspace.Of(dir)
	if err != nil {
		return nil, err
	}
	out := &clusterpb.StorageUsage{Dir: valid(dir), FreeBytes: space.Free, TotalBytes: space.Size}
	for _, parent := range parents {
		found, err := s.entriesOf(dir, parent)
		if err != nil && s.strict {
			return nil, err
		}
		out.Truncated = out.Truncated || len(found) > maxEntries || err != nil && !errors.Is(err, fs.ErrNotExist)
		paths = append(paths, found[:min(len(found), maxEntries)]...)
	}
	out.Entries = s.measureAll(dir, paths)
	slices.SortFunc(out.Entries, func(a, b *clusterpb.StorageEntry) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Path, b.Path))
	})
	return out, nil
}

// entriesOf returns the paths in a directory, or the path of another kind of file.
func (s survey) entriesOf(root, parent string) (paths []string, err error) {
	above, st, err := locate(root, parent)
	if err != nil {
		return nil, err
	}
	defer above.Close()
	if !isDir(st) {
		return []string{parent}, nil
	}
	err = s.retryAsOwner(st.Uid, st.Gid, func() error {
		f, err := openDir(int(above.Fd()), path.Base(parent))
		if err != nil {
			return err
		}
		defer f.Close()
		names, err := f.Readdirnames(maxEntries + 1)
		for _, name := range names {
			// Hidden entries next to the directories of users and groups are Firesteel's.
			if strings.Contains(parent, "/") || !strings.HasPrefix(name, ".") {
				paths = append(paths, path.Join(parent, name))
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
	return paths, err
}

// retryAsOwner calls f, and again with a UID and a GID if it was denied.
func (s survey) retryAsOwner(uid, gid uint32, f func() error) error {
	err := f()
	if !s.impersonate || !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return (&account.Account{UID: uid, GID: gid}).Do(f)
}

// measureAll gives each path an equal share of the time, so that one large tree cannot hide the others. The
// trees that need more then share what is left.
func (s survey) measureAll(root string, paths []string) (entries []*clusterpb.StorageEntry) {
	found := map[string]*clusterpb.StorageEntry{}
	for range 2 {
		var unfinished []string
		for i, name := range paths {
			w := walk{survey: s, sum: &clusterpb.StorageEntry{Path: valid(name)}, links: map[uint64]bool{}}
			w.deadline = time.Now().Add(time.Until(s.deadline) / time.Duration(len(paths)-i))
			if time.Now().After(s.deadline) {
				w.sum.Partial = true
			} else if err := w.tree(root, name); errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if earlier := found[name]; earlier == nil || !w.sum.Partial || w.sum.Files > earlier.Files {
				found[name] = w.sum
			}
			if w.late {
				unfinished = append(unfinished, name)
			}
		}
		paths = unfinished
	}
	for _, entry := range found {
		entries = append(entries, entry)
	}
	return entries
}

// walk adds up one tree. It follows no symbolic link, and enters no other file system, which might hang.
type walk struct {
	survey
	sum   *clusterpb.StorageEntry
	dev   uint64
	gid   uint32          // of the top, which gives access to a group's files
	links map[uint64]bool // the inodes with several names
	late  bool
}

func (w *walk) tree(root, name string) error {
	parent, st, err := locate(root, name)
	if err != nil {
		w.sum.Partial = true
		return err
	}
	defer parent.Close()
	w.dev, w.gid, w.sum.Directory = st.Dev, st.Gid, isDir(st)
	w.add(int(parent.Fd()), path.Base(name), st, 0)
	return nil
}

// probePrefix begins the name of the file with which doctor tests a directory.
const probePrefix = ".firesteel-doctor-"

func (w *walk) add(parent int, name string, st *unix.Stat_t, depth int) {
	if !isDir(st) && st.Size <= blockSize && strings.HasPrefix(name, probePrefix) {
		return // doctor asks all workers at once, so another one may be writing it
	}
	if !isDir(st) && st.Nlink > 1 {
		if w.links[st.Ino] {
			return
		}
		w.links[st.Ino] = true
	}
	w.sum.Bytes += st.Blocks * blockSize
	if !isDir(st) {
		w.sum.Files++
	} else if st.Dev != w.dev || depth >= maxDepth ||
		w.retryAsOwner(st.Uid, w.gid, func() error { return w.directory(parent, name, depth) }) != nil {
		w.sum.Partial = true
	}
}

// directory returns an error only if it has counted nothing.
func (w *walk) directory(parent int, name string, depth int) error {
	dir, err := openDir(parent, name)
	if err != nil {
		return err
	}
	defer dir.Close()
	for {
		names, err := dir.Readdirnames(batchSize)
		for _, name := range names {
			if w.late = time.Now().After(w.deadline); w.late {
				w.sum.Partial = true
				return nil
			}
			var st unix.Stat_t
			if err := unix.Fstatat(int(dir.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW); err == nil {
				w.add(int(dir.Fd()), name, &st, depth+1)
			} else if !errors.Is(err, fs.ErrNotExist) {
				w.sum.Partial = true
			}
		}
		if err != nil {
			w.sum.Partial = w.sum.Partial || !errors.Is(err, io.EOF)
			return nil
		}
	}
}

func valid(text string) string { return strings.ToValidUTF8(text, "?") }
