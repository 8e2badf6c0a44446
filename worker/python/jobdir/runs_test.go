package jobdir

import (
	"os"
	"testing"
)

func TestMarkersDoNotBlockLaterInput(t *testing.T) {
	t.Parallel()
	for _, marker := range []string{"dt=1/_DONE", "dt=1/_SUCCESS", "dt=1/DONE", "dt=1/done.txt", "dt=1/a.csv.done",
		"dt=1/.seen.csv", "dt=1/part-0.csv.done", "dt=1/archive/a.csv", "_SUCCESS", "report.csv"} {
		d := Dir{Path: t.TempDir(), Lasting: true}
		project := files{"landing/dt=1/a.csv": "1", "landing/dt=1/part-0.csv": "1"}
		run(t, d, project)
		write(t, d.Path, files{"landing/" + marker: "done"})
		project["landing/dt=2/a.csv"], project["landing/dt=1/b.csv"] = "2", "2"
		if entered := run(t, d, project); len(entered.Diverged)+len(entered.InTables) > 0 {
			t.Errorf("with the marker %s: %+v, want all files installed", marker, entered)
		}
		project["landing/"+marker] = "done"
		expect(t, d, project)
	}
}

func TestDifferencesAreListedWithTheirReason(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), Lasting: true}
	run(t, d, files{"t/y=1/m=1/a.csv": "1", "t/y=1/m=1/old.csv": "1", "state": "0", "equal": "0"})
	write(t, d.Path, files{"t/y=1/m=2/job.csv": "2", "state": "1", "equal": "0"})
	entered := run(t, d, files{"t/y=1/m=1/a.csv": "1", "t/y=2/m=1/a.csv": "3", "state": "0", "equal": "0"})
	expectNames(t, "changed files", entered.Diverged, "state")
	expectNames(t, "files in tables", entered.InTables, "t/y=2/m=1/a.csv")
	expectNames(t, "files that are not deleted", entered.NotDeleted, "t/y=1/m=1/old.csv")
}

func TestLateCleanupLeavesTheNextRunItsFiles(t *testing.T) {
	t.Parallel()
	d, project := Dir{Path: t.TempDir(), HasHome: true}, files{"main.py": "", "input": "1"}
	run(t, d, project)
	next, err := d.Enter(t.Context(), sourceOf(t, project))
	must(t, err)
	defer Release(next.Lock)
	write(t, d.Path, files{".home/.cache/model": "1"})
	_, err = d.RemoveCaches()
	must(t, err)
	_, err = d.Suspend()
	must(t, err)
	expect(t, d, files{"main.py": "", "input": "1", ".home/.cache/model": "1"})
}

func TestConsumedInputIsOutputButCachesAreNot(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), HasHome: true}
	expectOutput := func(when string, want bool) {
		t.Helper()
		if got, err := d.HasOutput(); got != want || err != nil {
			t.Errorf("%s: HasOutput = %t, %v; want %t", when, got, err, want)
		}
	}
	run(t, d, files{"input": "1"})
	write(t, d.Path, files{".home/.ivy2/jars/a.jar": "1"})
	expectOutput("with a cache", false)
	_, err := d.Suspend()
	must(t, err)
	expectOutput("between two runs", false)
	run(t, d, files{"input": "1"})
	must(t, os.Remove(d.file("input")))
	expectOutput("after the input was consumed", true)
}

func TestRemovalOfCachesFollowsNoLink(t *testing.T) {
	t.Parallel()
	d, data := Dir{Path: t.TempDir(), HasHome: true}, t.TempDir()
	run(t, d, nil)
	write(t, d.Path, files{".home/.cache/pip/a": "1", ".home/.config/app": "1"})
	write(t, data, files{"repository/rows": "1"})
	must(t, os.Symlink(data, d.file(".home/.m2")))
	removed, err := d.RemoveCaches()
	must(t, err)
	expectNames(t, "removed caches", removed, ".cache")
	must(t, os.Remove(d.file(".home/.m2")))
	expect(t, d, files{".home/.config/app": "1"})
	expect(t, Dir{Path: data}, files{"repository/rows": "1"})
}

// The agent of a run that has succeeded returns after the masters have relaunched its driver.
func TestLatePruneLeavesTheNextRunItsFiles(t *testing.T) {
	t.Parallel()
	d, project := Dir{Path: t.TempDir()}, files{"main.py": "", "input": "1"}
	run(t, d, project)
	next, err := d.Enter(t.Context(), sourceOf(t, project))
	must(t, err)
	_, err = d.Prune()
	must(t, err)
	expect(t, d, project)

	Release(next.Lock)
	for range 2 { // an agent can be restarted during its cleanup
		_, err = d.Prune()
		must(t, err)
		if _, err := os.Stat(d.Path); !os.IsNotExist(err) {
			t.Errorf("directory after the last run: error = %v, want it removed", err)
		}
	}
}
