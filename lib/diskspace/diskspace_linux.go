package diskspace

import (
	"io/fs"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// Of returns the space of the file system with a path.
func Of(path string) (Space, error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(path, &st); err != nil {
		return Space{}, &fs.PathError{Op: "statfs", Path: path, Err: err}
	}
	return Space{Free: int64(st.Bavail) * st.Frsize, Size: int64(st.Blocks-st.Bfree+st.Bavail) * st.Frsize}, nil
}

// InMemory reports whether a path is on a tmpfs or ramfs, whose files count as the memory of their writer.
func InMemory(path string) bool {
	var st unix.Statfs_t
	if unix.Statfs(path, &st) != nil {
		return false
	}
	kind := uint32(st.Type)
	return kind == unix.TMPFS_MAGIC || kind == unix.RAMFS_MAGIC
}

// InDirectory calls f with a path that keeps leading to a directory even if its owner replaces it with a
// symbolic link meanwhile. It returns an error if the last element of path is a link already.
func InDirectory(path string, f func(dir string) error) error {
	dir, err := os.OpenFile(path, unix.O_PATH|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	return f("/proc/self/fd/" + strconv.Itoa(int(dir.Fd())))
}
