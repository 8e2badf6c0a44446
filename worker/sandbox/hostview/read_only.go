package hostview

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// CheckReadOnly returns why this process cannot use [ReadOnly], or nil.
func CheckReadOnly() error {
	if missing := missingCapabilities(); len(missing) > 0 {
		return fmt.Errorf("it is not privileged, and lacks %s", strings.Join(missing, " and "))
	}
	return OnOwnThread(detach)
}

// ReadOnly makes a copy of a namespace, or of the host's if base is nil, in which some files and directories can be
// neither changed nor removed. Missing paths are skipped. They are looked up as the account uid, because a file server
// may deny root.
func ReadOnly(base *os.File, paths []string, uid int) (*os.File, error) {
	return newNamespace(func() error {
		if base != nil {
			if err := enter(base); err != nil {
				return err
			}
		}
		if err := detach(); err != nil {
			return err
		}
		own, _ := unix.SetfsuidRetUid(uid) // it reports no errors; the thread keeps the capability to mount
		defer func() { _, _ = unix.SetfsuidRetUid(own) }()
		for _, path := range paths {
			if err := makeReadOnly(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return nil
	})
}

// makeReadOnly mounts a path on itself. The account chooses where that leads, so the new mount must uncover nothing,
// and must not lift a restriction of the former one.
func makeReadOnly(path string) error {
	if err := mount(path, path, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
		return err
	}
	const restrictions = unix.MS_RDONLY | unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	return mount("", path, "", unix.MS_BIND|unix.MS_REMOUNT|restrictions, "")
}
