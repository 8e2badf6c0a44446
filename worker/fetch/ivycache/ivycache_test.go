package ivycache

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/worker/workertest"
)

const (
	jar      = "cache/org/lib/jars/lib-1.0.jar"
	metadata = "cache/org/lib/ivydata-1.0.properties"
)

func newCache(t *testing.T) *Cache {
	return &Cache{Dir: filepath.Join(t.TempDir(), "packages"), MaxBytes: 1 << 20, Log: workertest.Silent()}
}

// homeWith returns an Ivy home whose files have a size.
func homeWith(t *testing.T, identity string, size int, files ...string) Use {
	u := Use{Home: t.TempDir(), Identity: []string{identity}}
	for _, name := range files {
		path := filepath.Join(u.Home, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, []byte(strings.Repeat("x", size)), 0o600))
	}
	return u
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// restored returns a new Ivy home, and the files that it has received.
func restored(t *testing.T, c *Cache, identity string) (home string, files []string) {
	u := homeWith(t, identity, 0)
	must(t, c.Restore(u))
	must(t, fs.WalkDir(os.DirFS(u.Home), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files = append(files, name)
		}
		return err
	}))
	return u.Home, files
}

func TestOnlyCompleteReleasesAreRetained(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	u := homeWith(t, "ana", 5, jar, metadata, "cache/resolved-1.xml", "cache/org/big/jars/big-1.jar.part",
		"cache/org/lib/jars/lib-2-SNAPSHOT.jar", "cache/org/lib/ivy-2-SNAPSHOT.xml")
	must(t, os.Symlink(filepath.Join(u.Home, jar), filepath.Join(u.Home, "cache/org/link.jar")))
	if err := c.Store(u); !errors.Is(err, ErrUnresolved) {
		t.Errorf("during the download: %v", err)
	}
	must(t, os.Mkdir(filepath.Join(u.Home, "jars"), 0o700))
	must(t, os.Truncate(filepath.Join(u.Home, metadata), 0))
	if err := c.Store(u); !errors.Is(err, ErrUnresolved) {
		t.Errorf("while Ivy rewrites a file: %v", err)
	}
	must(t, errors.Join(os.WriteFile(filepath.Join(u.Home, metadata), []byte("first"), 0o600), c.Store(u)))
	must(t, os.WriteFile(filepath.Join(u.Home, metadata), []byte("later"), 0o600))
	home, files := restored(t, c, "ana")
	if !slices.Equal(files, []string{metadata, jar}) ||
		workertest.ReadFile(t, filepath.Join(home, metadata)) != "first" {
		t.Errorf("restored %q", files)
	}
	if _, files := restored(t, c, "bob"); files != nil {
		t.Errorf("another owner gets %q", files)
	}
}

func TestEvictionSparesRunningDrivers(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	store := func(identity string, age time.Duration) {
		u := homeWith(t, identity, 400<<10, jar, "jars/lib.jar")
		must(t, errors.Join(c.Store(u), os.Chtimes(c.entry(u), time.Time{}, time.Now().Add(-age))))
	}
	want := func(when string, identities ...string) {
		t.Helper()
		var got []string
		for _, identity := range []string{"a", "b", "c", "d"} {
			if _, err := os.Stat(c.entry(Use{Identity: []string{identity}})); err == nil {
				got = append(got, identity)
			}
		}
		if !slices.Equal(got, identities) {
			t.Errorf("%s: entries %q, want %q", when, got, identities)
		}
	}
	store("a", 2*time.Hour)
	store("b", time.Hour)
	running, _ := restored(t, c, "a")
	store("c", maxUnused+time.Hour)
	want("above the limit", "a", "c")
	if err := c.Store(homeWith(t, "d", 2<<20, jar, "jars/lib.jar")); !errors.Is(err, errTooLarge) {
		t.Errorf("an oversized entry: %v", err)
	}
	c.Relieve(1<<30, func() bool { return false })
	want("without a useful deletion", "a", "c")
	c.prune()
	want("after the expiry", "a")
	c.Relieve(1, func() bool { return false })
	want("on a full disk")
	if size := cachedir.Size(running); size != 400<<10 {
		t.Errorf("the running driver has %d bytes", size)
	}
}

func TestConcurrentDriversAddToOneEntry(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	var drivers sync.WaitGroup
	for _, name := range []string{"a", "b", "c", "d"} {
		u := homeWith(t, "ana", 5, jar, metadata, "jars/lib.jar", "cache/org/"+name+"/ivy-1.xml")
		drivers.Go(func() {
			if err := errors.Join(c.Restore(u), c.Store(u)); err != nil {
				t.Error(err)
			}
		})
	}
	drivers.Wait()
	if home, files := restored(t, c, "ana"); len(files) != 6 || cachedir.Size(home) != 30 {
		t.Errorf("restored %q", files)
	}
}
