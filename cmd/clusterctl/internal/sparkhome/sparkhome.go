// Package sparkhome adds library sets to a Spark home, and removes them.
//
// New jars are downloaded and verified in a hidden directory, and only then renamed into place. The
// home's record lists a jar before it appears, so the next command can clean up after a crash.
package sparkhome

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
)

const stagingDir = ".firesteel-staging"

// Home is a Spark distribution or an installed pyspark package.
type Home struct {
	Dir  string
	Jars releases.Jars
	// From is a directory to copy jars from. If it is empty, Spark's Ivy downloads them.
	From     string
	Progress func(format string, args ...any)
}

// Open returns the Spark home in a directory.
func Open(dir string) (*Home, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	jars, err := releases.FindJars(filepath.Join(dir, "jars"))
	if err != nil {
		return nil, fmt.Errorf("invalid Spark home %s: %w", dir, err)
	}
	return &Home{Dir: dir, Jars: jars, Progress: func(string, ...any) {}}, nil
}

// Sets returns the named sets for the home's versions of Spark and Scala.
func (h *Home) Sets(names []string) (sets []libraries.Set, err error) {
	for _, name := range names {
		s, errSet := libraries.For(name, h.Jars.Version, h.Jars.Scala)
		sets, err = append(sets, s), errors.Join(err, errSet)
	}
	return sets, err
}

// Add installs sets, or updates and repairs them. It reports whether a jar has changed.
func (h *Home) Add(ctx context.Context, sets []libraries.Set) (changed bool, err error) {
	dir := h.Jars.Dir
	staging, release, err := reserve(dir)
	if err != nil {
		return false, err
	}
	defer release()
	before, err := libraries.ReadRecord(dir)
	if err != nil {
		return false, err
	}
	after := libraries.Record{Sets: maps.Clone(before.Sets), Added: slices.Clone(before.Added)}
	for _, s := range sets {
		after.Sets[s.Name] = nil
		for _, j := range s.Jars {
			after.Sets[s.Name] = append(after.Sets[s.Name], j.File())
		}
	}
	missing := missingJars(dir, sets)
	if err := h.checkConflicts(after, missing); err != nil {
		return false, err
	}
	if err := h.stage(ctx, missing, staging); err != nil {
		return false, err
	}
	if err := h.checkDeletable(after.Unused()); err != nil { // after the download, during which a JVM can start
		return false, err
	}
	for _, j := range missing {
		if !slices.Contains(after.Added, j.File()) {
			after.Added = append(after.Added, j.File())
		}
	}
	before.Added = after.Added
	if err := before.Write(dir); err != nil {
		return false, err
	}
	if err := moveJars(missing, staging, dir); err != nil {
		return false, errors.Join(err, settle(dir, before))
	}
	return len(missing)+len(after.Unused()) > 0, settle(dir, after)
}

// checkConflicts returns an error if adding jars would replace a file that no set has added, or
// cause a mismatch. r has the sets after the change, and the added files before it.
func (h *Home) checkConflicts(r libraries.Record, jars []libraries.Jar) error {
	files, err := libraries.Files(h.Jars.Dir)
	if err != nil {
		return err
	}
	var conflicts []string
	old, unused := libraries.Mismatches(files, h.Jars.Version, h.Jars.Scala), r.Unused()
	files = slices.DeleteFunc(files, func(file string) bool { return slices.Contains(unused, file) })
	for _, j := range jars {
		if !slices.Contains(files, j.File()) {
			files = append(files, j.File())
		} else if !slices.Contains(r.Added, j.File()) {
			conflicts = append(conflicts, j.File()+" exists with other content")
		}
	}
	for _, mismatch := range libraries.Mismatches(files, h.Jars.Version, h.Jars.Scala) {
		if !slices.Contains(old, mismatch) {
			conflicts = append(conflicts, mismatch)
		}
	}
	if len(conflicts) > 0 {
		return fmt.Errorf("conflicting jars in %s: %s; delete jars that were added by hand, and name all "+
			"installed sets to update them together", h.Jars.Dir, strings.Join(conflicts, "; "))
	}
	return nil
}

// Remove deletes the jars that only the named sets need, and returns the names that were installed.
func (h *Home) Remove(names []string) (removed []string, err error) {
	_, release, err := reserve(h.Jars.Dir)
	if err != nil {
		return nil, err
	}
	defer release()
	r, err := libraries.ReadRecord(h.Jars.Dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if r.Sets[name] != nil {
			removed = append(removed, name)
			delete(r.Sets, name)
		} else if err := libraries.CheckName(name); err != nil {
			return nil, err
		}
	}
	if err := h.checkDeletable(r.Unused()); err != nil {
		return nil, err
	}
	return removed, settle(h.Jars.Dir, r)
}

// Download puts the jars of sets into a directory that From can name.
func (h *Home) Download(ctx context.Context, sets []libraries.Set, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	if err := atomicfile.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if _, err := releases.FindJars(dir); !errors.Is(err, releases.ErrNoJars) {
		return fmt.Errorf("%s has the jars of Spark: use clusterctl libraries add, or another directory", dir)
	}
	staging, release, err := reserve(dir)
	if err != nil {
		return err
	}
	defer release()
	missing := missingJars(dir, sets)
	if err := h.stage(ctx, missing, staging); err != nil {
		return err
	}
	return moveJars(missing, staging, dir)
}

// reserve locks a directory if the system can, and creates an empty staging directory in it.
func reserve(dir string) (staging string, release func(), err error) {
	lock, err := os.Open(dir)
	if err != nil {
		return "", nil, err
	}
	if errors.Is(datadir.TryLock(lock), syscall.EWOULDBLOCK) {
		lock.Close()
		return "", nil, fmt.Errorf("another clusterctl libraries command is changing %s: wait for it", dir)
	}
	staging = filepath.Join(dir, stagingDir)
	if err := errors.Join(os.RemoveAll(staging), os.Mkdir(staging, 0o700)); err != nil {
		lock.Close()
		return "", nil, fmt.Errorf("cannot write to %s: %w; run the command as its owner", dir, err)
	}
	return staging, func() {
		os.RemoveAll(staging) // the next command removes what remains
		lock.Close()
	}, nil
}

// settle stores a record, and deletes the added files that none of its sets needs.
func settle(dir string, r libraries.Record) error {
	if err := r.Write(dir); err != nil {
		return err
	}
	for _, file := range r.Unused() {
		if err := os.Remove(filepath.Join(dir, file)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		r.Added = slices.DeleteFunc(r.Added, func(added string) bool { return added == file })
	}
	return r.Write(dir)
}

func moveJars(jars []libraries.Jar, from, to string) error {
	for _, j := range jars {
		if err := os.Rename(filepath.Join(from, j.File()), filepath.Join(to, j.File())); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(to)
}
