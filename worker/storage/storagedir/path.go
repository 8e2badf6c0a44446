package storagedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// ErrInvalidPath is returned for a path that cannot be listed or removed.
var ErrInvalidPath = errors.New("invalid path")

// Relative returns a user's path relative to the storage directory dir. It must be below dir.
func Relative(dir, name string) (string, error) {
	relative := name
	if filepath.IsAbs(name) {
		relative = strings.TrimPrefix(name, filepath.Clean(dir)+"/")
	}
	if !filepath.IsLocal(relative) || strings.Contains("/"+relative+"/", "/../") {
		return "", fmt.Errorf("%w %s: it is not below the storage directory %s", ErrInvalidPath, name, dir)
	}
	return filepath.Clean(relative), nil
}

// locate returns the parent of a relative path in root, and the status of the path. It follows no symbolic
// link below root. Unlike os.Root, it needs no permission to read the directories that it passes.
func locate(root, name string) (parent *os.File, st *unix.Stat_t, err error) {
	const flags = unix.O_PATH | unix.O_DIRECTORY | unix.O_CLOEXEC
	fd, err := unix.Open(root, flags, 0)
	for part := range strings.SplitSeq(path.Dir(name), "/") {
		if err != nil {
			break
		}
		above := fd
		fd, err = unix.Openat(above, part, flags|unix.O_NOFOLLOW, 0)
		unix.Close(above)
	}
	if err == nil {
		parent, st = os.NewFile(uintptr(fd), name), new(unix.Stat_t)
		if err = unix.Fstatat(fd, path.Base(name), st, unix.AT_SYMLINK_NOFOLLOW); err == nil {
			return parent, st, nil
		}
		parent.Close()
	}
	return nil, nil, &fs.PathError{Op: "access", Path: filepath.Join(root, name), Err: err}
}

func isDir(st *unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFDIR }

func openDir(parent int, name string) (*os.File, error) {
	fd, err := unix.Openat(parent, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(fd), name), nil
}
