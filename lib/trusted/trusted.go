// Package trusted checks that a path with a predictable name does not lead through a file that another
// account has planted. The sticky bit of a directory such as /tmp keeps accounts from replacing each
// other's files, but not from taking a name first.
//
// Root, this process's account, a directory's owner and the members of its group are trusted with the
// directory: an administrator has chosen them.
//
// Windows has access control lists instead of UIDs and mode bits, so every path passes there.
package trusted

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

// ErrUntrusted is returned for a path that another account controls.
var ErrUntrusted = errors.New("insecure path")

// maxLinks is the number of symbolic links that Linux follows in one path.
const maxLinks = 40

// Check returns ErrUntrusted if a path leads through an entry of a world-writable directory that another
// account owns, or that is a hard link. It follows symbolic links, and ignores what does not exist.
func Check(path string) error {
	return walk(path, func(entry string, info, parent fs.FileInfo) error {
		switch {
		case !WorldWritable(parent):
		case isForeign(entry, info, parent):
			return fmt.Errorf("%w %s: it belongs to UID %d, and any account can create it in %s; remove it, run "+
				"chown -h %d on it if you trust it, or use another path", ErrUntrusted, entry, Owner(info),
				filepath.Dir(entry), os.Geteuid())
		case !info.IsDir() && isHardLink(info):
			return fmt.Errorf("%w %s: it is a hard link, and any account can create it in %s; remove it",
				ErrUntrusted, entry, filepath.Dir(entry))
		}
		return nil
	})
}

// CheckEntries is Check for a directory and for each entry in it.
func CheckEntries(dir string) error {
	if err := Check(dir); err != nil {
		return err
	}
	if info, err := os.Stat(dir); err != nil || !WorldWritable(info) {
		return nil //nolint:nilerr // the caller's use of the directory reports that
	}
	entries, _ := os.ReadDir(dir) // likewise
	for _, e := range entries {
		if err := Check(filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// MkdirAll is os.MkdirAll for a path that passes Check.
func MkdirAll(dir string, perm fs.FileMode) error { return mkdirAll(dir, perm, os.MkdirAll) }

// MkdirAllDurable is atomicfile.MkdirAll for a path that passes Check.
func MkdirAllDurable(dir string, perm fs.FileMode) error {
	return mkdirAll(dir, perm, atomicfile.MkdirAll)
}

func mkdirAll(dir string, perm fs.FileMode, create func(string, fs.FileMode) error) error {
	if err := Check(dir); err != nil {
		return err
	}
	if err := create(dir, perm); err != nil {
		return err
	}
	return Check(dir) // another account may have been faster
}

// PrivateVolumesVariable, if "true", declares that no other account can reach this process's directories.
// That holds in a Kubernetes pod, whose volumes are often world-writable and belong to root.
const PrivateVolumesVariable = "FIRESTEEL_PRIVATE_VOLUMES"

// geteuid is replaced in tests.
var geteuid = os.Geteuid

// volumesArePrivate reports whether PrivateVolumesVariable applies. Root may run other accounts itself.
func volumesArePrivate() bool {
	return geteuid() != 0 && os.Getenv(PrivateVolumesVariable) == "true"
}

// CheckStable returns ErrUntrusted if any account can replace a part of a path after it has been checked.
func CheckStable(path string) error {
	if volumesArePrivate() {
		return nil
	}
	return walk(path, func(entry string, _, parent fs.FileInfo) error {
		if WorldWritable(parent) && parent.Mode()&fs.ModeSticky == 0 {
			return fmt.Errorf("%w %s: it is world-writable; run chmod +t or chmod o-w on it", ErrUntrusted,
				filepath.Dir(entry))
		}
		return nil
	})
}

// CheckPrivate is CheckStable for an existing directory in which not every account may create files.
func CheckPrivate(dir string) error {
	if info, err := os.Stat(dir); err == nil && WorldWritable(info) && !volumesArePrivate() {
		return fmt.Errorf("%w %s: it is world-writable; run chmod o-w on it, or use a subdirectory", ErrUntrusted, dir)
	}
	return CheckStable(dir)
}

// Owner returns the UID of a file. On Windows it returns -1, as os.Geteuid does.
func Owner(info fs.FileInfo) int { return owner(info) }

// Own reports whether a file belongs to this process's account or to root.
func Own(info fs.FileInfo) bool { return Owner(info) == 0 || Owner(info) == os.Geteuid() }

// WorldWritable reports whether every account can write to a file.
func WorldWritable(info fs.FileInfo) bool { return hasModeBits && info.Mode().Perm()&0o002 != 0 }

// OnlyWritableBy reports whether a file belongs to an account, and no other can write to it.
func OnlyWritableBy(info fs.FileInfo, uid int) bool {
	return Owner(info) == uid && info.Mode().Perm()&0o022 == 0
}

// walk calls visit for each directory entry that the kernel looks up to resolve a path, up to the first
// that cannot be examined. Using the path fails there too.
func walk(path string, visit func(entry string, info, parent fs.FileInfo) error) error {
	if !hasModeBits {
		return nil
	}
	if !filepath.IsAbs(path) {
		cwd, err := os.Getwd()
		if err != nil {
			return err
		}
		path = cwd + "/" + path // not cleaned: .. after a link leads to the parent of its target
	}
	dir, rest := "/", strings.Split(path, "/")
	for links := 0; len(rest) > 0 && links <= maxLinks; {
		name, entry := rest[0], filepath.Join(dir, rest[0])
		if rest = rest[1:]; name == "" || name == "." || name == ".." {
			dir = entry
			continue
		}
		parent, errParent := os.Stat(dir)
		info, err := os.Lstat(entry)
		if errParent != nil || err != nil {
			break
		}
		if err := visit(entry, info, parent); err != nil {
			return err
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			dir = entry
			continue
		}
		target, err := os.Readlink(entry)
		if err != nil {
			return err
		}
		if links++; filepath.IsAbs(target) {
			dir = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return nil
}
