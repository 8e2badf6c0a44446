package workdir

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
	"golang.org/x/sys/unix"
)

// Entry is a directory that a worker has made.
type Entry struct {
	Name     string
	Dir      string
	Kind     Kind
	Released time.Time // when the last use ended
	Stripped bool      // the fetched files have been deleted
}

// ErrInUse is returned for a directory that is in use, or was not made by a worker.
var ErrInUse = errors.New("the directory is in use, or was not made by a worker")

// Unused returns the directories that were made by workers and are not in use, the earliest
// released first. It drops records of directories that no longer exist.
func (r *Records) Unused() ([]Entry, error) {
	names, err := os.ReadDir(r.path("dirs"))
	if err != nil {
		return nil, fmt.Errorf("list the work directory: %w", err)
	}
	dead := map[string]bool{} // incarnations that were checked already
	var all []Entry
	for _, n := range names {
		if e, ok := r.entry(n.Name(), dead); ok {
			all = append(all, e)
		} else if _, ours := r.ownership(n.Name()); !ours {
			r.forgetMissing(n.Name())
		}
	}
	slices.SortFunc(all, func(a, b Entry) int {
		return cmp.Or(a.Released.Compare(b.Released), cmp.Compare(a.Name, b.Name))
	})
	return all, nil
}

// entry reads one record. ok reports whether the directory was made by a worker and is not in use.
func (r *Records) entry(name string, dead map[string]bool) (e Entry, ok bool) {
	m, ours := r.ownership(name)
	if !ours {
		return e, false
	}
	e = Entry{Name: name, Dir: filepath.Join(r.work, name), Kind: m.Kind}
	uses, err := os.ReadDir(r.path("dirs", name))
	if err != nil {
		return e, false
	}
	for _, u := range uses {
		switch u.Name() {
		case "made", "fetched":
			continue
		case "stripped":
			e.Stripped = true
			continue
		}
		at, ended := r.releaseTime(name, u.Name(), dead)
		if !ended {
			return e, false
		}
		if at.After(e.Released) {
			e.Released = at
		}
	}
	if e.Released.IsZero() { // its worker was killed just after making it
		if info, err := os.Stat(e.Dir); err == nil {
			e.Released = info.ModTime()
		}
	}
	return e, true
}

// releaseTime returns when a worker process has stopped using a directory. ended is false if it
// still uses it.
func (r *Records) releaseTime(name, incarnation string, dead map[string]bool) (at time.Time, ended bool) {
	path := r.path("dirs", name, incarnation)
	raw, err := os.ReadFile(path)
	if err != nil {
		return at, errors.Is(err, fs.ErrNotExist)
	}
	if at, err := time.Parse(time.RFC3339Nano, strings.TrimSpace(string(raw))); err == nil {
		return at, true
	}
	gone, known := dead[incarnation]
	if !known {
		lock, over := r.isDead(incarnation)
		if lock != nil {
			// It is dead but not cleaned up after: its processes may still be running.
			// Leftover.Forget records the time.
			lock.Close()
			over = false
		}
		gone = over
		dead[incarnation] = gone
	}
	info, err := os.Stat(path)
	if !gone || err != nil {
		return at, false
	}
	return info.ModTime(), true
}

// forgetMissing removes the record of a directory that no longer exists, or is another one now.
func (r *Records) forgetMissing(name string) {
	turn, err := lockFile(r.path("lock"), unix.LOCK_EX)
	if err != nil {
		return
	}
	defer turn.Close()
	if _, ours := r.ownership(name); ours { // it has been made again
		return
	}
	r.forgetUse(name)
	if err := os.RemoveAll(r.path("dirs", name)); err != nil {
		r.log.Warn("record of a missing directory not removed", "name", name, "error", err)
	}
}

func (r *Records) forgetUse(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.uses, name)
}

// Remove deletes a directory returned by Unused, unless it has been taken into use since.
func (r *Records) Remove(e Entry) error {
	target := r.path("trash", rand.Text())
	err := r.whileUnused(e.Name, func() error {
		if err := os.Rename(e.Dir, target); err != nil {
			return err
		}
		r.forgetUse(e.Name)
		return os.RemoveAll(r.path("dirs", e.Name))
	})
	if err != nil {
		return fmt.Errorf("remove directory %s: %w", e.Dir, err)
	}
	return diskspace.RemoveTree(target)
}

// Strip deletes paths inside a directory returned by Unused, unless it has been taken into use
// since, and records that it needs no further stripping. The modification times of what stays are
// preserved, because the cleanup depends on them.
func (r *Records) Strip(e Entry, paths []string) error {
	var moved []string
	err := r.whileUnused(e.Name, func() error {
		var errs []error
		for _, p := range paths {
			target := r.path("trash", rand.Text())
			moved = append(moved, target)
			errs = append(errs, moveOut(p, target))
		}
		if err := errors.Join(errs...); err != nil {
			return err
		}
		r.forgetUse(e.Name)
		// Files fetched from now on are recorded again.
		return errors.Join(removeFile(r.path("dirs", e.Name, "fetched")),
			os.WriteFile(r.path("dirs", e.Name, "stripped"), nil, 0o644))
	})
	for _, m := range moved {
		err = errors.Join(err, diskspace.RemoveTree(m))
	}
	if err != nil {
		return fmt.Errorf("strip directory %s: %w", e.Dir, err)
	}
	return nil
}

func moveOut(path, target string) error {
	parent := filepath.Dir(path)
	info, err := os.Stat(parent)
	if err != nil {
		return err
	}
	if err := os.Rename(path, target); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Chtimes(parent, time.Time{}, info.ModTime())
}

// whileUnused calls do while no worker can take the directory into use.
func (r *Records) whileUnused(name string, do func() error) error {
	turn, err := lockFile(r.path("lock"), unix.LOCK_EX)
	if err != nil {
		return err
	}
	defer turn.Close()
	if _, unused := r.entry(name, map[string]bool{}); !unused {
		return ErrInUse
	}
	return do()
}

// EmptyTrash deletes what a killed worker has moved to the trash. Several workers may do it at
// once.
func (r *Records) EmptyTrash() error {
	entries, err := os.ReadDir(r.path("trash"))
	var errs []error
	for _, e := range entries {
		errs = append(errs, diskspace.RemoveTree(r.path("trash", e.Name())))
	}
	return errors.Join(append(errs, err)...)
}
