//go:build unix

package limits

import "syscall"

// maxOpenFiles returns the number of files that this process may open.
func maxOpenFiles() (n uint64, limited bool) {
	var files syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files)
	return files.Cur, err == nil
}
