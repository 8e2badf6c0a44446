package account

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/units"
)

// Each Firesteel group has a directory in the shared storage, and a Unix group that owns it. The GIDs are
// recorded beside the directories, not in the cluster's state: they must last as long as the files do, also
// if the cluster is restored from an older snapshot or installed again.

// groupRegistry is the directory of those records. Each is a symbolic link from a GID to the name of a group's
// directory, since creating a link is atomic on network file systems too. Records are never removed.
const groupRegistry = ".gids"

// maxGroups is the number of GIDs that are reserved for groups, after those of the users.
const maxGroups = 50_000

// groupIDs caches the registry.
type groupIDs struct {
	mu     sync.Mutex
	byName map[string]uint32
	last   uint32 // the highest GID in use; 0 until the current Join has read the registry
}

// Join returns a copy of an account with the Unix groups of the named directories in parent as supplementary
// groups. It creates the groups and directories that are missing. If it returns an error, the account has
// the groups that did not fail. The worker's own account is returned as it is.
func (a *Accounts) Join(account *Account, parent string, names []string) (*Account, error) {
	if account == nil || len(names) == 0 {
		return account, nil
	}
	owner := a.storageOwner(parent)
	var gids map[string]uint32
	var failed map[string]error
	err := owner.Do(func() error {
		if err := makeProtectedDir(parent, 0o755, owner); err != nil {
			return err
		}
		if err := makeProtectedDir(filepath.Join(parent, groupRegistry), 0o700, owner); err != nil {
			return err
		}
		gids, failed = a.groupIDs(parent, names)
		return nil
	})
	if err != nil {
		return account, a.ExplainUnprepared(err)
	}
	member := *account
	member.Groups = slices.Clone(account.Groups)
	conflicts := a.names.registerGroups(slices.Sorted(maps.Values(gids)))
	var problems groupErrors
	for _, name := range names {
		gid := gids[name]
		err := cmp.Or(failed[name], conflicts[gid])
		if err == nil {
			err = makeGroupDir(filepath.Join(parent, name), gid, owner)
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("group %s: %w", name, a.ExplainUnprepared(err)))
		} else {
			member.Groups = append(member.Groups, gid)
		}
	}
	if problems != nil {
		return &member, problems
	}
	return &member, nil
}

// groupErrors has an error for each group that was not joined. Its text is short, since a user can have
// hundreds of groups that fail for one reason.
type groupErrors []error

func (e groupErrors) Unwrap() []error { return e }

func (e groupErrors) Error() string {
	if len(e) == 1 {
		return e[0].Error()
	}
	return fmt.Sprintf("%v (and %s)", e[0], units.Plural(len(e)-1, "other group"))
}

// Denied returns those of the named directories in parent that the account cannot enter. After Join, that is
// the decision of a file server, which may ignore some or all supplementary groups.
func (a *Account) Denied(parent string, names []string) (denied []string) {
	_ = a.Do(func() error { // without the account's permissions, its process does not start either
		for _, name := range names {
			if _, err := os.Lstat(filepath.Join(parent, name) + "/."); errors.Is(err, fs.ErrPermission) {
				denied = append(denied, name)
			}
		}
		return nil
	})
	return denied
}

var errInsecure = errors.New("insecure directory")

// makeProtectedDir creates a directory that no user can change, or checks the existing one. The caller has the
// permissions of owner.
func makeProtectedDir(dir string, mode fs.FileMode, owner *Account) error {
	info, created, err := ensureDir(dir, mode)
	switch {
	case err != nil:
		return err
	case created && owner == nil:
		return cmp.Or(rootOwned(dir, mode), atomicfile.SyncName(dir))
	case created:
		if err := atomicfile.SyncName(dir); err != nil {
			return err
		}
	}
	uid := info.Sys().(*syscall.Stat_t).Uid
	trusted := uid == 0 || int(uid) == os.Geteuid() || owner != nil && uid == owner.UID
	if !info.IsDir() || info.Mode()&0o022 != 0 || !trusted {
		return fmt.Errorf("%w %s: other accounts can change it", errInsecure, dir)
	}
	return nil
}

// ensureDir describes dir, and creates it if it is missing. It looks first, because an NFS server can deny the
// creation of an entry that exists.
func ensureDir(dir string, mode fs.FileMode) (info fs.FileInfo, created bool, err error) {
	if info, err = os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
		return info, false, err
	}
	made := os.Mkdir(dir, mode)
	if made != nil && !errors.Is(made, fs.ErrExist) {
		return nil, false, made
	}
	info, err = os.Lstat(dir)
	return info, made == nil, err
}

// groupIDs returns the GID of each group, or why it has none. It reads the registry at most once.
func (a *Accounts) groupIDs(parent string, names []string) (gids map[string]uint32, failed map[string]error) {
	a.groups.mu.Lock()
	defer a.groups.mu.Unlock()
	a.groups.last = 0
	first := cmp.Or(a.settings.UIDBase, config.DefaultUIDBase) + fsm.MaxUserNumber + 1
	gids, failed = map[string]uint32{}, map[string]error{}
	for _, name := range names {
		if gid, err := a.groups.find(parent, name, first); err != nil {
			failed[name] = err
		} else {
			gids[name] = gid
		}
	}
	return gids, failed
}

