// Package diskspace reports how full a file system is, and frees space on it.
package diskspace

// Space of a file system, in bytes. Blocks that only root may use are not counted, as in the
// percentage of df.
type Space struct{ Free, Size int64 }

// Reserve returns the free space that users' programs leave to the machine: 256 MiB, less on a small disk.
func (s Space) Reserve() int64 { return min(256<<20, s.Size/16) }

// Used returns the bytes that are not free.
func (s Space) Used() int64 { return s.Size - s.Free }

// UsedShare returns the used share, from 0 to 1.
func (s Space) UsedShare() float64 { return float64(s.Used()) / float64(max(s.Size, 1)) }
