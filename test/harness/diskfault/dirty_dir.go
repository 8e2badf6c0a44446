package diskfault

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	fusefs "github.com/hanwen/go-fuse/v2/fs"
)

// dirtyDir is a directory whose names have changed since its last sync.
type dirtyDir struct {
	pin
	synced map[string]target // what each changed name was then
}

// target is what a name has referred to. The zero value is nothing.
type target struct {
	link string // a hard link in the trash, for anything but a directory
	dir  pin
}

// entry is a name in a directory.
type entry struct {
	dir  *dirtyDir
	name string
}

func (d *dirtyDir) forget(name string) {
	if t := d.synced[name]; t.link != "" {
		_ = os.Remove(t.link) // a power loss may have moved it back
	} else if t.dir.File != nil {
		t.dir.Close()
	}
	delete(d.synced, name)
}

func (d *dirtyDir) close() {
	for name := range d.synced {
		d.forget(name)
	}
	d.Close()
}

// changeNames calls do, which creates, renames or removes the given paths.
func (j *journal) changeNames(do func() syscall.Errno, paths ...string) syscall.Errno {
	j.mu.Lock()
	defer j.mu.Unlock()
	var entries []entry
	for _, path := range paths {
		e, err := j.record(path)
		if err != nil {
			return fusefs.ToErrno(err)
		}
		entries = append(entries, e)
	}
	errno := do()
	if errno == 0 {
		j.newest = entries
	}
	return errno
}

// record notes what a path refers to, unless it has already changed since the last sync.
func (j *journal) record(path string) (entry, error) {
	parent, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return entry{}, err
	}
	e := entry{j.dirs[inode(parent)], filepath.Base(path)}
	if e.dir == nil {
		p, err := newPin(filepath.Dir(path))
		if err != nil {
			return entry{}, err
		}
		e.dir = &dirtyDir{pin: p, synced: map[string]target{}}
		j.dirs[inode(parent)] = e.dir
	}
	if _, changed := e.dir.synced[e.name]; changed {
		return e, nil
	}
	var t target
	switch info, missing := os.Lstat(path); {
	case missing != nil:
	case info.IsDir():
		t.dir, err = newPin(path)
	default:
		t.link = j.trashPath()
		err = os.Link(path, t.link)
	}
	if err == nil {
		e.dir.synced[e.name] = t
	}
	return e, err
}

// removeDir moves an empty directory into the trash, since it cannot have a second link.
func (j *journal) removeDir(path string) syscall.Errno {
	return j.changeNames(func() syscall.Errno {
		entries, err := os.ReadDir(path)
		if err != nil {
			return fusefs.ToErrno(err)
		}
		if len(entries) > 0 {
			return syscall.ENOTEMPTY
		}
		return fusefs.ToErrno(syscall.Rename(path, j.trashPath()))
	}, path)
}

// revertNames first clears all changed names, because what they refer to may belong elsewhere.
func (j *journal) revertNames() error {
	var errs []error
	for _, d := range j.dirs {
		for name := range d.synced {
			if err := os.Rename(d.path()+"/"+name, j.trashPath()); !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	for _, d := range j.dirs {
		for name, t := range d.synced {
			errs = append(errs, j.restore(t, d.path()+"/"+name))
		}
	}
	return errors.Join(errs...)
}

func (j *journal) restore(t target, path string) error {
	if t.link != "" {
		return os.Rename(t.link, path)
	}
	if t.dir.File == nil {
		return nil
	}
	current, err := os.Readlink(t.dir.path())
	if err != nil || !strings.HasPrefix(current, j.trash+"/") { // it has a new name that was synced
		return err
	}
	return os.Rename(current, path)
}
