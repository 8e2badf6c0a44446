package jobdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// HasOutput reports whether a job has written, moved or deleted a file. It reads no contents, so it can be
// repeated while a job is running.
func (d Dir) HasOutput() (bool, error) {
	m, err := d.readManifest()
	if err != nil {
		return false, err
	}
	if hasFile, err := d.hasWrittenFile(m); hasFile || err != nil {
		return hasFile, err
	}
	return d.lacksInstalledFile(m), nil
}

// HasConsumedInput reports whether a job has moved or deleted a file of the project. Only the manifest shows that.
func (d Dir) HasConsumedInput() (bool, error) {
	m, err := d.readManifest()
	return err == nil && d.lacksInstalledFile(m), err
}

func (d Dir) lacksInstalledFile(m *manifest) bool {
	for name, entry := range m.Files {
		if _, err := os.Lstat(d.file(name)); errors.Is(err, fs.ErrNotExist) && !entry.Pruned {
			return true
		}
	}
	return false
}

func (d Dir) hasWrittenFile(m *manifest) (found bool, err error) {
	err = d.walkWritten(m, func(fs.FileInfo) bool { found = true; return false })
	return found, err
}

// walkWritten calls visit for the files that jobs have written, until it returns false. It judges by their times.
func (d Dir) walkWritten(m *manifest, visit func(fs.FileInfo) bool) error {
	return filepath.WalkDir(d.Path+"/", func(path string, e fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, d.Path+"/")
		var info fs.FileInfo
		if err == nil && !e.IsDir() {
			info, err = e.Info()
		}
		switch {
		case errors.Is(err, fs.ErrNotExist): // a running job has removed it
			return nil
		case err != nil:
			return err
		case e.IsDir() && (name == stateDir || e.Name() == bytecodeDir || isHomeCache(name)):
			return fs.SkipDir
		case e.IsDir():
			return nil
		}
		entry, isInstalled := m.Files[name]
		isIntact := isInstalled && (!info.Mode().IsRegular() || entry.hasTime(info.ModTime()))
		if isIntact || visit(info) {
			return nil
		}
		return fs.SkipAll
	})
}
