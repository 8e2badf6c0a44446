package machine

import (
	"errors"
	"os"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"golang.org/x/sys/unix"
)

// examineHost adds the disks, the resource limits and the memory to a report.
func (c *Config) examineHost(out *clusterpb.MachineReport) {
	for _, d := range c.Dirs {
		out.Disks = append(out.Disks, examineDisk(d))
	}
	out.OpenFiles, out.Processes = limit(unix.RLIMIT_NOFILE), limit(unix.RLIMIT_NPROC)
	out.OpenFilesUsed = openFiles()
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err == nil {
		out.MemoryBytes = int64(info.Totalram) * int64(info.Unit)
	}
}

// limit returns the hard limit of a resource, to which Go programs and JVMs raise their own; 0 if it
// is not known.
func limit(resource int) uint64 {
	var l unix.Rlimit
	if unix.Getrlimit(resource, &l) != nil {
		return 0
	}
	return l.Max
}

// openFiles returns how many descriptors this process has open; 0 if that is not known.
func openFiles() uint64 {
	entries, err := os.ReadDir("/proc/self/fd")
	if errors.Is(err, unix.EMFILE) {
		return limit(unix.RLIMIT_NOFILE)
	}
	return uint64(len(entries))
}

// examineDisk reports the space that processes without privileges can still use.
func examineDisk(d Dir) *clusterpb.Disk {
	out := &clusterpb.Disk{Purpose: d.Purpose, Dir: d.Path, InMemory: diskspace.InMemory(d.Path)}
	var st unix.Statfs_t
	if err := unix.Statfs(d.Path, &st); err != nil {
		out.Problem = "cannot be checked: " + err.Error()
		return out
	}
	block := int64(st.Frsize)
	out.FreeBytes, out.TotalBytes = int64(st.Bavail)*block, int64(st.Blocks-st.Bfree+st.Bavail)*block
	err := unix.Access(d.Path, unix.W_OK|unix.X_OK)
	switch {
	case st.Flags&unix.ST_RDONLY != 0:
		out.Problem = "the file system is mounted read-only"
	case err != nil:
		out.Problem = "not writable: " + err.Error()
	case st.Files > 0 && st.Ffree == 0:
		out.Problem = "the file system has no free inodes"
	}
	return out
}
