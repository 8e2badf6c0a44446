package storagedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// storageWith returns a storage directory with files of these sizes in KiB.
func storageWith(t *testing.T, files map[string]int) string {
	t.Helper()
	dir := t.TempDir()
	for name, size := range files {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, make([]byte, size<<10), 0o644))
	}
	return dir
}

func describe(u *clusterpb.StorageUsage) string {
	var all []string
	for _, e := range u.GetEntries() {
		all = append(all, fmt.Sprint(e.GetPath(), " ", e.GetBytes()>>20, " ", e.GetFiles(), " ", e.GetPartial()))
	}
	return strings.Join(all, ", ")
}

func later() time.Time { return time.Now().Add(time.Hour) }

func TestMeasure(t *testing.T) {
	t.Parallel()
	dir := storageWith(t, map[string]int{"users/ana/a/b": 1024, "users/ana/c": 1024, "groups/team/d": 3072,
		"groups/.gids/1": 1})
	must(t, os.Link(dir+"/users/ana/c", dir+"/users/ana/link"), os.Symlink(dir+"/groups", dir+"/users/ana/symlink"))
	if u, err := Measure(dir, later()); describe(u) != "groups/team 3 1 false, users/ana 2 3 false" {
		t.Errorf("got %s, %v", describe(u), err)
	}
	if u, err := Measure(dir, time.Now()); describe(u) != "groups/team 0 0 true, users/ana 0 0 true" {
		t.Errorf("after the deadline: %s, %v", describe(u), err)
	}
}

// A thread with the rights of nobody stands in for a worker whose file server squashes root.
func TestMeasureWithRootSquashing(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("only root can run programs as others")
	}
	dir := storageWith(t, map[string]int{"users/ana/a": 1024, "groups/team/private/b": 2048})
	must(t, os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755))
	for name, is := range map[string][3]int{"users": {70000, 0, 0o733}, "users/ana": {70001, 70001, 0o700},
		"groups/team": {0, 70005, 0o770}, "groups/team/private": {70001, 70005, 0o700}} {
		must(t, os.Chown(dir+"/"+name, is[0], is[1]), os.Chmod(dir+"/"+name, os.FileMode(is[2])))
	}
	for impersonate, want := range map[bool]string{
		true: "groups/team 2 1 false, users/ana 1 1 false", false: "groups/team 0 0 true",
	} {
		var u *clusterpb.StorageUsage
		must(t, (&account.Account{UID: 65534, GID: 65534}).Do(func() (err error) {
			u, err = survey{deadline: later(), impersonate: impersonate}.run(dir, nil, []string{"users", "groups"})
			return err
		}))
		if describe(u) != want || u.GetTruncated() == impersonate {
			t.Errorf("got %s, truncated: %t; want %s", describe(u), u.GetTruncated(), want)
		}
	}
}

func TestRemoveStaysInTheDirectoriesOfUsersAndGroups(t *testing.T) {
	t.Parallel()
	dir := storageWith(t, map[string]int{"users/ana/t/a": 1, "groups/.gids/1": 1, "jars/lib/a": 1})
	must(t, os.Symlink(dir+"/jars", dir+"/users/ana/t/link"))
	remove := func(name string, recursive bool) error {
		name, err := Relative(dir, name)
		if err == nil {
			_, err = Remove(dir, name, recursive, later())
		}
		return err
	}
	for _, name := range []string{"", ".", "users", "users/ana", "users/ana/.", "users/ana/t/../t", "groups/.gids/1",
		"jars/lib/a", "../users/ana/t", dir, dir + "x/users/ana/t", "users/ana/t/link/lib", "users/ana/missing"} {
		if err := remove(name, true); err == nil {
			t.Errorf("%q was removed", name)
		}
	}
	if err := remove("users/ana/t", false); !strings.Contains(fmt.Sprint(err), "--recursive") {
		t.Errorf("without recursion: %v", err)
	}
	must(t, remove(dir+"/users/ana/t/", true))
	if left, _ := filepath.Glob(dir + "/*/*/*"); len(left) != 2 || strings.Contains(fmt.Sprint(left), "users") {
		t.Errorf("these are left: %v", left)
	}
}

func TestRemoveContinuesAfterItsDeadline(t *testing.T) {
	t.Parallel()
	dir := storageWith(t, map[string]int{"users/ana/t/a/1": 1, "users/ana/t/a/2": 1, "users/ana/t/b/3": 1})
	calls, files := 0, int64(0)
	for partial := true; partial && calls < 10; calls++ {
		removed, err := Remove(dir, "users/ana/t", true, time.Now())
		must(t, err)
		partial, files = removed.GetPartial(), files+removed.GetFiles()
	}
	if left, _ := os.ReadDir(dir + "/users/ana"); calls < 3 || files != 3 || len(left) > 0 {
		t.Errorf("%d calls have removed %d files, and left %v", calls, files, left)
	}
}

func TestNFSCause(t *testing.T) {
	t.Parallel()
	for want, got := range map[string]string{
		"prepare --disable-manage-gids":       nfsCause(true, 20, "prepare"),
		"only 16 groups, and the user has 17": nfsCause(false, 17, "prepare"),
		"check the directory's mode":          nfsCause(false, 16, "prepare"),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
