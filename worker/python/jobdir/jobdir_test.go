package jobdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

type files = map[string]string

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, dir string, all files) {
	t.Helper()
	for name, text := range all {
		path := filepath.Join(dir, name)
		must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)))
	}
}

func sourceOf(t *testing.T, all files) Source {
	t.Helper()
	root := t.TempDir()
	write(t, root, all)
	s, err := ReadSource(root)
	must(t, err)
	return s
}

// run installs a project for a job that exits at once.
func run(t *testing.T, d Dir, project files) Entered {
	t.Helper()
	entered, err := d.Enter(t.Context(), sourceOf(t, project))
	must(t, err)
	entered.Lock.Close()
	return entered
}

func expect(t *testing.T, d Dir, want files) {
	t.Helper()
	got := files{}
	must(t, fs.WalkDir(os.DirFS(d.Path), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasPrefix(name, stateDir) {
			return err
		}
		text, err := os.ReadFile(d.file(name))
		got[name] = string(text)
		return err
	}))
	if !maps.Equal(got, want) {
		t.Fatalf("files = %v, want %v", got, want)
	}
}

// endsAfter is a context that ends after a number of checks, like an agent that is killed.
type endsAfter struct {
	context.Context
	checks int
}

func (c *endsAfter) Err() error {
	if c.checks--; c.checks < 0 {
		return context.Canceled
	}
	return nil
}

// Whatever is interrupted, the directory has the last project, overlaid with everything that jobs have written.
func TestUpdatesReplaceTheProjectAndNeverOutput(t *testing.T) {
	t.Parallel()
	data := []string{"state", "data/a", "data/deep/b", "tax/rates"}
	all := append([]string{"main.py", "tax.py", "tax/__init__.py"}, data...)
	for seed := range uint64(12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, d, output := rand.New(rand.NewPCG(seed, 0)), Dir{Path: t.TempDir(), Lasting: true}, files{}
			some := func(names []string, oneIn int) files {
				chosen := files{}
				for _, name := range names {
					if random.IntN(oneIn) == 0 {
						chosen[name] = fmt.Sprint(random.IntN(2))
					}
				}
				return chosen
			}
			for range 8 {
				entered, _ := d.Enter(&endsAfter{t.Context(), random.IntN(8)}, sourceOf(t, some(all, 2)))
				entered.Lock.Close()
				want := some(all, 2)
				run(t, d, want)
				maps.Copy(want, output)
				expect(t, d, want)
				written := some(data, 8)
				write(t, d.Path, written)
				maps.Copy(output, written)
			}
		})
	}
}

func TestConsumedInputDoesNotReturn(t *testing.T) {
	t.Parallel()
	d, project := Dir{Path: t.TempDir(), Lasting: true}, files{"new": "1", "done": "0", "main.py": ""}
	run(t, d, project)
	must(t, errors.Join(os.Rename(d.file("new"), d.file("done")), os.Remove(d.file("main.py"))))
	run(t, d, files{"other.py": ""})
	if got := run(t, d, project).Diverged; !slices.Equal(got, []string{"done", "new"}) {
		t.Errorf("reported files = %q, want done and new", got)
	}
	expect(t, d, files{"done": "1", "main.py": ""})
	run(t, d, files{"new": "2"})
	expect(t, d, files{"done": "1", "new": "2"})
}

func TestUpdateLeavesNoOldCode(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), Lasting: true}
	run(t, d, files{"tax/__init__.py": "16", "rules.py": "old"})
	write(t, d.Path, files{"tax/__pycache__/x.pyc": "", "rules.py": "patched"})
	renamed := run(t, d, files{"tax": "19", "rules.py": "new"}).Renamed
	expect(t, d, files{"tax": "19", "rules.py": "new", strings.Join(renamed, ","): "patched"})
}

