package jobdir

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// Prune removes the project's files from a fresh directory whose job has exited, and reports whether
// the job has written any. If it has not, the directory is removed too. If another run has entered the
// directory, Prune leaves it to the cleanup after that run.
func (d Dir) Prune() (hasOutput bool, err error) {
	trash := d.file(prunedStateDir)
	err = d.whileIdle(func() error {
		m, err := d.readManifest()
		if err != nil {
			return err
		}
		// NFS cannot remove a directory while its locks are open.
		return errors.Join(d.removeInstalled(d.removable(m)), os.RemoveAll(trash), os.Rename(d.state(""), trash))
	})
	if err := errors.Join(err, os.RemoveAll(trash)); err != nil {
		return false, err
	}
	if _, removed := os.Lstat(d.state("")); removed == nil {
		return d.HasOutput()
	}
	var empty []string // Spark creates some directories for every application
	err = filepath.WalkDir(d.Path, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if !e.IsDir() {
			hasOutput = true
			return fs.SkipAll
		}
		empty = append(empty, path)
		return nil
	})
	if hasOutput || errors.Is(err, fs.ErrNotExist) {
		return hasOutput, nil
	}
	for _, path := range slices.Backward(empty) {
		err = errors.Join(err, os.Remove(path))
	}
	return false, err
}

// Suspend is Prune for a driver that may run again. It retains the manifest, so that the next run finds the
// directory as this one has left it: input that it has consumed does not return. If that run has already
// entered the directory, Suspend does nothing and reports no output.
func (d Dir) Suspend() (hasOutput bool, err error) {
	err = d.whileIdle(func() error {
		m, err := d.readManifest()
		if err != nil {
			return err
		}
		names := d.removable(m)
		for _, name := range names {
			entry := m.Files[name]
			entry.Pruned = true
			m.Files[name] = entry
		}
		if err := errors.Join(d.retireVersion(), d.writeManifest(m)); err != nil {
			return err
		}
		if err := d.removeInstalled(names); err != nil {
			return err
		}
		hasOutput, err = d.hasWrittenFile(m)
		return err
	})
	return hasOutput, err
}

// removable returns the installed entries that are no part of the output, each before its directory.
func (d Dir) removable(m *manifest) (names []string) {
	tables := d.findTables(m, Source{})
	linked := d.findLinkTargets(m)
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(m.Files))) {
		found, _ := m.Files[name].conditionAt(d.file(name)) // what cannot be read counts as written
		if found == intact && filepath.IsLocal(name) && !tables.contain(name) && !linked.contain(name) {
			names = append(names, name)
		}
	}
	return names
}

func (d Dir) removeInstalled(names []string) (err error) {
	for _, name := range names {
		err = errors.Join(err, d.remove(name))
	}
	_ = syscall.Rmdir(Home(d.Path)) // it fails unless the directory is empty
	return errors.Join(err, os.RemoveAll(d.file(bytecodeDir)))
}
