// Package diskspace reports how full a file system is.
package diskspace

import "syscall"

// Space of a file system, in bytes. Free is what ordinary users may still write.
type Space struct{ Free, Size int64 }

// Of returns the space of the file system with a path.
func Of(path string) (Space, error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(path, &st); err != nil {
		return Space{}, err
	}
	return Space{Free: int64(st.Bavail) * st.Bsize, Size: int64(st.Blocks) * st.Bsize}, nil
}

// Reserve returns the free space that users' programs leave to the machine: 256 MiB, less on a small disk.
func (s Space) Reserve() int64 { return min(256<<20, s.Size/16) }
