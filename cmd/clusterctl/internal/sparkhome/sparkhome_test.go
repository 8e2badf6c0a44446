package sparkhome

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/libraries"
)

// fixture is a Spark home whose jars contain their own names.
type fixture struct {
	*testing.T
	*Home
}

func newFixture(t *testing.T) fixture {
	f, dir := fixture{T: t}, t.TempDir()
	f.must(os.Mkdir(filepath.Join(dir, "jars"), 0o755))
	for _, name := range []string{"spark-core_2.13-4.3.0.jar", "hadoop-client-api-3.5.0.jar"} {
		f.write(filepath.Join(dir, "jars"), name, name)
	}
	home, err := Open(dir)
	f.must(err)
	f.Home, home.From = home, t.TempDir()
	return f
}

func (f fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f fixture) write(dir, name, content string) {
	f.must(os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
}

// set returns a set of jars, given as ARTIFACT:VERSION, and puts them into the source directory.
func (f fixture) set(name string, jars ...string) libraries.Set {
	s := libraries.Set{Name: name}
	for _, jar := range jars {
		j := libraries.Jar{Group: "test"}
		j.Artifact, j.Version, _ = strings.Cut(jar, ":")
		j.Bytes, j.SHA256 = int64(len(j.File())), fmt.Sprintf("%x", sha256.Sum256([]byte(j.File())))
		f.write(f.From, j.File(), j.File())
		s.Jars = append(s.Jars, j)
	}
	return s
}

func (f fixture) add(sets ...libraries.Set) (changed bool) {
	f.Helper()
	changed, err := f.Add(f.Context(), sets)
	f.must(err)
	return changed
}

func (f fixture) remove(names ...string) {
	f.Helper()
	_, err := f.Remove(names)
	f.must(err)
}

// contents returns the contents of everything in the home, by base name.
func (f fixture) contents() map[string]string {
	all := map[string]string{}
	f.must(filepath.WalkDir(f.Dir, func(path string, _ fs.DirEntry, err error) error {
		content, _ := os.ReadFile(path) // a directory has none
		all[filepath.Base(path)] = string(content)
		return err
	}))
	return all
}

func (f fixture) wantContents(want map[string]string) {
	f.Helper()
	if got := f.contents(); !maps.Equal(got, want) {
		f.Fatalf("the home has %q, want %q", got, want)
	}
}

func (f fixture) wantAdded(want ...string) {
	f.Helper()
	got, err := libraries.Files(f.Jars.Dir)
	f.must(err)
	got = slices.DeleteFunc(got, func(name string) bool {
		return strings.HasPrefix(name, "spark-core") || strings.HasPrefix(name, "hadoop-client")
	})
	if !slices.Equal(got, want) {
		f.Fatalf("the added jars are %q, want %q", got, want)
	}
}

func TestRemoveRestoresTheHome(t *testing.T) {
	f := newFixture(t)
	f.write(f.Jars.Dir, "own-1.0.jar", "own-1.0.jar")
	original := f.contents()
	s3, iceberg := f.set("s3", "a:1.0", "shared:1.0", "own:1.0"), f.set("iceberg", "b:1.0", "shared:1.0")
	if !f.add(s3, iceberg) || f.add(s3) {
		t.Error("only the first add changes the home")
	}
	f.wantAdded("a-1.0.jar", "b-1.0.jar", "own-1.0.jar", "shared-1.0.jar")
	info, err := os.Stat(filepath.Join(f.Jars.Dir, "a-1.0.jar"))
	f.must(err)
	if info.Mode()&0o444 != 0o444 || !info.ModTime().Equal(jarTime) {
		t.Errorf("an added jar has the mode %v and the time %v", info.Mode(), info.ModTime())
	}
	f.remove("s3")
	f.wantAdded("b-1.0.jar", "own-1.0.jar", "shared-1.0.jar")
	f.remove("iceberg", "delta")
	f.wantContents(original)
	if _, err := f.Remove([]string{"detla"}); err == nil {
		t.Error("an unknown set was accepted")
	}
}

func TestAddUpdatesAndRepairs(t *testing.T) {
	f := newFixture(t)
	f.add(f.set("postgresql", "postgresql:42.7.4", "a:1.0", "b:1.0"))
	f.write(f.Jars.Dir, "a-1.0.jar", "corrupt")
	f.must(os.Remove(filepath.Join(f.Jars.Dir, "b-1.0.jar")))
	f.add(f.set("postgresql", "postgresql:42.7.15", "a:1.0", "b:1.0"))
	f.wantAdded("a-1.0.jar", "b-1.0.jar", "postgresql-42.7.15.jar")
	if got := f.contents()["a-1.0.jar"]; got != "a-1.0.jar" {
		t.Errorf("the corrupt jar has %q", got)
	}
}

func TestFailedAddChangesNothing(t *testing.T) {
	for want, prepare := range map[string]func(f fixture, cancel func()){
		"checksum mismatch":         func(f fixture, _ func()) { f.write(f.From, "s3-2.59.7.jar", "s3-2.59.7.jar+") },
		"s3-2.59.7.jar not found":   func(f fixture, _ func()) { os.Remove(filepath.Join(f.From, "s3-2.59.7.jar")) },
		"exists with other content": func(f fixture, _ func()) { f.write(f.Jars.Dir, "s3-2.59.7.jar", "patched") },
		"bundle-2.35.4.jar and s3":  func(f fixture, _ func()) { f.write(f.Jars.Dir, "bundle-2.35.4.jar", "") },
		"Spark's Hadoop 3.4.1": func(f fixture, _ func()) {
			f.must(os.Rename(filepath.Join(f.Jars.Dir, "hadoop-client-api-3.5.0.jar"),
				filepath.Join(f.Jars.Dir, "hadoop-client-api-3.4.1.jar")))
		},
		"interrupted": func(f fixture, cancel func()) {
			f.Progress = func(_ string, args ...any) {
				if args[0] == args[1] { // the last jar
					cancel()
				}
			}
		},
	} {
		t.Run(want, func(t *testing.T) {
			f := newFixture(t)
			f.add(f.set("delta", "a:1.0"))
			sets := []libraries.Set{f.set("delta", "a:2.0"), f.set("s3", "hadoop-aws:3.5.0", "s3:2.59.7")}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			prepare(f, cancel)
			before := f.contents()
			if _, err := f.Add(ctx, sets); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
			f.wantContents(before)
		})
	}
}

func TestFailedRenameIsRolledBack(t *testing.T) {
	f := newFixture(t)
	original := f.contents()
	f.Progress = func(_ string, args ...any) {
		if args[0] == 3 {
			f.must(os.Remove(filepath.Join(f.Jars.Dir, stagingDir, "b-1.0.jar")))
		}
	}
	if _, err := f.Add(t.Context(), []libraries.Set{f.set("s3", "a:1.0", "b:1.0", "c:1.0")}); err == nil {
		t.Error("no error")
	}
	f.wantContents(original)
}

func TestNextCommandCleansUpAfterACrash(t *testing.T) {
	f := newFixture(t)
	original := f.contents()
	f.must(os.Mkdir(filepath.Join(f.Jars.Dir, stagingDir), 0o700))
	f.write(filepath.Join(f.Jars.Dir, stagingDir), "b-1.0.jar", "")
	f.write(f.Jars.Dir, "a-1.0.jar", "a-1.0.jar")
	crashed := libraries.Record{Sets: map[string][]string{}, Added: []string{"a-1.0.jar", "b-1.0.jar"}}
	f.must(crashed.Write(f.Jars.Dir))
	f.remove("s3")
	f.wantContents(original)
}

func TestCommandsExcludeEachOther(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot lock a directory")
	}
	f := newFixture(t)
	var err error
	f.Progress = func(string, ...any) { _, err = f.Remove([]string{"s3"}) }
	f.add(f.set("s3", "a:1.0"))
	if err == nil || !strings.Contains(err.Error(), "another clusterctl libraries command") {
		t.Errorf("got %v", err)
	}
	f.wantAdded("a-1.0.jar")
}
