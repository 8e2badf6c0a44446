package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// SyncName makes the creation, renaming or removal of path durable, by syncing its parent. It does
// nothing if the caller may not read the parent, or if the file system cannot sync directories.
func SyncName(path string) error {
	parent := filepath.Join(path, "..") // unlike filepath.Dir, also for "." and after a final slash
	err := SyncDir(parent)
	unsupported := errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) ||
		errors.Is(err, syscall.EROFS)
	if unsupported || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// MkdirAll is os.MkdirAll for a directory that will hold durable files. It syncs the names of the
// parents that it creates, and that of dir in any case, because its creator may not have done so.
func MkdirAll(dir string, perm fs.FileMode) error {
	names := []string{dir}
	for parent := filepath.Join(dir, ".."); isMissing(parent); parent = filepath.Join(parent, "..") {
		if parent == names[len(names)-1] { // a missing drive on Windows
			break
		}
		names = append(names, parent)
	}
	if err := os.MkdirAll(dir, perm); err != nil {
		return err
	}
	for _, name := range names {
		if err := SyncName(name); err != nil {
			return err
		}
	}
	return nil
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// Remove deletes a file if it exists. A power failure does not bring it back.
func Remove(path string) error {
	err := os.Remove(path)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = SyncName(path)
	}
	if errors.Is(err, fs.ErrNotExist) { // the directory is missing too
		return nil
	}
	return err
}
