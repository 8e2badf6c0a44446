package usertmp

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/lib/trusted"
)

const linkPrefix = "firesteel-tmp-"

// Link returns a short path in parent that leads to Tmp, and is the same for every call. The link
// has a directory of its own, because Linux does not follow another account's link in /tmp.
func (d Dir) Link(parent string) (string, error) {
	dir := filepath.Join(parent, fmt.Sprintf("%s%.8x", linkPrefix, sha256.Sum256([]byte(d))))
	if err := trusted.MkdirAll(dir, dirMode); err != nil {
		return "", err
	}
	link := Dir(dir).Tmp()
	if err := os.Symlink(d.Tmp(), link); err != nil {
		if target, _ := os.Readlink(link); target != d.Tmp() {
			return "", err
		}
	}
	return link, os.Chmod(dir, dirMode)
}

// RemoveDeadLinks removes the links in parent whose local directory no longer exists.
func RemoveDeadLinks(parent string) {
	dirs, _ := filepath.Glob(filepath.Join(parent, linkPrefix+"*"))
	for _, dir := range dirs {
		if d := Dir(dir); d.isOurs() {
			if _, err := os.Stat(d.Tmp()); os.IsNotExist(err) && os.Remove(d.Tmp()) == nil {
				_ = os.Remove(dir) // an empty directory is harmless
			}
		}
	}
}
