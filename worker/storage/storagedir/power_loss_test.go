package storagedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/diskfault"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

func storageOn(t *testing.T) *powerloss.Disk {
	disk := powerloss.Mount(t)
	disk.Prepare(func() error {
		return errors.Join(os.Mkdir(disk.Path("users"), 0o700), os.MkdirAll(disk.Path("groups/sales"), 0o700))
	})
	return disk
}

func TestUploadsAndRemovalsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, deadline := storageOn(t), time.Now().Add(time.Hour)
	write := func(name string, w *clusterpb.StorageWrite) {
		_, err := Write(disk.Path("."), name, w, deadline)
		scope.Must(t, err)
	}
	for i, name := range []string{"users/ana/f", "users/ana/f", "users/ana/new/deep/f", "groups/sales/new/f"} {
		write(name, &clusterpb.StorageWrite{Data: []byte("upload ")})
		write(name, &clusterpb.StorageWrite{Offset: 7, Data: fmt.Append(nil, i), Last: true})
		disk.Cut()
		disk.Holds(name, fmt.Sprint("upload ", i))
	}

	write("users/ana/empty", &clusterpb.StorageWrite{Directory: true})
	disk.Cut()
	if _, err := os.Stat(disk.Path("users/ana/empty")); err != nil {
		t.Error(err)
	}

	_, err := Remove(disk.Path("."), "users/ana/new", true, deadline)
	scope.Must(t, err)
	disk.Cut()
	disk.Lacks("users/ana/new")
}

// The first attempt at the last chunk ends at one of its syncs, and may leave the file under its name.
func TestRetriedUploadSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk, deadline := storageOn(t), time.Now().Add(time.Hour)
	for n, failed := 1, true; failed; n++ {
		name := fmt.Sprint("groups/sales/", n)
		first, err := Write(disk.Path("."), name, &clusterpb.StorageWrite{Data: []byte("a")}, deadline)
		scope.Must(t, err)
		finish := func() error {
			last := &clusterpb.StorageWrite{Offset: 1, Data: []byte("b"), Last: true, Inode: first.GetInode()}
			_, err := Write(disk.Path("."), name, last, deadline)
			return err
		}
		if failed = disk.FailSync(n, finish) != nil; failed {
			scope.Must(t, finish())
		}
		disk.Cut()
		disk.Holds(name, "ab")
	}
}

// The first attempt at a file ends at one of its syncs, and may leave the directories that it has created.
func TestDirectoriesOfARetriedUploadSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, deadline := storageOn(t), time.Now().Add(time.Hour)
	for n, failed := 1, true; failed; n++ {
		name := fmt.Sprint("users/user", n, "/new/deep/f")
		write := func() error {
			_, err := Write(disk.Path("."), name, &clusterpb.StorageWrite{Data: []byte("a"), Last: true}, deadline)
			return err
		}
		if failed = disk.FailSync(n, write) != nil; failed {
			scope.Must(t, write())
		}
		disk.Cut()
		disk.Holds(name, "a")
	}
}

// A user's account cannot read the parent of its directory, and so cannot sync it.
func TestFirstUploadOfAnAccountSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk, ana := powerloss.Mount(t), &account.Account{UID: 70001, GID: 70001}
	root := disk.Path(".")
	disk.Prepare(func() error {
		return errors.Join(os.Chmod(filepath.Dir(filepath.Dir(root)), 0o711), os.Chmod(root, 0o755),
			storage.Prepare(root))
	})
	scope.Must(t, ana.Do(func() error {
		if _, err := os.ReadDir(disk.Path(storage.Users)); !errors.Is(err, os.ErrPermission) {
			return fmt.Errorf("listing the users = %v, want a denial", err)
		}
		w := &clusterpb.StorageWrite{Data: []byte("a"), Last: true}
		_, err := Write(root, "users/ana/f", w, time.Now().Add(time.Hour))
		return err
	}))
	disk.Cut()
	disk.Holds("users/ana/f", "a")
}

// Some network file systems, such as CIFS before Linux 4.17, reject the sync of a directory with EINVAL.
func TestRemovalOnAFileSystemThatCannotSyncDirectories(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	disk, err := diskfault.Mount(diskfault.Config{Backing: dir + "/backing", Point: dir + "/disk"})
	if errors.Is(err, diskfault.ErrUnavailable) {
		t.Skip(err)
	}
	scope.Must(t, err)
	defer disk.Close()
	scope.Must(t, os.MkdirAll(filepath.Join(disk.Point, "users/ana/old"), 0o700))
	scope.Must(t, disk.Set(diskfault.Faults{Err: syscall.EINVAL, ErrFromSync: 1}))
	_, err = Remove(disk.Point, "users/ana/old", true, time.Now().Add(time.Hour))
	scope.Must(t, err)
}
