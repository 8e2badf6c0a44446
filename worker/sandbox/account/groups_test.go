package account

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

const firstGroupID = config.DefaultUIDBase + fsm.MaxUserNumber + 1

// groupsDir returns the path of the groups in a new storage that all accounts can enter.
func groupsDir(t *testing.T) string {
	t.Helper()
	needRoot(t)
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "groups")
}

// newWorker returns the accounts of a worker on a host of its own.
func newWorker(t *testing.T) *Accounts {
	a := &Accounts{names: testDB(t, "")}
	a.names.groupNames = func([]uint32) map[uint32]string { return nil }
	return a
}

func join(t *testing.T, a *Accounts, user uint32, parent string, names ...string) *Account {
	t.Helper()
	member, err := a.Join(a.generate(user), parent, names)
	if err != nil {
		t.Error(err)
	}
	return member
}

func TestWorkersAgreeOnGroupIDs(t *testing.T) {
	t.Parallel()
	parent, names := groupsDir(t), strings.Fields("a b c d e f g h i j k l")
	got := make([][]uint32, 6)
	var wg sync.WaitGroup
	for i := range got {
		a := newWorker(t)
		wg.Go(func() {
			join(t, a, 1, parent, names[2*i:]...)
			got[i] = join(t, a, 1, parent, names...).Groups
		})
	}
	wg.Wait()
	for _, gids := range got {
		if !slices.Equal(gids, got[0]) || len(slices.Compact(slices.Sorted(slices.Values(gids)))) != len(names) {
			t.Fatalf("want the same distinct GIDs on all workers, got %v", got)
		}
	}
}

func TestGroupIDsAreNotReused(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{"old", groupRegistry} {
		parent := groupsDir(t)
		old := join(t, newWorker(t), 1, parent, "old").Groups[0]
		if err := os.RemoveAll(filepath.Join(parent, lost)); err != nil {
			t.Fatal(err)
		}
		a := newWorker(t)
		if got := join(t, a, 1, parent, "new", "old").Groups; !slices.Equal(got, []uint32{old + 1, old}) {
			t.Errorf("without %s: got %v, want a new GID and %d", lost, got, old)
		}
		entries := readFile(t, a.names.etc, "group")
		if !strings.Contains(entries, fmt.Sprint("firesteel-group-", old)) {
			t.Errorf("the group has no name: %q", entries)
		}
	}
}

func TestOnlyMembersUseAGroupDirectory(t *testing.T) {
	t.Parallel()
	parent, a := groupsDir(t), newWorker(t)
	dir := filepath.Join(parent, "team", "table")
	write := func() error {
		return errors.Join(os.MkdirAll(dir, 0o777), os.WriteFile(filepath.Join(dir, "part"), nil, 0o666))
	}
	ana, bob := join(t, a, 1, parent, "team"), join(t, a, 2, parent, "team")
	if err := errors.Join(ana.Do(write), bob.Do(write)); err != nil {
		t.Fatal(err)
	}
	for who, account := range map[string]*Account{
		"the author, after leaving": a.generate(1), "a member of another group": join(t, a, 3, parent, "other"),
	} {
		err := account.Do(func() error { _, err := os.ReadFile(filepath.Join(dir, "part")); return err })
		if !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s reads the file: %v", who, err)
		}
	}
	if err := bob.Do(func() error { return os.RemoveAll(dir) }); err != nil {
		t.Error(err)
	}
}