func TestTableOfAJobKeepsItsRows(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), Lasting: true}
	run(t, d, files{"t/_SUCCESS": "", "t/d=1/part-a": "1"})
	write(t, d.Path, files{"t/_SUCCESS": "", "t/d=1/part-b": "2"})
	run(t, d, files{"t/_SUCCESS": "", "t/d=1/part-c": "1"}) // the job has also run on the laptop
	_, err := d.Prune()
	must(t, err)
	expect(t, d, files{"t/_SUCCESS": "", "t/d=1/part-a": "1", "t/d=1/part-b": "2"})
}

func TestOnlyEqualProjectsRunTogether(t *testing.T) {
	t.Parallel()
	d, old, next := Dir{Path: t.TempDir(), Lasting: true}, files{"a.py": "1"}, files{"a.py": "2"}
	running, err := d.Enter(t.Context(), sourceOf(t, old))
	must(t, err)
	run(t, d, old)
	if _, err := d.Enter(t.Context(), sourceOf(t, next)); !errors.Is(err, ErrInUse) {
		t.Errorf("error = %v, want %v", err, ErrInUse)
	}
	expect(t, d, old)
	running.Lock.Close()
	run(t, d, next)
	expect(t, d, next)
}

func TestObstaclesAreReportedAndRetained(t *testing.T) {
	t.Parallel()
	const manifest = stateDir + "/" + manifestFile
	for want, obstacle := range map[string]files{"newer version": {manifest: `{"format": 2, "files": []}`},
		"corrupt manifest": {manifest: "{"}, "conflicts with what a job has written": {}} {
		d := Dir{Path: t.TempDir(), Lasting: true}
		obstacle["out"] = "rows"
		write(t, d.Path, obstacle)
		_, err := d.Enter(t.Context(), sourceOf(t, files{"out/a.py": ""}))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
		expect(t, d, files{"out": "rows"})
	}
}

// These writers leave no _SUCCESS, and their new files are useless without the earlier ones.
func TestTableWithACommitLogStaysWhole(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{"t/_delta_log/%d.json", "t/metadata/v%d.metadata.json", "t/_spark_metadata/%d",
		"t/offsets/%d", "t/seg0/c%d.dat", "t/part-%d.csv", "t/day=1/%d.parquet"} {
		t.Run(commit, func(t *testing.T) {
			first, second, third := fmt.Sprintf(commit, 0), fmt.Sprintf(commit, 1), fmt.Sprintf(commit, 2)
			d := Dir{Path: t.TempDir(), Lasting: true}
			run(t, d, files{first: "laptop", "t/rows": "1", "input/_delta_log/0.json": ""})
			write(t, d.Path, files{second: "job"})
			want := files{first: "laptop", "t/rows": "1", second: "job"}
			run(t, d, files{first: "laptop", second: "laptop", third: "laptop"})
			expect(t, d, want)
			_, err := d.Prune()
			must(t, err)
			expect(t, d, want)
		})
	}
}

func TestLibraryIsUpdatedAfterARestoreWithoutTimes(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), Lasting: true}
	old := files{"lib-1.dist-info/METADATA": "1", "lib/fast.abi3.so": "1", "lib/old.py": "1", "state": "0"}
	run(t, d, old)
	write(t, d.Path, old)
	next := files{"lib-2.dist-info/METADATA": "2", "lib/fast.abi3.so": "2"}
	run(t, d, next)
	next["state"] = "0" // a job may have written it
	expect(t, d, next)
}

// A job that is killed leaves its committed rows in the journal, and the database file unchanged.
func TestDatabaseStaysWithItsJournal(t *testing.T) {
	t.Parallel()
	for _, journal := range []string{"app.db-wal", "app.db-journal", "app.db.wal"} {
		d := Dir{Path: t.TempDir(), Lasting: true}
		run(t, d, files{"app.db": "1", "unused.db": "1", "unused.db-wal": "1"})
		write(t, d.Path, files{journal: "job"})
		run(t, d, files{"app.db": "2", "unused.db": "2", "unused.db-wal": "2"})
		expect(t, d, files{"app.db": "1", journal: "job", "unused.db": "2", "unused.db-wal": "2"})
		_, err := d.Prune()
		must(t, err)
		expect(t, d, files{"app.db": "1", journal: "job"})
	}
}
