package storage

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestMountsWithLocalLocksAreRejected(t *testing.T) {
	for _, c := range []struct{ table, want string }{
		{table: `files:/a /mnt/a\040b nfs4 rw,vers=4.2,local_lock=none 0 0`},
		{table: `files:/a /mnt/a\040b nfs rw,vers=3,local_lock=flock 0 0`},
		{table: `files:/a /mnt/other nfs rw,nolock,local_lock=all 0 0`},
		{table: `files:/a /mnt/a\040b nfs rw,nolock 0 0` + "\n" + `files:/a /mnt/a\040b nfs4 rw 0 0`},
		{table: `files:/a /mnt/a\040b nfs rw,vers=3,nolock,local_lock=all 0 0`, want: "mounted with nolock"},
		{table: `files:/a /mnt/a\040b nfs4 rw,local_lock=posix 0 0`, want: "mounted with local_lock=posix"},
		{table: `//files/a /mnt/a\040b cifs rw,nobrl 0 0`, want: "mounted with nobrl"},
		{table: `files:/a /mnt/a\040b fuse.sshfs rw 0 0`, want: "of the type fuse.sshfs"},
	} {
		root := t.TempDir()
		scope.Must(t, os.MkdirAll(filepath.Join(root, "proc/self"), 0o700))
		scope.Must(t, os.WriteFile(filepath.Join(root, "proc/self/mounts"), []byte(c.table), 0o600))
		err := CheckLocks(root, "/mnt/a b")
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: error = %v, want %q", c.table, err, c.want)
		}
	}
}
