package storagedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/lib/validtext"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// MakeOwnDir creates a user's directory. Every account can create names beside it, so it must not be another's.
func MakeOwnDir(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	probe, err := os.CreateTemp(dir, ".owner") // a file server may map the account to another one
	if err != nil {
		return err
	}
	var own, found syscall.Stat_t
	err = errors.Join(syscall.Fstat(int(probe.Fd()), &own), syscall.Lstat(dir, &found), probe.Close(),
		os.Remove(probe.Name()))
	if err == nil && found.Uid != own.Uid {
		return fmt.Errorf("%s belongs to another account: %w", dir, fs.ErrPermission)
	}
	return err
}

// ExplainForeign adds the remedy to a permission error of a user's account, if the user's directory is not its own.
func ExplainForeign(dir string, runAs *account.Account, err error) error {
	chown := chownCommand(dir, runAs)
	if chown == "" {
		return err
	}
	return fmt.Errorf("%w; if its files are this user's, root must run %s", err, chown)
}

// chownCommand returns the command that gives a directory to an account, or "" if it needs none.
func chownCommand(dir string, to *account.Account) string {
	info, err := os.Lstat(dir)
	if to == nil || err != nil || !info.IsDir() || info.Sys().(*syscall.Stat_t).Uid == to.UID {
		return ""
	}
	return fmt.Sprintf("chown -R %d:%d %s", to.UID, to.GID, shell.Quote(dir))
}

// ForeignDirs returns the directories in the storage that their users cannot use, because they belong to another
// account. It omits those that HandOver takes care of, and creates none.
func ForeignDirs(accounts *account.Accounts, root string, users []*clusterpb.StorageUser) (
	found []*clusterpb.ForeignDir) {
	for _, user := range users {
		dir := filepath.Join(root, user.GetDir())
		if _, err := os.Lstat(dir); err != nil {
			continue
		}
		runAs, err := accounts.Find(user.GetName(), user.GetNumber())
		if err != nil { // the user runs nothing on this worker
			continue
		}
		chown := chownCommand(dir, runAs)
		if chown == "" || NeedsHandOver(dir, runAs, false) {
			continue
		}
		if runAs.Do(func() error { return MakeOwnDir(dir) }) != nil {
			found = append(found, &clusterpb.ForeignDir{User: user.GetName(), Path: validtext.Of(dir),
				Chown: validtext.Of(chown)})
		}
	}
	return found
}