// find returns the GID of a group, and records a new one if there is none.
func (g *groupIDs) find(parent, name string, first uint32) (gid uint32, err error) {
	if name == groupRegistry || name != filepath.Base(name) || !filepath.IsLocal(name) || name == "." {
		return 0, errors.New("invalid directory name")
	}
	record := func(gid uint32) string { return filepath.Join(parent, groupRegistry, fmt.Sprint(gid)) }
	if target, _ := os.Readlink(record(g.byName[name])); target != name && g.last == 0 {
		if g.byName, g.last, err = readRegistry(parent, first); err != nil {
			return 0, err
		}
	}
	for g.byName[name] == 0 {
		if gid = g.last + 1; gid >= first+maxGroups {
			return 0, fmt.Errorf("too many groups: the limit is %d", maxGroups)
		}
		holder := name
		if err = os.Symlink(name, record(gid)); errors.Is(err, fs.ErrExist) {
			holder, err = os.Readlink(record(gid)) // another worker was faster, possibly for the same group
		}
		if err == nil {
			err = atomicfile.SyncName(record(gid)) // or another group could get the GID of its files
		}
		if err != nil {
			return 0, err
		}
		g.byName[holder], g.last = cmp.Or(g.byName[holder], gid), gid
	}
	return g.byName[name], nil
}

// readRegistry returns the GIDs of the groups, and the highest one in use from first on, or first-1. A
// directory whose record was lost, as in an incomplete copy of the storage, keeps its GID.
func readRegistry(parent string, first uint32) (byName map[string]uint32, last uint32, err error) {
	records, errRecords := os.ReadDir(filepath.Join(parent, groupRegistry))
	dirs, errDirs := os.ReadDir(parent)
	if err := errors.Join(errRecords, errDirs); err != nil {
		return nil, 0, err
	}
	byName, last = map[string]uint32{}, first-1
	taken := map[uint32]bool{}
	add := func(name string, gid uint32) {
		if _, known := byName[name]; !known && !taken[gid] {
			byName[name] = gid
		}
		if taken[gid] = true; gid < first+maxGroups {
			last = max(last, gid)
		}
	}
	for _, record := range records {
		gid, err := strconv.ParseUint(record.Name(), 10, 32)
		if err != nil || gid < firstUser {
			continue
		}
		name, err := os.Readlink(filepath.Join(parent, groupRegistry, record.Name()))
		if err != nil {
			return nil, 0, err
		}
		add(name, uint32(gid))
	}
	for _, dir := range dirs {
		if _, known := byName[dir.Name()]; known {
			continue
		}
		if info, err := dir.Info(); err == nil {
			if gid := info.Sys().(*syscall.Stat_t).Gid; gid >= first && gid < first+maxGroups {
				add(dir.Name(), gid)
			}
		}
	}
	return byName, last, nil
}

// groupDirMode lets only members enter, so a former member cannot reach even their own files. New files belong
// to the group.
const groupDirMode = 0o770 | fs.ModeSetgid

// makeGroupDir creates the directory of a group. owner is nil unless the storage is prepared.
func makeGroupDir(dir string, gid uint32, owner *Account) error {
	if owner != nil {
		return makePreparedGroupDir(dir, gid, owner.UID)
	}
	info, _, err := ensureDir(dir, 0o700)
	if err != nil {
		return err
	}
	if has := info.Sys().(*syscall.Stat_t).Gid; !info.IsDir() || has == gid || has != 0 && int(has) != os.Getegid() {
		return checkGroupDir(dir, info, gid)
	}
	if err := setGroupACL(dir, gid); err != nil {
		return err
	}
	// In this order, the set-group-ID bit needs no CAP_FSETID.
	return errors.Join(os.Chmod(dir, groupDirMode), os.Lchown(dir, 0, int(gid)), atomicfile.SyncName(dir))
}

// makePreparedGroupDir needs no privileges on the file server. It takes gid as its primary group, which a
// server accepts even if it replaces the supplementary groups. The set-group-ID bit marks a complete directory.
func makePreparedGroupDir(dir string, gid, uid uint32) error {
	if info, err := os.Lstat(dir); err == nil {
		incomplete := info.IsDir() && info.Mode()&fs.ModeSetgid == 0 && info.Sys().(*syscall.Stat_t).Uid == uid
		if !incomplete {
			return checkGroupDir(dir, info, gid)
		}
	}
	return (&Account{UID: uid, GID: gid}).Do(func() error {
		info, _, err := ensureDir(dir, 0o700)
		if err != nil {
			return err
		}
		if info.Sys().(*syscall.Stat_t).Uid != uid {
			return checkGroupDir(dir, info, gid)
		}
		if err := os.Lchown(dir, -1, int(gid)); err != nil { // the parent may have passed on its group
			return err
		}
		return errors.Join(setGroupACL(dir, gid), os.Chmod(dir, groupDirMode), atomicfile.SyncName(dir))
	})
}

func checkGroupDir(dir string, info fs.FileInfo, gid uint32) error {
	if !info.IsDir() {
		return fmt.Errorf("%s is not a directory", dir)
	}
	if has := info.Sys().(*syscall.Stat_t).Gid; has != gid {
		return fmt.Errorf("%s belongs to GID %d: to share it with the group, run chgrp -R %d and chmod 2770 on it",
			dir, has, gid)
	}
	return nil
}
