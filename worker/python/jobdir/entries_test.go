package jobdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func enter(t *testing.T, d Dir, root string) Entered {
	t.Helper()
	s, err := ReadSource(root)
	must(t, err)
	entered, err := d.Enter(t.Context(), s)
	must(t, err)
	entered.Lock.Close()
	return entered
}

func TestLinksAreInstalledUpdatedAndPruned(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), Lasting: true}
	for _, target := range []string{"v1", "v2"} {
		root := t.TempDir()
		write(t, root, files{"conf/v1": "v1", "conf/v2": "v2"})
		must(t, os.Symlink(target, filepath.Join(root, "conf/current")))
		enter(t, d, root)
		if got, err := os.Readlink(d.file("conf/current")); got != target {
			t.Errorf("link target = %q, %v; want %s", got, err, target)
		}
		expect(t, d, files{"conf/v1": "v1", "conf/v2": "v2", "conf/current": target})
	}
	if hasOutput, err := d.Prune(); hasOutput || err != nil {
		t.Errorf("Prune = %t, %v; want no output", hasOutput, err)
	}
}

func TestFilesHaveTheProjectsMode(t *testing.T) {
	t.Parallel()
	d, root := Dir{Path: t.TempDir(), Lasting: true}, t.TempDir()
	write(t, root, files{"run.py": ""})
	must(t, os.Mkdir(filepath.Join(root, "empty"), 0o700))
	for i, mode := range []fs.FileMode{0o755, 0o644, 0o755} {
		must(t, os.Chmod(filepath.Join(root, "run.py"), mode))
		if created := enter(t, d, root).Created; created != (i == 0) {
			t.Errorf("job %d: Created = %t", i+1, created)
		}
		info, err := os.Stat(d.file("run.py"))
		must(t, err)
		if info.Mode() != mode {
			t.Errorf("file has mode %v, want %v", info.Mode(), mode)
		}
	}
	if info, err := os.Stat(d.file("empty")); err != nil || !info.IsDir() {
		t.Errorf("the empty directory is not installed: %v", err)
	}
}

func TestOnlyTheInstalledVersionHasAMarker(t *testing.T) {
	t.Parallel()
	d, old, next := Dir{Path: t.TempDir(), Lasting: true}, files{"a.py": "1"}, files{"a.py": "2"}
	run(t, d, old)
	run(t, d, next)
	marker := d.Marker(sourceOf(t, next))
	if _, err := os.Stat(marker); err != nil || OfMarker(marker) != d.Path {
		t.Errorf("marker of the new version: %v, in %s; want one in %s", err, OfMarker(marker), d.Path)
	}
	if _, err := os.Stat(d.Marker(sourceOf(t, old))); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("marker of the old version: %v, want none", err)
	}
}

func TestLocksKeepOtherInstallationsOut(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), Lasting: true}
	run(t, d, files{"a.py": "1"})
	installing, err := d.lock(installLock, syscall.LOCK_SH, ErrInstalling)
	must(t, err)
	if _, err := d.Enter(t.Context(), sourceOf(t, files{"a.py": "1"})); !errors.Is(err, ErrInstalling) {
		t.Errorf("during an installation, error = %v, want %v", err, ErrInstalling)
	}
	installing.Close()
	adopted, err := d.Hold()
	must(t, err)
	defer adopted.Close()
	if _, err := d.Enter(t.Context(), sourceOf(t, files{"a.py": "2"})); !errors.Is(err, ErrInUse) {
		t.Errorf("beside an adopted job, error = %v, want %v", err, ErrInUse)
	}
}

func TestOutputIsWhatJobsHaveWritten(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ written, output files }{
		"nothing":         {},
		"bytecode":        {written: files{"__pycache__/a.pyc": "", "lib/__pycache__/b.pyc": ""}},
		"a new file":      {written: files{"lib/out": "1"}, output: files{"lib/out": "1"}},
		"the same, again": {written: files{"data": "0"}, output: files{"data": "0"}},
	} {
		d := Dir{Path: filepath.Join(t.TempDir(), "job")}
		run(t, d, files{"a.py": "", "lib/b.py": "", "data": "0"})
		write(t, d.Path, c.written)
		must(t, os.MkdirAll(d.file("spark-warehouse/empty"), 0o700))
		before, err := d.HasOutput()
		must(t, err)
		after, err := d.Prune()
		must(t, err)
		if want := c.output != nil; before != want || after != want {
			t.Errorf("%s: HasOutput = %t, Prune = %t; want %t", name, before, after, want)
		}
		if c.output != nil {
			expect(t, d, c.output)
		} else if _, err := os.Stat(d.Path); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the directory is retained: %v", name, err)
		}
	}
}

func TestAddedFilesReplaceThoseOfTheProject(t *testing.T) {
	t.Parallel()
	d, root, uploads := Dir{Path: t.TempDir()}, t.TempDir(), t.TempDir()
	write(t, root, files{"run.sh": "old", "data/old": "", "database": "kept"})
	must(t, os.Chmod(filepath.Join(root, "run.sh"), 0o700))
	write(t, uploads, files{"script": "new", "dir/new": "1"})
	must(t, os.Symlink("script", filepath.Join(uploads, "link")))
	s, err := ReadSource(root)
	must(t, err)
	for name, from := range map[string]string{"run.sh": "link", "data": "dir", "deep/copy": "script"} {
		must(t, s.Add(name, filepath.Join(uploads, from)))
	}
	if s.Add(stateDir, uploads) == nil {
		t.Errorf("the name %s is accepted", stateDir)
	}
	_, err = d.Enter(t.Context(), s)
	must(t, err)
	expect(t, d, files{"run.sh": "new", "data/new": "1", "database": "kept", "deep/copy": "new"})
	if info, err := os.Lstat(d.file("run.sh")); err != nil || info.Mode() != 0o755 {
		t.Errorf("run.sh = %v, %v; want an executable file", info, err)
	}
}
