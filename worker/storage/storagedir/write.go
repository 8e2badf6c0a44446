package storagedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

// TryWrites writes and locks a temporary file as each user: next to the users' directories, and in the
// directories of their groups. It begins no further write after the deadline.
func TryWrites(accounts *account.Accounts, dir string, users []*clusterpb.StorageUser,
	deadline time.Time) *clusterpb.StorageWrites {
	out, written := &clusterpb.StorageWrites{}, map[string]bool{}
	for _, user := range users {
		if time.Now().After(deadline) {
			break
		}
		if err := tryAs(accounts, dir, user, written, deadline); err != nil {
			text := fmt.Sprintf("user %s cannot write: %v", user.GetName(), err)
			out.Problems = append(out.Problems, strings.ToValidUTF8(strings.ReplaceAll(text, "\n", "; "), "?"))
		}
	}
	out.Groups = int32(len(written))
	return out
}

// tryAs adds the groups in whose directories it has written to written, and skips those that are in it.
func tryAs(accounts *account.Accounts, dir string, user *clusterpb.StorageUser, written map[string]bool,
	deadline time.Time) error {
	runAs, err := accounts.ForUser(user.GetName(), user.GetNumber())
	if err != nil {
		return nil //nolint:nilerr // the user runs nothing on this worker
	}
	groups := user.GetGroups()
	if runAs == nil {
		groups = nil // doctor reports the lack of isolation
	} else if runAs, err = Join(accounts, runAs, dir, groups); err != nil {
		return err
	}
	return runAs.DoAsTask(func() error {
		if err := tryWrite(filepath.Join(dir, storage.Users)); err != nil {
			return accounts.ExplainUnprepared(err)
		}
		for _, group := range groups {
			if written[group] || time.Now().After(deadline) {
				continue
			}
			if err := tryWrite(filepath.Join(dir, storage.GroupDir(group))); err != nil {
				return err
			}
			written[group] = true
		}
		return nil
	})
}

// tryWrite uses a hidden name, which Spark skips if it reads the directory as a table.
func tryWrite(dir string) error {
	f, err := os.CreateTemp(dir, probePrefix)
	if err != nil {
		return err
	}
	if _, err = f.WriteString("test\n"); err == nil {
		if err = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}); err != nil {
			err = fmt.Errorf("file locks do not work in %s: %w", dir, err)
		}
	}
	return errors.Join(err, f.Close(), os.Remove(f.Name())) // NFS reports a failed write at the close
}
