package account

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"syscall"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"golang.org/x/sys/unix"
)

// A file server grants a worker no privileges: NFS maps root to nobody by default, and never passes on
// capabilities. It does accept every other UID. So the server gives the parent of the groups' directories to
// one reserved UID, and the worker takes that UID to create them. No process runs with it.

// StorageUID returns the UID that owns a prepared storage directory: the first after those of the users.
// uidBase is 0 for the default.
func StorageUID(uidBase uint32) uint32 {
	return cmp.Or(uidBase, config.DefaultUIDBase) + fsm.MaxUserNumber + 1
}

// storageOwner returns the reserved account if it owns dir, else nil.
func (a *Accounts) storageOwner(dir string) *Account {
	uid := StorageUID(a.settings.UIDBase)
	if info, err := os.Lstat(dir); err != nil || !info.IsDir() || info.Sys().(*syscall.Stat_t).Uid != uid {
		return nil
	}
	return &Account{UID: uid, GID: uid}
}

// PrepareCommand returns the command that prepares the storage directory for this worker.
func (a *Accounts) PrepareCommand() string {
	if a == nil || a.settings.UIDBase == 0 {
		return "clusterd prepare-storage"
	}
	return fmt.Sprint("clusterd prepare-storage --uid-base ", a.settings.UIDBase)
}

// ExplainUnprepared adds the remedy to an error of a worker that may not change the storage directory.
func (a *Accounts) ExplainUnprepared(err error) error {
	if !errors.Is(err, fs.ErrPermission) && !errors.Is(err, errInsecure) {
		return err
	}
	return fmt.Errorf("storage directory not prepared: %w; run %s on the file server", err, a.PrepareCommand())
}

// DoAsTask is like [Account.Do], but also drops the capabilities of the worker's own account, as the start
// of a process does.
func (a *Account) DoAsTask(f func() error) error {
	if a != nil || os.Geteuid() == 0 {
		return a.Do(f)
	}
	result := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // see Do
		if unix.Gettid() == os.Getpid() {
			defer runtime.UnlockOSThread()
			result <- a.DoAsTask(f)
		} else if err := dropCapabilities(); err != nil {
			result <- err
		} else {
			result <- f()
		}
	}()
	return <-result
}
