package diskspace

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// RemoveTree is os.RemoveAll for a tree in which an application may have left read-only directories, which
// stop a process without privileges.
func RemoveTree(path string) error {
	if err := os.RemoveAll(path); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	makeWritable(path)
	return os.RemoveAll(path)
}

// makeWritable gives their owner access to a directory and those below it, as far as it can.
func makeWritable(path string) {
	_ = InDirectory(path, func(dir string) error {
		_ = os.Chmod(dir, 0o700) // another account's directory may still be readable
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			if e.IsDir() {
				makeWritable(filepath.Join(dir, e.Name()))
			}
		}
		return err
	})
}
