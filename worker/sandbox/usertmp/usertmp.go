// Package usertmp manages the temporary directories that belong to a Unix account on a worker, and
// outlast its processes and the worker:
//
//	LOCAL_DIR/tmp-ACCOUNT/          belongs to the worker, so the account cannot replace its entries
//	LOCAL_DIR/tmp-ACCOUNT/tmp/      TMPDIR, or /tmp in the private view
//	LOCAL_DIR/tmp-ACCOUNT/var-tmp/  /var/tmp in the private view
//
// The path is the same on all workers with the same local directories. Like a path in /tmp, one that
// a driver derives from it is therefore writable for executors on other hosts.
package usertmp

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

const (
	prefix  = "tmp-"
	dirMode = 0o711
)

// Dir is the absolute path of LOCAL_DIR/tmp-ACCOUNT.
type Dir string

// Part is a directory in which the account writes.
type Part struct{ Path, InView string }

// Tmp returns the directory for TMPDIR.
func (d Dir) Tmp() string { return filepath.Join(string(d), "tmp") }

// Parts returns the directories that replace /tmp and /var/tmp.
func (d Dir) Parts() []Part {
	return []Part{{d.Tmp(), "/tmp"}, {filepath.Join(string(d), "var-tmp"), "/var/tmp"}}
}

var ownName = sync.OnceValue(func() string {
	uid := strconv.Itoa(os.Geteuid())
	if u, err := user.LookupId(uid); err == nil {
		return u.Username // unlike its UID, the name of a service account is the same on all hosts
	}
	return uid
})

func nameOf(a *account.Account) string {
	switch {
	case a == nil:
		return prefix + storage.Name(ownName())
	case a.Generated():
		return fmt.Sprint(prefix, a.UID)
	}
	return prefix + storage.Name(a.String())
}

// Open returns the directory of an account. If there is none, it creates one in the first usable
// local directory.
func Open(localDirs []string, a *account.Account) (Dir, error) {
	var existing, missing []Dir
	for _, parent := range localDirs {
		if d := Dir(filepath.Join(parent, nameOf(a))); d.isOurs() {
			existing = append(existing, d)
		} else {
			missing = append(missing, d)
		}
	}
	var errs []error
	for _, d := range slices.Concat(existing, missing) {
		err := d.Restore(a)
		if err == nil {
			return d, nil
		}
		errs = append(errs, err)
	}
	return "", fmt.Errorf("create the user's temporary directory: %w", errors.Join(errs...))
}

// Restore creates what is missing of the directory.
func (d Dir) Restore(a *account.Account) error {
	if err := trusted.MkdirAll(string(d), dirMode); err != nil {
		return err
	}
	return d.Pin(func(pinned Dir) error { return pinned.makeParts(a) })
}

// Pin calls f with a path of the directory that stays valid, or fails if the worker has not created
// the directory. An account that owns the local directory can replace it with a link at any time.
func (d Dir) Pin(f func(pinned Dir) error) error {
	foreign := fmt.Errorf("%w %s: the worker has not created it; move it away", trusted.ErrUntrusted, d)
	err := diskspace.InDirectory(string(d), func(path string) error {
		if !Dir(path + "/.").isOurs() {
			return foreign
		}
		return f(Dir(path))
	})
	if errors.Is(err, syscall.ENOTDIR) {
		return foreign
	}
	return err
}

func (d Dir) makeParts(a *account.Account) error {
	if err := os.Chmod(string(d), dirMode); err != nil { // whatever the umask is
		return err
	}
	for _, part := range d.Parts() {
		if err := os.Mkdir(part.Path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err := a.Give(part.Path); err != nil {
			return err
		}
	}
	return nil
}

func (d Dir) isOurs() bool {
	info, err := os.Lstat(string(d))
	return err == nil && info.IsDir() && trusted.Own(info) && info.Mode().Perm()&^dirMode == 0
}

// List returns the directories of all accounts. It skips local directories that it cannot read.
func List(localDirs []string) (all []Dir) {
	for _, parent := range localDirs {
		entries, _ := os.ReadDir(parent)
		for _, e := range entries {
			d := Dir(filepath.Join(parent, e.Name()))
			if strings.HasPrefix(e.Name(), prefix) && d.Exists() {
				all = append(all, d)
			}
		}
	}
	return all
}

// Exists reports whether the directory is complete and belongs to the worker.
func (d Dir) Exists() bool { return d.isOurs() && !slices.ContainsFunc(d.Parts(), Part.missing) }

func (p Part) missing() bool {
	info, err := os.Lstat(p.Path)
	return err != nil || !info.IsDir()
}
