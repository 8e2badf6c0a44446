package usertmp

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/trusted"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func withFiles(t *testing.T, names ...string) Dir {
	t.Helper()
	d, err := Open([]string{t.TempDir()}, nil)
	must(t, err)
	for _, name := range names {
		path := filepath.Join(string(d), name)
		must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)))
	}
	return d
}

func TestOpenPrefersTheExistingDirectory(t *testing.T) {
	d := withFiles(t)
	dirs := []string{t.TempDir(), filepath.Dir(string(d))}
	must(t, os.MkdirAll(dirs[0]+"/tmp-unrelated/tmp", 0o700))
	if again, err := Open(dirs, nil); again != d || !slices.Equal(List(dirs), []Dir{d}) {
		t.Errorf("got %s, %v and the list %q, want %s", again, err, List(dirs), d)
	}
}

func TestOpenRejectsALink(t *testing.T) {
	local := t.TempDir()
	must(t, os.Symlink(t.TempDir(), filepath.Join(local, nameOf(nil))))
	if _, err := Open([]string{local}, nil); !errors.Is(err, trusted.ErrUntrusted) {
		t.Errorf("got %v", err)
	}
}

func TestExpireDeletesWholeUnusedEntries(t *testing.T) {
	remains := map[string]bool{"tmp/table/old": true, "tmp/table/a/read": true, "tmp/unused/a": false,
		"var-tmp/file": false, "outside/file": true, "tmp/mount-point": true, "tmp.kept/mount-point": true,
		"tmp/blockmgr-0123abcd-1/of-a-running-driver": true}
	var names []string
	for name := range remains {
		names = append(names, name)
	}
	d := withFiles(t, names...)
	must(t, os.Symlink("../outside", d.Tmp()+"/link"))
	must(t, os.Chtimes(d.Tmp()+"/unused/a", time.Unix(1, 0), time.Unix(1, 0))) // as from an archive
	if n, err := d.Expire(t.Context(), time.Now().Add(-MaxAge), time.Now()); n != 0 || err != nil {
		t.Fatalf("%d new entries were deleted: %v", n, err)
	}
	later := time.Now().Add(MaxAge)
	must(t, os.Chtimes(d.Tmp()+"/table/a/read", later, time.Time{}))
	if n, err := d.Expire(t.Context(), later.Add(-time.Hour), time.Now().Add(-time.Hour)); n != 3 || err != nil {
		t.Errorf("%d entries were deleted, want 3: %v", n, err)
	}
	for name, want := range remains {
		if _, err := os.Lstat(filepath.Join(string(d), name)); (err == nil) != want {
			t.Errorf("%s exists: %t", name, !want)
		}
	}
}

func TestOutputOmitsOldAndRuntimeFiles(t *testing.T) {
	d := withFiles(t, "tmp/spark-out/_temporary/0/part", "var-tmp/a.csv", "tmp/old", "tmp/hsperfdata_ana/7",
		"tmp/liblz4-java-1.so.lck", "tmp/spark-0123abcd-1/file")
	must(t, os.Chtimes(d.Tmp()+"/old", time.Time{}, time.Unix(1, 0)))
	got := d.Output(t.Context(), time.Now().Add(-time.Hour))
	if want := []string{"/tmp/spark-out", "/var/tmp/a.csv"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLinkLastsAsLongAsItsTarget(t *testing.T) {
	d, parent := withFiles(t, "tmp/file"), t.TempDir()
	link, err := d.Link(parent)
	must(t, err)
	RemoveDeadLinks(parent)
	_, err = os.Stat(link + "/file")
	must(t, err)
	if again, err := d.Link(parent); again != link {
		t.Errorf("got %s, %v; want %s", again, err, link)
	}
	must(t, os.RemoveAll(string(d)))
	RemoveDeadLinks(parent)
	if left, _ := os.ReadDir(parent); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestReplacedDirectoryDoesNotExpire(t *testing.T) {
	other := withFiles(t, "tmp/data")
	link := filepath.Join(t.TempDir(), "tmp-spark")
	must(t, os.Symlink(string(other), link))
	later := time.Now().Add(time.Hour)
	deleted, err := Dir(link).Expire(t.Context(), later, later)
	if deleted != 0 || !errors.Is(err, trusted.ErrUntrusted) {
		t.Errorf("Expire through a link = %d, %v; want 0, %v", deleted, err, trusted.ErrUntrusted)
	}
}

func TestShadowedHostDirectoryIsFound(t *testing.T) {
	host, err := os.MkdirTemp("/tmp", "warehouse-")
	must(t, err)
	defer os.Remove(host)
	d := withFiles(t, host+"/table", host+"-own/table")
	if got := d.Shadows([]string{"/data", host + "/db", host, host + "-own"}); len(got) != 1 || got[0] != host {
		t.Errorf("shadowed directories = %q, want only %s", got, host)
	}
}
