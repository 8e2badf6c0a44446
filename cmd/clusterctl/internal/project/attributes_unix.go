//go:build !windows

package project

import (
	"io/fs"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
	"golang.org/x/sys/unix"
)

// statAttributes also returns when the file or its status was last changed, which no program can set.
func statAttributes(path string) (_ fileattrs.Attributes, changed int64, err error) {
	var status unix.Stat_t
	if err := unix.Stat(path, &status); err != nil {
		return fileattrs.Attributes{}, 0, &fs.PathError{Op: "stat", Path: path, Err: err}
	}
	mode := fs.FileMode(status.Mode).Perm()
	return fileattrs.Attributes{Modified: status.Mtim.Nano(), Mode: mode}, status.Ctim.Nano(), nil
}
