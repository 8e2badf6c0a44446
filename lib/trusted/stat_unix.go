//go:build unix

package trusted

import (
	"io/fs"
	"syscall"
)

const hasModeBits = true

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

func isHardLink(info fs.FileInfo) bool { return info.Sys().(*syscall.Stat_t).Nlink > 1 }
