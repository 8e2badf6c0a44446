package diskguard

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/worker/disk/cleanup"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

// The resources of a file system, as indexes of an amount.
const (
	space = iota // in bytes
	inodes
)

// amount is a quantity of each resource.
type amount [2]int64

func (a amount) plus(b amount) amount { return amount{a[space] + b[space], a[inodes] + b[inodes]} }

// share is what a consumer uses of one file system, and how much of that stopping it would free.
type share struct {
	used, freeable amount
	logs           int64 // bytes that are trimmed instead of stopping it; not part of used
}

// measurement is a consumer's share of each file system, by device.
type measurement map[uint64]share

// withLogs returns everything that the consumer has on the file system.
func (s share) withLogs() amount { return s.used.plus(amount{space: s.logs}) }

func (m measurement) logs() (bytes int64) {
	for _, s := range m {
		bytes += s.logs
	}
	return bytes
}

func (m measurement) total() (sum amount) {
	for _, s := range m {
		sum = sum.plus(s.withLogs())
	}
	return sum
}

const (
	blockSize = 512  // of st_blocks, on every file system
	batchSize = 1024 // directory entries that are read at once
	// maxDepth bounds the directories that a walk has open. Deeper files are not counted.
	maxDepth = 256
)

type fileID struct{ dev, inode uint64 }

// walk adds up allocated blocks and inodes. It follows no symbolic link, enters no other file system, and
// skips what it cannot read: files come and go meanwhile.
type walk struct {
	ctx       context.Context
	found     measurement
	links     map[fileID]uint64 // the links seen of each file that has several, or none
	inWorkDir bool              // the top of the current tree has logs
	// progress receives found after each batch of entries, and returns whether to continue.
	progress func(measurement) bool
}

func newWalk(ctx context.Context, progress func(measurement) bool) *walk {
	return &walk{ctx: ctx, found: measurement{}, links: map[fileID]uint64{}, progress: progress}
}

// tree adds a file or directory. The entries at its top that are named in retained are not freeable.
func (w *walk) tree(path string, retained []string) {
	var st unix.Stat_t
	if unix.Lstat(path, &st) == nil && w.add(st.Dev, &st, true) {
		w.directory(unix.AT_FDCWD, path, st.Dev, 0, func(name string) bool { return !slices.Contains(retained, name) })
	}
}

func (w *walk) directory(parent int, name string, dev uint64, depth int, freeable func(name string) bool) {
	fd, err := unix.Openat(parent, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	dir := os.NewFile(uintptr(fd), name)
	defer dir.Close()
	for w.ctx.Err() == nil && w.progress(w.found) {
		names, _ := dir.Readdirnames(batchSize)
		if len(names) == 0 {
			return
		}
		for _, name := range names {
			var st unix.Stat_t
			if unix.Fstatat(fd, name, &st, unix.AT_SYMLINK_NOFOLLOW) != nil || isDir(&st) && st.Dev != dev {
				continue
			}
			if w.inWorkDir && depth == 0 {
				w.separateLog(dev, name, &st)
			}
			if free := freeable(name); w.add(dev, &st, free) && depth < maxDepth {
				w.directory(fd, name, dev, depth+1, func(string) bool { return free })
			}
		}
	}
}

// separateLog counts the blocks of a log as such, and removes them from st.
func (w *walk) separateLog(dev uint64, name string, st *unix.Stat_t) {
	blocks, s := logBytes(name, st)/blockSize, w.found[dev]
	s.logs += blocks * blockSize
	st.Blocks -= blocks
	w.found[dev] = s
}

func isDir(st *unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFDIR }

// add counts a file, and reports whether it is a directory. A file with hard links counts once, and is
// freeable if all of them are.
func (w *walk) add(dev uint64, st *unix.Stat_t, freeable bool) bool {
	first := true
	if links := uint64(st.Nlink); !isDir(st) && links != 1 {
		id := fileID{st.Dev, st.Ino}
		seen, known := w.links[id]
		if first = !known; freeable {
			seen++
		}
		w.links[id], freeable = seen, freeable && seen == max(links, 1)
	}
	s, size := w.found[dev], amount{st.Blocks * blockSize, 1}
	if first {
		s.used = s.used.plus(size)
	}
	if freeable {
		s.freeable = s.freeable.plus(size)
	}
	w.found[dev] = s
	return isDir(st)
}

// deletedFiles adds the files that a process has open after they were deleted, if they are on one of these
// devices.
func (w *walk) deletedFiles(pid int, devices []uint64) {
	account.Inspect(pid, func() { w.addDeleted(pid, devices) })
}

func (w *walk) addDeleted(pid int, devices []uint64) {
	dir := "/proc/" + strconv.Itoa(pid) + "/fd"
	fds, _ := os.ReadDir(dir)
	for _, fd := range fds {
		path := filepath.Join(dir, fd.Name())
		// The link is read first, since a file on a hung network file system would block Stat.
		target, _ := os.Readlink(path)
		var st unix.Stat_t
		if strings.HasSuffix(target, " (deleted)") && unix.Stat(path, &st) == nil && st.Nlink == 0 &&
			st.Mode&unix.S_IFMT == unix.S_IFREG && slices.Contains(devices, st.Dev) {
			w.add(st.Dev, &st, true)
		}
	}
}

// directories adds all directories of a consumer, and returns a copy of the sum.
func (w *walk) directories(c Consumer) measurement {
	w.inWorkDir = true
	for _, dir := range c.WorkDirs {
		w.tree(dir, c.tables(dir))
	}
	w.inWorkDir = false
	for _, dir := range c.ScratchDirs {
		w.tree(dir, nil)
	}
	return maps.Clone(w.found)
}

// tables returns the names of the warehouses and metastores in a work directory.
func (c Consumer) tables(dir string) []string {
	if c.Run == "" {
		return nil
	}
	var names []string
	for _, path := range cleanup.TablesIn(dir) {
		names = append(names, filepath.Base(path))
	}
	return names
}
