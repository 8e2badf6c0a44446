//go:build !linux

package detached

import (
	"io/fs"
	"os"
)

// Only workers and their drivers use a spool, and they require Linux.

func isLocked(*os.File) bool { return false }

func sameOwner(_, _ fs.FileInfo) bool { return false }
