package storagedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// HandOver gives a user the files in their directory that the worker's own account has saved for them, before the
// worker could switch accounts. It does nothing for any other directory, and continues where an earlier call stopped.
//
// inUse is set if the user still has processes under that former account. The files then stay accessible to its group,
// and a later call hands over what those processes have written since.
func HandOver(dir string, to *account.Account, inUse bool) error {
	if !NeedsHandOver(dir, to, inUse) {
		return nil
	}
	h := handOver{to: to, inUse: inUse}
	err := h.tree(dir)
	if errors.Is(err, fs.ErrPermission) { // a file server ignores capabilities, but may trust root
		err = (&account.Account{}).Do(func() error { return h.tree(dir) })
	}
	if err != nil {
		return fmt.Errorf("saved files not handed over to their user's account: %w; when the user's earlier work has "+
			"ended, run chown -R %d:%d %s as root on the file server", err, to.UID, to.GID, dir)
	}
	return nil
}

// NeedsHandOver reports whether HandOver has work to do. A worker of root has never run a user's work itself.
func NeedsHandOver(dir string, to *account.Account, inUse bool) bool {
	if to == nil || os.Geteuid() == 0 {
		return false
	}
	info, err := os.Lstat(dir)
	return err == nil && info.IsDir() && handOver{to: to, inUse: inUse}.applies(info)
}

type handOver struct {
	to    *account.Account
	inUse bool
}

// applies reports whether a file belongs to the former account, or is shared with it for no reason.
func (h handOver) applies(info fs.FileInfo) bool {
	st := info.Sys().(*syscall.Stat_t)
	stillShared := h.to.Generated() && st.Uid == h.to.UID && int(st.Gid) == os.Getegid()
	isLeftShared := stillShared && !h.inUse
	return int(st.Uid) == os.Geteuid() || isLeftShared
}

// tree changes the directory itself last, since that marks the work as done.
func (h handOver) tree(dir string) error {
	parent, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer parent.Close()
	root, err := parent.OpenRoot(filepath.Base(dir))
	if err != nil {
		return err
	}
	defer root.Close()
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && name != "." && canHandOver(entry) {
			err = h.file(root, name)
		}
		if errors.Is(err, fs.ErrNotExist) { // running work has deleted it
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	return h.file(root, ".")
}

// canHandOver reports whether the owner of an entry matters for reading saved data.
func canHandOver(entry fs.DirEntry) bool { return entry.IsDir() || entry.Type().IsRegular() }

// file changes one file. The user can replace it at any time, so it is checked after it is opened. A hard link may
// lead to a file outside the directory, and is left alone.
func (h handOver) file(root *os.Root, name string) error {
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	isLinked := !info.IsDir() && info.Sys().(*syscall.Stat_t).Nlink > 1
	if isLinked || !h.applies(info) {
		return nil
	}
	const groupBits, otherBits = 0o070, 0o007
	mode := info.Mode().Perm() &^ groupBits
	if name == "." {
		mode &^= otherBits
	}
	gid := int(h.to.GID)
	if h.inUse {
		gid = os.Getegid()
		mode |= (mode >> 3) & groupBits
	}
	if err := f.Chmod(mode); err != nil {
		return err
	}
	return f.Chown(int(h.to.UID), gid)
}
