//go:build !linux

package diskspace

import (
	"errors"
	"io/fs"
)

// Of fails: only the daemons measure disks, and they require Linux.
func Of(path string) (Space, error) {
	return Space{}, &fs.PathError{Op: "statfs", Path: path, Err: errors.ErrUnsupported}
}

// InMemory reports false, because tmpfs and ramfs are file systems of Linux.
func InMemory(string) bool { return false }

// InDirectory fails, because it requires /proc.
func InDirectory(string, func(dir string) error) error { return errors.ErrUnsupported }
