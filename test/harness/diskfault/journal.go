package diskfault

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// journal records how to undo the changes that were not synced. It knows files and directories by
// their inodes, so a change is undone wherever its file has been moved since.
type journal struct {
	mu     sync.Mutex
	trash  string // has what a power loss may restore, on the same file system
	serial int
	files  map[uint64]*dirtyFile // by inode
	dirs   map[uint64]*dirtyDir  // by inode
	newest []entry               // the names of the last creation, rename or removal
}

func newJournal(trash string) (*journal, error) {
	if err := os.MkdirAll(trash, 0o700); err != nil {
		return nil, err
	}
	trash, err := filepath.Abs(trash)
	if err == nil {
		trash, err = filepath.EvalSymlinks(trash) // it is compared with the kernel's paths
	}
	return &journal{trash: trash, files: map[uint64]*dirtyFile{}, dirs: map[uint64]*dirtyDir{}}, err
}

// trashPath returns an unused path in the trash. The caller holds mu.
func (j *journal) trashPath() string {
	j.serial++
	return filepath.Join(j.trash, fmt.Sprint(j.serial))
}

// pin refers to an inode whatever becomes of its names, and keeps its number from being reused.
type pin struct{ *os.File }

func newPin(path string) (pin, error) {
	f, err := os.OpenFile(path, unix.O_PATH, 0)
	return pin{f}, err
}

func (p pin) path() string { return fmt.Sprintf("/proc/self/fd/%d", p.Fd()) }

func inode(info os.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

// sync makes the content of a file, or the names in a directory, durable. It does nothing for the
// name of that file or directory.
func (j *journal) sync(path string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	j.forget(inode(info))
	return nil
}

func (j *journal) forget(ino uint64) {
	if f := j.files[ino]; f != nil {
		f.Close()
		delete(j.files, ino)
	}
	if d := j.dirs[ino]; d != nil {
		d.close()
		delete(j.dirs, ino)
	}
}

// drop undoes the changes that were not synced and returns how many there were. The package comment
// describes the seed.
func (j *journal) drop(seed uint64) (lost int, _ error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if seed != 0 {
		for _, e := range j.newest {
			e.dir.forget(e.name)
		}
	}
	errs := []error{j.revertNames()}
	for ino, d := range j.dirs {
		lost += len(d.synced)
		j.forget(ino)
	}
	rng := rand.New(rand.NewPCG(seed, 0))
	for _, ino := range slices.Sorted(maps.Keys(j.files)) {
		f := j.files[ino]
		lost += len(f.changes)
		errs = append(errs, f.revert())
		if seed != 0 {
			errs = append(errs, f.keepSome(rng))
		}
		j.forget(ino)
	}
	j.newest = nil
	return lost, errors.Join(errs...)
}
