//go:build realspark

package turns

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// Deleting the lock files gives the second client what a mount with local locks would: a lock of its own.
func TestRunningHolderIsNotReplaced(t *testing.T) {
	c := newCatalog(t)
	holder := c.client("holder", spark4)
	holder.do("insert a")
	holder.do("begin b")
	scope.Must(t, os.Remove(c.path+".lock"))
	scope.Must(t, os.Remove(c.path+"/dbex.lck"))
	other := c.client("other", spark4)
	other.fails("insert c", "File locks not shared: holder has the same lock")
	holder.do("commit")
	holder.stop()
	other.expect("keys", "a b")
}

func TestFullStorageIsNamed(t *testing.T) {
	root := t.TempDir()
	if err := syscall.Mount("tmpfs", root, "tmpfs", 0, "size=32m"); errors.Is(err, syscall.EPERM) {
		t.Skip("a small file system requires root")
	} else {
		scope.Must(t, err)
	}
	t.Cleanup(func() { scope.Must(t, syscall.Unmount(root, syscall.MNT_DETACH)) })
	c := catalogIn(t, root)
	first := server(t, root, "driver-0")
	first.do("CREATE TABLE sales USING parquet AS SELECT 1 AS id")
	await(t, "the turn ends", func() bool { return c.holder() == "" })
	second := server(t, root, "driver-1")
	second.expect("VALUES (1)", "1")

	filler := filepath.Join(root, "filler")
	if err := os.WriteFile(filler, make([]byte, 32<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("error of the filler = %v, want a full disk", err)
	}
	for _, s := range []*jvm{first, second} { // Hive has started only in the first
		s.fails("SELECT * FROM sales", "Storage not writable: No space left on device")
		s.fails("DROP TABLE sales", "clusterctl storage remove")
	}
	scope.Must(t, os.Remove(filler))
	first.expect("SELECT * FROM sales", "1")
	second.do("DROP TABLE sales")
}

func TestCopyRestoresTheLastTurn(t *testing.T) {
	c := newCatalog(t)
	client := c.client("client", spark4, "-Didle=200")
	copyAfter := func(line string) os.FileInfo {
		client.do(line)
		await(t, "the turn ends", func() bool { return c.holder() == "" })
		info, err := os.Stat(c.path + "/consistent.zip")
		scope.Must(t, err)
		return info
	}
	copyAfter("insert a")
	copyAfter("keys") // its first call stores the plans of Derby's procedures
	changed := copyAfter("insert b")
	if read := copyAfter("keys"); !read.ModTime().Equal(changed.ModTime()) {
		t.Error("a turn without changes has renewed the copy")
	}
	client.do("begin c")

	restored := newCatalog(t)
	scope.Must(t, os.CopyFS(filepath.Dir(restored.path), os.DirFS(filepath.Dir(c.path))))
	scope.Must(t, os.Truncate(restored.path+"/seg0/c10.dat", 100))
	scope.Must(t, os.Rename(restored.path+"/consistent.zip", restored.path+"/restore.zip"))
	next := restored.client("next", spark4)
	next.do("insert d")
	next.stop()
	restored.client("last", spark4).expect("keys", "a b d")
}

func TestBusyDriverRenewsTheCopy(t *testing.T) {
	c := newCatalog(t)
	client := c.client("client", spark4, "-Didle=3600000", "-DlongestTurn=300")
	client.do("insert a")
	await(t, "a copy", func() bool {
		client.expect("keys", "a")
		_, err := os.Stat(c.path + "/consistent.zip")
		return err == nil
	})
}
