// Package powerloss tests that acknowledged writes are durable. A test writes to a Disk with the
// product's code, cuts the power, and reads again:
//
//	disk := powerloss.Mount(t)
//	store := Open(disk.Path("new/store"))
//	store.Put(record)
//	disk.Cut(store.Close)
//	// Open(disk.Path("new/store")) must have the record.
//
// The disk keeps only what POSIX guarantees: see package diskfault. A test binary that imports this
// package needs no call in its TestMain.
package powerloss

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/diskfault"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func init() { diskfault.ServeIfAsked() }

// working is a disk without errors. It is slow, so that a sync which is started in the background, and
// not awaited, does not finish before the power is cut.
var working = diskfault.Faults{Slow: 10 * time.Millisecond}

// Disk is a directory on a disk that can lose power.
type Disk struct {
	t    *testing.T
	disk *diskfault.Disk
	dir  string
}

// Mount returns an empty disk for the rest of the test. It skips the test without root or FUSE.
func Mount(t *testing.T) *Disk {
	t.Helper()
	dir := t.TempDir()
	disk, err := diskfault.Mount(diskfault.Config{
		Backing: filepath.Join(dir, "backing"), Point: filepath.Join(dir, "disk"),
	})
	if errors.Is(err, diskfault.ErrUnavailable) {
		t.Skip(err)
	}
	scope.Must(t, err)
	t.Cleanup(disk.Close)
	scope.Must(t, disk.Set(working))
	return &Disk{t: t, disk: disk, dir: disk.Point}
}

// Path returns the path of a name on the disk.
func (d *Disk) Path(name string) string { return filepath.Join(d.dir, name) }

// Prepare calls a function that creates the initial files of a test, and makes all files durable.
func (d *Disk) Prepare(create func() error) {
	d.t.Helper()
	scope.Must(d.t, d.disk.Clear())
	scope.Must(d.t, create())
	scope.Must(d.t, filepath.WalkDir(d.disk.Point, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.Type() == fs.ModeSymlink {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close())
	}))
	scope.Must(d.t, d.disk.Set(working))
}

// Cut loses everything that was not synced. It calls the functions that close the test's open files
// after the disk has stopped working, so that they cannot save anything, and ignores their errors.
func (d *Disk) Cut(closers ...func() error) {
	d.t.Helper()
	scope.Must(d.t, d.disk.Set(diskfault.Faults{Err: syscall.EIO}))
	for _, closeFiles := range closers {
		_ = closeFiles()
	}
	d.restart(0)
}

func (d *Disk) restart(seed uint64) {
	d.t.Helper()
	_, err := d.disk.PowerLoss(seed)
	scope.Must(d.t, err)
	scope.Must(d.t, d.disk.Set(working))
}

// FailSync calls a function while the disk stops working at its nth sync, and returns its result.
// Nothing is lost yet, as if the process had been killed there.
func (d *Disk) FailSync(n int, write func() error) error {
	d.t.Helper()
	scope.Must(d.t, d.disk.Set(diskfault.Faults{Err: syscall.EIO, ErrFromSync: n}))
	err := write()
	scope.Must(d.t, d.disk.Set(working))
	return err
}

// AtEachSync tests the order of an operation's syncs. It cuts the power during the first sync, then
// during the second, and so on until the operation succeeds. The unsynced changes reach the disk out
// of order. Each round calls start with an empty directory, then write, and after the cut check.
func AtEachSync(t *testing.T, start func(*Disk) (write func() error, check func())) {
	t.Helper()
	const maxSyncs = 50
	whole := Mount(t)
	for n := 1; ; n++ {
		d := &Disk{t: t, disk: whole.disk, dir: whole.Path(fmt.Sprint("sync-", n))}
		d.Prepare(func() error { return os.Mkdir(d.dir, 0o700) })
		write, check := start(d)
		err := d.FailSync(n, write)
		d.restart(uint64(n))
		scope.Must(t, d.disk.Clear())
		check()
		switch {
		case t.Failed():
			t.Fatalf("the power was cut at sync %d", n)
		case err == nil && n == 1:
			t.Fatal("the operation succeeded although its first sync failed, or it has none")
		case err == nil:
			return
		case n == maxSyncs:
			t.Fatalf("the operation never succeeds: %v", err)
		}
	}
}

// Holds checks the content of a file.
func (d *Disk) Holds(name, want string) {
	d.t.Helper()
	if got, err := os.ReadFile(d.Path(name)); err != nil || string(got) != want {
		d.t.Errorf("after the power loss, %s = %.100q, %v; want %.100q", name, got, err, want)
	}
}

// Lacks checks that a name does not exist.
func (d *Disk) Lacks(name string) {
	d.t.Helper()
	if _, err := os.Lstat(d.Path(name)); !errors.Is(err, fs.ErrNotExist) {
		d.t.Errorf("after the power loss, %s exists (error: %v)", name, err)
	}
}
