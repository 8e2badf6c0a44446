package storage

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// localLockOptions has the mount options with which a type of file system keeps POSIX locks on the client, or has none.
var localLockOptions = map[string][]string{
	"nfs":    {"nolock", "local_lock=all", "local_lock=posix"},
	"nfs4":   {"local_lock=all", "local_lock=posix"},
	"cifs":   {"nobrl"},
	"smb3":   {"nobrl"},
	"lustre": {"localflock", "noflock"},
	"gfs2":   {"localflocks"},
}

// withoutSharedLocks are the types of file systems that never pass a lock on to other hosts.
var withoutSharedLocks = []string{"fuse.sshfs", "fuse.s3fs", "fuse.gcsfuse", "fuse.rclone"}

// CheckLocks returns an error if the locks of a mount point do not exclude other hosts, whose drivers would then
// corrupt a catalog. root has the directory proc. It does not access the mount.
func CheckLocks(root, point string) error {
	table, _ := os.ReadFile(filepath.Join(root, "proc/self/mounts")) // without it, nothing is known
	var kind string
	var options []string
	for line := range strings.Lines(string(table)) { // a later mount covers an earlier one
		if fields := strings.Fields(line); len(fields) > 3 && strings.ReplaceAll(fields[1], `\040`, " ") == point {
			kind = fields[2]
			options = strings.Split(fields[3], ",")
		}
	}
	const problem = "file locks not shared: drivers on different hosts would corrupt catalogs, because "
	if slices.Contains(withoutSharedLocks, kind) {
		return fmt.Errorf(problem+"%s is of the type %s; use a file system with locks, such as NFS 4", point, kind)
	}
	for _, option := range localLockOptions[kind] {
		if slices.Contains(options, option) {
			return fmt.Errorf(problem+"%s is mounted with %s; mount it again without that option", point, option)
		}
	}
	return nil
}
