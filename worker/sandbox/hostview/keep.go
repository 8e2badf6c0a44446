package hostview

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// keptSuffix names the directory, next to a private one, with an empty file for each entry that is
// the host's. All views of the private directory keep these entries, so that an executor writes to
// the same place as its driver, which alone knows settings such as the warehouse.
const keptSuffix = ".kept"

// IsKept reports whether a top-level entry of a private directory is only a mount point. Deleting it
// would detach the mount from running processes.
func IsKept(path string) bool {
	_, err := os.Lstat(filepath.Join(filepath.Dir(path)+keptSuffix, filepath.Base(path)))
	return err == nil
}

// keepAll makes entries of the covered directory host appear in target: the named ones, and those
// that earlier views of the private directory have kept.
func keepAll(host, target, private string, names []string) error {
	records := private + keptSuffix
	earlier, _ := os.ReadDir(records) // missing until the first entry is kept
	for _, e := range earlier {
		names = append(names, e.Name())
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		point, record := filepath.Join(target, name), filepath.Join(records, name)
		err := keep(filepath.Join(host, name), point)
		switch {
		case err == nil:
			err = errors.Join(os.MkdirAll(records, 0o700), os.WriteFile(record, nil, 0o600))
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, errOccupied):
			if err = nil; os.Remove(record) == nil {
				removeMountPoint(point)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// removeMountPoint removes an entry unless it has contents.
func removeMountPoint(path string) {
	if info, err := os.Lstat(path); err == nil && (!info.Mode().IsRegular() || info.Size() == 0) {
		_ = os.Remove(path) // fails for a directory that is not empty
	}
}

// errOccupied means that a mount would hide the user's own files.
var errOccupied = errors.New("mount point is in use")

// keep makes a covered file or directory appear at target, with the mounts below it. A symbolic link
// is copied, not followed: its target may be in a directory that the process cannot enter.
func keep(source, target string) error {
	f, err := openPath(source, unix.O_NOFOLLOW)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		return copyLink(source, target)
	}
	point, err := openMountPoint(target, info.IsDir())
	if err != nil {
		return err
	}
	defer point.Close()
	return mount(pathOf(f), pathOf(point), "", unix.MS_BIND|unix.MS_REC, "")
}

func copyLink(source, target string) error {
	link, err := os.Readlink(source)
	if err != nil {
		return err
	}
	if old, err := os.Readlink(target); err == nil && old != link {
		_ = unix.Unlink(target) // a failure is noticed below
	}
	if err = os.Symlink(link, target); !errors.Is(err, fs.ErrExist) {
		return err
	}
	if now, _ := os.Readlink(target); now != link {
		return errOccupied
	}
	return nil
}

// openMountPoint creates or reuses an empty file or directory. The user's other processes can
// replace it at any time, so it follows no link.
func openMountPoint(path string, isDir bool) (point *os.File, err error) {
	if isDir {
		err = unix.Mkdir(path, 0o700)
	} else {
		err = unix.Mknod(path, unix.S_IFREG|0o600, 0)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, &fs.PathError{Op: "create mount point", Path: path, Err: err}
	}
	if point, err = openPath(path, unix.O_NOFOLLOW); err != nil {
		return nil, err
	}
	info, err := point.Stat()
	if err == nil && !isDir && info.Mode().IsRegular() && info.Size() == 0 {
		return point, nil
	}
	if err == nil && isDir && info.IsDir() {
		if entries, err := os.ReadDir(pathOf(point)); err == nil && len(entries) == 0 {
			return point, nil
		}
	}
	point.Close()
	return nil, errOccupied
}
