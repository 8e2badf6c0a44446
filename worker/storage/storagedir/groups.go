// Package storagedir accesses the storage directory on behalf of users: it joins their groups, tries writes,
// and measures and removes files. It assumes no privileges on a file server.
//
// Its functions block while the mount hangs: call them through package mountcall.
package storagedir

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

// ErrSharedAccount is why a user without an account of their own has no groups.
var ErrSharedAccount = errors.New("the user has no Unix account of their own on this worker; " +
	"see docs/operations/security.md#if-a-worker-cannot-isolate-users")

// CheckLocalGroups returns an error if groups have files in a local storage directory. It is for a cluster with
// several hosts, where a write would succeed, but lack the output of the other hosts' tasks.
func CheckLocalGroups(dir string) error {
	s := survey{impersonate: account.Privileged(), deadline: time.Now().Add(time.Second)}
	usage, _ := s.run(dir, nil, []string{storage.Groups}) // it fails only without the directory
	if !slices.ContainsFunc(usage.GetEntries(), func(e *clusterpb.StorageEntry) bool {
		return e.GetFiles() > 0 || e.GetPartial()
	}) {
		return nil
	}
	return fmt.Errorf("no shared storage: the groups' directories are in %s on one host, but the cluster has "+
		"several worker hosts; set %s on all workers", dir, storage.Setting)
}

// Join returns an account with the Unix groups of its user, see [account.Accounts.Join]. It also returns an
// error if the file server denies the account a group's directory.
func Join(accounts *account.Accounts, user *account.Account, dir string, groups []string) (*account.Account, error) {
	if err := storage.Check(dir); err != nil {
		return user, err
	}
	parent, names := filepath.Join(dir, storage.Groups), make([]string, len(groups))
	for i, group := range groups {
		names[i] = storage.Name(group)
	}
	member, err := accounts.Join(user, parent, names)
	if err != nil || member == nil {
		return member, err
	}
	denied := member.Denied(parent, names)
	if len(denied) == 0 {
		return member, nil
	}
	var st unix.Statfs_t
	cause := "check the directory's mode"
	if len(member.Denied(dir, []string{storage.Groups})) > 0 {
		cause = "every account must be able to enter " + parent + " and its parents"
	} else if unix.Statfs(parent, &st) == nil && st.Type == unix.NFS_SUPER_MAGIC {
		cause = nfsCause(len(denied) == len(names), len(member.Groups), accounts.PrepareCommand())
	}
	const listed = 5
	shown := denied
	if len(denied) > listed {
		shown = append(slices.Clip(denied[:listed]), fmt.Sprint(len(denied)-listed, " more"))
	}
	return member, fmt.Errorf("permission denied for members in %s/ (%s): %s", parent, strings.Join(shown, ", "), cause)
}

// maxNFSGroups is the number of supplementary groups in a credential of AUTH_SYS.
const maxNFSGroups = 16

// nfsCause explains why an NFS server denies a member all or some of their groups' directories.
func nfsCause(all bool, groups int, prepare string) string {
	switch {
	case all:
		return "the NFS server ignores the groups that workers send, as it does with manage-gids; run " + prepare +
			" --disable-manage-gids on it"
	case groups > maxNFSGroups:
		return fmt.Sprintf("NFS passes on only %d groups, and the user has %d; remove the user from some",
			maxNFSGroups, groups)
	}
	return "check the directory's mode, and the groups that the NFS server has for the account"
}
