package ivycache

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// A cached file may be lost, but one that is there is never fetched again, and so must be whole.
func TestCachedFilesAreWholeAfterPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	for _, name := range []string{"linked.jar", "copied.xml"} {
		scope.Must(t, os.WriteFile(disk.Path(name), []byte(name), 0o600))
		scope.Must(t, copyFile(disk.Path(name), disk.Path("cached-"+name), int64(len(name)), true))
		scope.Must(t, atomicfile.SyncDir(disk.Path("."))) // as the kernel may do at any time
		disk.Cut()
		disk.Holds("cached-"+name, name)
	}
}
