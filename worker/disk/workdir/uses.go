package workdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/firesteel/firesteel/lib/trusted"
)

// Kind is what a directory is for.
type Kind string

// Kinds of directories.
const (
	Application Kind = "application" // <work>/<application>/<executor>/
	Driver      Kind = "driver"      // <work>/<driver>/
)

// directoryRecord identifies a directory that a worker has made.
type directoryRecord struct {
	Kind  Kind   `json:"kind"`
	Dev   uint64 `json:"dev"`
	Inode uint64 `json:"inode"`
}

// Claim takes <work>/<name> into use, and makes it if it does not exist. A directory that was not
// made by a worker is used as well, unless another account has planted it, but never cleaned up.
func (r *Records) Claim(kind Kind, name string) (string, error) {
	dir := filepath.Join(r.work, name)
	turn, err := lockFile(r.path("lock"), unix.LOCK_SH)
	if errors.Is(err, fs.ErrNotExist) { // the whole work directory was removed: continue without records
		r.log.Warn("records of the work directory are gone, new directories are not cleaned up", "dir", r.work)
		return dir, trusted.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return dir, fmt.Errorf("use directory %s: %w", dir, err)
	}
	defer turn.Close()
	ours, fresh, err := r.makeDir(kind, name)
	if err != nil || !ours {
		return dir, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if released, known := r.uses[name]; known && released.IsZero() && !fresh {
		return dir, nil
	}
	if err := errors.Join(os.WriteFile(r.path("dirs", name, r.incarnation), nil, 0o644),
		removeFile(r.path("dirs", name, "stripped"))); err != nil {
		return dir, fmt.Errorf("record the use of directory %s: %w", dir, err)
	}
	r.uses[name] = time.Time{}
	return dir, nil
}

// makeDir makes a directory if it does not exist. It reports whether the directory was made by a
// worker, and whether it is new.
func (r *Records) makeDir(kind Kind, name string) (ours, fresh bool, err error) {
	dir := filepath.Join(r.work, name)
	err = os.Mkdir(dir, 0o755)
	if errors.Is(err, fs.ErrExist) {
		st, err := os.Stat(dir)
		if err == nil && !st.IsDir() {
			err = fmt.Errorf("%s is not a directory", dir)
		}
		_, ours := r.ownership(name)
		if err == nil && !ours {
			err = trusted.Check(dir)
		}
		return ours, false, err
	}
	if err != nil {
		return false, false, err
	}
	st, err := os.Stat(dir)
	if err != nil {
		return false, false, err
	}
	sys := st.Sys().(*syscall.Stat_t)
	raw, err := json.Marshal(directoryRecord{Kind: kind, Dev: sys.Dev, Inode: sys.Ino})
	if err == nil {
		err = os.MkdirAll(r.path("dirs", name), 0o755)
	}
	if err == nil {
		err = os.WriteFile(r.path("dirs", name, "made"), raw, 0o644)
	}
	if err != nil {
		return false, false, errors.Join(fmt.Errorf("record directory %s: %w", dir, err), os.Remove(dir))
	}
	return true, true, nil
}

// ownership reports whether <work>/<name> is the same directory that a worker has made under this
// name.
func (r *Records) ownership(name string) (directoryRecord, bool) {
	var m directoryRecord
	raw, err := os.ReadFile(r.path("dirs", name, "made"))
	if err != nil || json.Unmarshal(raw, &m) != nil {
		return directoryRecord{}, false
	}
	st, err := os.Lstat(filepath.Join(r.work, name))
	if err != nil || !st.IsDir() {
		return directoryRecord{}, false
	}
	sys := st.Sys().(*syscall.Stat_t)
	return m, sys.Dev == m.Dev && sys.Ino == m.Inode
}

// Release notes that this process has stopped using a directory. It does nothing if the directory
// is not in use by it.
func (r *Records) Release(name string, at time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if released, known := r.uses[name]; !known || !released.IsZero() {
		return nil
	}
	r.uses[name] = at
	return writeRelease(r.path("dirs", name, r.incarnation), at)
}

func writeRelease(path string, at time.Time) error {
	if err := os.WriteFile(path, []byte(at.UTC().Format(time.RFC3339Nano)+"\n"), 0o644); err != nil {
		return fmt.Errorf("record the release of a directory: %w", err)
	}
	return nil
}

// inUse returns, sorted, the directories that this process uses.
func (r *Records) inUse() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var names []string
	for name, released := range r.uses {
		if released.IsZero() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// ReleaseUnused releases all directories that are not in use according to the function. It reports
// whether a directory that was released before due still contains fetched files.
func (r *Records) ReleaseUnused(inUse func(name string) bool, now, due time.Time) (pending bool, err error) {
	var errs []error
	for _, name := range r.inUse() {
		if !inUse(name) {
			errs = append(errs, r.Release(name, now))
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, released := range r.uses {
		pending = pending || !released.IsZero() && !released.After(due)
	}
	return pending, errors.Join(errs...)
}

// ForgetReleased drops released directories from memory, for a worker that never deletes them. Their records stay.
func (r *Records) ForgetReleased() {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.uses, func(_ string, released time.Time) bool { return !released.IsZero() })
}

func removeFile(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