func TestGroupsThatCannotBeJoined(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]struct {
		name  string
		spoil func(a *Accounts, parent string) error
	}{
		"invalid directory name": {"../escape", func(*Accounts, string) error { return nil }},
		"belongs to group wheel": {"team", func(a *Accounts, _ string) error {
			a.names.groupNames = func([]uint32) map[uint32]string {
				return map[uint32]string{firstGroupID + 1: "wheel"}
			}
			return nil
		}},
		"belongs to GID 70005": {"team", func(_ *Accounts, parent string) error {
			return errors.Join(os.Mkdir(parent+"/team", 0o700), os.Chown(parent+"/team", 0, 70005))
		}},
		"is not a directory": {"team", func(_ *Accounts, parent string) error {
			return os.Symlink("good", parent+"/team")
		}},
	} {
		parent, a := groupsDir(t), newWorker(t)
		join(t, a, 1, parent, "good")
		if err := c.spoil(a, parent); err != nil {
			t.Fatal(err)
		}
		member, err := a.Join(a.generate(1), parent, []string{c.name, "good"})
		if !strings.Contains(fmt.Sprint(err), want) || !slices.Equal(member.Groups, []uint32{firstGroupID}) {
			t.Errorf("got the groups %v and %v, want only the good one and %q", member.Groups, err, want)
		}
	}
	parent, a := groupsDir(t), newWorker(t)
	if err := errors.Join(os.Mkdir(parent, 0o755), os.Chown(parent, 70001, 70001)); err != nil {
		t.Fatal(err)
	}
	if _, err := a.Join(a.generate(1), parent, []string{"team"}); !strings.Contains(fmt.Sprint(err), "insecure") {
		t.Errorf("in a user's directory: %v", err)
	}
}

// Allocations stand for work, because they do not depend on the load of the machine.
func TestJoiningNewGroupsIsLinear(t *testing.T) {
	work := func(groups int) float64 {
		names := make([]string, groups)
		for i := range names {
			names[i] = fmt.Sprint("team", i)
		}
		return testing.AllocsPerRun(1, func() {
			a := newWorker(t)
			a.names.groupNames = groupNames
			if got := join(t, a, 1, groupsDir(t), names...).Groups; len(got) != groups {
				t.Errorf("joined %d of %d groups", len(got), groups)
			}
		})
	}
	if few, many := work(100), work(1000); many > 15*few {
		t.Errorf("%.0f allocations for 100 groups, and %.0f for 1,000", few, many)
	}
}

func TestGroupNamesOfTheHost(t *testing.T) {
	for _, path := range []string{os.Getenv("PATH"), t.TempDir()} { // with and without getent
		t.Setenv("PATH", path)
		if got := groupNames([]uint32{firstGroupID + maxGroups, 0}); len(got) != 1 || got[0] != "root" {
			t.Errorf("with PATH=%s: %v", path, got)
		}
	}
}

// A thread with the rights of nobody stands in for a worker whose file server squashes root.
func TestGroupsWithRootSquashing(t *testing.T) {
	t.Parallel()
	parent, a, squashed := groupsDir(t), newWorker(t), &Account{UID: 65534, GID: 65534}
	joinSquashed := func(user uint32, names ...string) (member *Account, err error) {
		err = squashed.Do(func() error { member, err = a.Join(a.generate(user), parent, names); return err })
		return member, err
	}
	if _, err := joinSquashed(1, "team"); !strings.Contains(fmt.Sprint(err), "run clusterd prepare-storage") {
		t.Errorf("before the preparation: %v", err)
	}
	old := join(t, a, 1, parent, "old").Groups[0] // as an earlier release has made it

	owner := int(StorageUID(0))
	interrupted := filepath.Join(parent, "interrupted")
	if err := errors.Join(os.Chown(parent, owner, 0), os.Chown(filepath.Join(parent, groupRegistry), owner, 0),
		os.Mkdir(interrupted, 0o700), os.Chown(interrupted, owner, 0)); err != nil {
		t.Fatal(err)
	}
	names := []string{"old", "team", "interrupted"}
	for user := range uint32(2) {
		a = newWorker(t)
		member, err := joinSquashed(user+1, names...)
		if err != nil || !slices.Equal(member.Groups, []uint32{old, old + 1, old + 2}) {
			t.Fatalf("got the groups %v, %v", member.Groups, err)
		}
		for _, name := range names {
			if err := member.Do(func() error { return os.WriteFile(parent+"/"+name+"/file", nil, 0o666) }); err != nil {
				t.Error(err)
			}
		}
	}
	if denied := a.generate(3).Denied(parent, names); !slices.Equal(denied, names) {
		t.Errorf("another user is denied only %v", denied)
	}
}
