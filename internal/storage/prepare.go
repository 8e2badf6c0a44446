package storage

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

// ErrMissing means that the shared storage is not mounted on this host.
var ErrMissing = errors.New("storage directory not found")

// Check returns an error that wraps ErrMissing unless dir is a directory. It blocks while the mount hangs.
func Check(dir string) error {
	statfs(dir) // reaches an NFS server, whereas Stat may use the client's cache
	if _, err := os.Stat(dir + "/."); err != nil {
		return fmt.Errorf("%w: %s (%w); mount it on this worker, or correct %s", ErrMissing, dir, errors.Unwrap(err),
			Setting)
	}
	if IsUnmounted(dir) {
		return fmt.Errorf("%w: %s is not mounted; see systemctl status %[2]s on this worker", ErrMissing, dir)
	}
	return nil
}

// MountUnitFile is the systemd unit with which clusterd setup mounts the cluster's NFS export.
const MountUnitFile = "/etc/systemd/system/mnt-firesteel.mount"

// MountsExport reports whether the contents of MountUnitFile have an export.
func MountsExport(unit []byte, export string) bool {
	return bytes.Contains(unit, []byte("\nWhat="+export+"\n"))
}

// UnmountedMarker is a file that clusterd setup puts into a mount point, where the mount hides it.
const UnmountedMarker = ".firesteel-unmounted"

// IsUnmounted reports whether a directory shows its UnmountedMarker.
func IsUnmounted(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, UnmountedMarker))
	return err == nil
}

// IsInUse reports whether ID or Prepare has succeeded for a directory, on any host.
func IsInUse(dir string) bool {
	_, noID := os.Lstat(filepath.Join(dir, idFile))
	_, noUsers := os.Lstat(filepath.Join(dir, Users))
	return noID == nil || noUsers == nil
}

// usersMode lets every account create its own directory, but neither list nor rename those of others.
const usersMode = 0o733 | fs.ModeSticky

// Prepare creates the parent of the users' directories. It never creates dir, and follows no link in it.
func Prepare(dir string) error {
	if err := Check(dir); err != nil {
		return err
	}
	path := filepath.Join(dir, Users)
	made := fs.ErrExist
	if _, err := os.Lstat(path); err != nil { // an NFS server can deny the creation of an entry that exists
		made = os.Mkdir(path, 0o700)
	}
	if made != nil && !errors.Is(made, fs.ErrExist) {
		return made
	}
	if made != nil {
		if info, err := os.Lstat(path); err != nil || !info.IsDir() {
			return fmt.Errorf("%s is not a directory: move it away", path)
		}
		return nil
	}
	f, err := os.OpenFile(path, os.O_RDONLY|onlyDirectory|noFollow, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return cmp.Or(f.Chmod(usersMode), atomicfile.SyncName(path))
}

const (
	idFile    = ".firesteel-id"
	maxIDSize = 64
)

// ID returns a random text that is stored in dir, and creates it if necessary. Workers that get different
// results do not share the directory, as if one of them has only the empty mount point.
func ID(dir string) (string, error) {
	path := filepath.Join(dir, idFile)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		if err := createID(path); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", err
		}
	}
	f, err := os.OpenFile(path, os.O_RDONLY|noFollow|syscall.O_NONBLOCK, 0)
	if err != nil {
		return "", err
	}
	defer f.Close()
	id, err := io.ReadAll(io.LimitReader(f, maxIDSize))
	return fmt.Sprintf("%x", id), err
}

// createID links a complete file to path, since all workers are examined at the same time.
func createID(path string) error {
	f, err := os.CreateTemp(filepath.Split(path))
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(rand.Text())
	if err := errors.Join(err, f.Chmod(0o644), f.Sync(), f.Close()); err != nil {
		return err
	}
	return cmp.Or(os.Link(f.Name(), path), atomicfile.SyncName(path))
}

// NotShared begins the error of a worker that has only a local storage directory.
const NotShared = "no shared storage"
