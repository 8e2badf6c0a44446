//go:build unix

package backup

import (
	"io/fs"
	"os"
	"syscall"
)

// chownLike gives path the owner and group of another file.
func chownLike(path string, other fs.FileInfo) error {
	owner := other.Sys().(*syscall.Stat_t)
	return os.Lchown(path, int(owner.Uid), int(owner.Gid))
}
