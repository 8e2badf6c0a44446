package trusted

import "io/fs"

// hasModeBits is false because Go reports every writable file as 0666, whoever can access it.
const hasModeBits = false

func owner(fs.FileInfo) int { return -1 }

func isHardLink(fs.FileInfo) bool { return false }
