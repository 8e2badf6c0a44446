package jobdir

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
)

type times = map[string]time.Time

// packedAt returns a project as it arrives from a laptop. Without times, it is that of a client of 0.8.0.
func packedAt(t *testing.T, asOf time.Time, project files, modified times) Source {
	t.Helper()
	root := t.TempDir()
	write(t, root, project)
	record := fileattrs.Record{AsOf: asOf.UnixNano(), Files: map[string]fileattrs.Attributes{}}
	for name := range project {
		must(t, os.Chtimes(filepath.Join(root, name), time.Time{}, fileattrs.Placeholder))
	}
	for name, at := range modified {
		record.Files[name] = fileattrs.Attributes{Modified: at.UnixNano()}
	}
	s, err := ReadSource(root)
	must(t, err)
	if modified != nil {
		s.Describe(record)
	}
	return s
}

func install(t *testing.T, d Dir, s Source) Entered {
	t.Helper()
	entered, err := d.Enter(t.Context(), s)
	must(t, err)
	Release(entered.Lock)
	return entered
}

func timeOf(t *testing.T, d Dir, name string) time.Time {
	t.Helper()
	info, err := os.Stat(d.file(name))
	must(t, err)
	return info.ModTime()
}

// writeOutput writes a file as a job that has run a second ago.
func writeOutput(t *testing.T, d Dir, name string) time.Time {
	t.Helper()
	at := time.Now().Add(-time.Second)
	write(t, d.Path, files{name: "output"})
	must(t, os.Chtimes(d.file(name), time.Time{}, at))
	must(t, os.Chtimes(d.state(startedFile), time.Time{}, at))
	return at
}

func expectNames(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s = %q, want %q", what, got, want)
	}
}

// The laptop's clock is behind, or a schedule has run between the edits and the update.
func TestEditsAreNewerThanEarlierOutput(t *testing.T) {
	t.Parallel()
	d, first := Dir{Path: t.TempDir(), Lasting: true}, time.Now().Add(-time.Hour)
	install(t, d, packedAt(t, first, files{"a": "1", "b": "1", "same": "1"},
		times{"a": first, "b": first, "same": first}))
	output := writeOutput(t, d, "total")

	edit, backup := first.Add(time.Minute), first.Add(-time.Minute)
	edited := packedAt(t, edit.Add(time.Second), files{"a": "2", "b": "2", "same": "1", "restored": "1"},
		times{"b": edit, "a": edit.Add(time.Second), "same": first, "restored": backup})
	expectNames(t, "redated files", install(t, d, edited).Redated, "a", "b")
	a, b := timeOf(t, d, "a"), timeOf(t, d, "b")
	if !b.After(output) || !a.After(b) || a.After(time.Now()) {
		t.Errorf("times: output %v, b %v, a %v; want them in this order, and in the past", output, b, a)
	}
	if !timeOf(t, d, "same").Equal(first) || !timeOf(t, d, "restored").Equal(backup) {
		t.Error("a file that was not edited has lost its time")
	}
	if install(t, d, edited); !timeOf(t, d, "a").Equal(a) {
		t.Error("the next job finds the edited file new again")
	}
}

func TestFilesFromAClockThatIsAheadAreOlderThanTheirOutput(t *testing.T) {
	t.Parallel()
	d, asOf := Dir{Path: t.TempDir()}, time.Now().Add(time.Hour)
	past, future := asOf.Add(-2*time.Hour), asOf.Add(time.Hour)
	source := packedAt(t, asOf, files{"old": "", "b": "", "a": "", "planned": ""},
		times{"old": past, "b": asOf.Add(-time.Minute), "a": asOf, "planned": future})
	expectNames(t, "redated files", install(t, d, source).Redated, "a", "b")
	a, b := timeOf(t, d, "a"), timeOf(t, d, "b")
	if !b.After(past) || !a.After(b) || a.After(time.Now()) || !timeOf(t, d, "planned").Equal(future) {
		t.Errorf("times: b %v, a %v; want them in this order in the past, and an unchanged future time", b, a)
	}
	_, err := d.Suspend()
	must(t, err)
	if install(t, d, source); !timeOf(t, d, "a").Equal(a) {
		t.Error("the driver's next run finds the file new again")
	}
}

func TestTouchWaitsForRunningJobs(t *testing.T) {
	t.Parallel()
	d, first, touched := Dir{Path: t.TempDir(), Lasting: true}, time.Unix(100, 5), time.Unix(200, 5)
	running, err := d.Enter(t.Context(), packedAt(t, time.Now(), files{"db": "1"}, times{"db": first}))
	must(t, err)
	source := packedAt(t, time.Now(), files{"db": "1"}, times{"db": touched})
	expectNames(t, "files with another time beside a running job", install(t, d, source).Redated, "db")
	Release(running.Lock)
	if entered := install(t, d, source); len(entered.Redated) > 0 || !timeOf(t, d, "db").Equal(touched) {
		t.Errorf("time = %v, want %v", timeOf(t, d, "db"), touched)
	}
}

func TestProjectOfAnOlderClientIsDatedAtItsInstallation(t *testing.T) {
	t.Parallel()
	d := Dir{Path: t.TempDir(), Lasting: true}
	install(t, d, packedAt(t, time.Now(), files{"a": "1", "same": "1"}, nil))
	same, output := timeOf(t, d, "same"), writeOutput(t, d, "total")
	entered := install(t, d, packedAt(t, time.Now(), files{"a": "2", "same": "1"}, nil))
	expectNames(t, "undated files", entered.Undated, "a", "same")
	if !timeOf(t, d, "a").After(output) || !timeOf(t, d, "same").Equal(same) {
		t.Errorf("times: changed %v, unchanged %v; want one after %v, and %v", timeOf(t, d, "a"), timeOf(t, d, "same"),
			output, same)
	}
}

// A lasting directory can have a manifest of 0.8.0, which has only the content and whole seconds.
func TestManifestOfAnOlderWorkerIsContinued(t *testing.T) {
	t.Parallel()
	at := time.Now().Add(-time.Minute)
	for _, first := range []time.Time{at.Truncate(time.Second), at} {
		d := Dir{Path: t.TempDir(), Lasting: true}
		install(t, d, packedAt(t, at, files{"a": "1", "same": "1"}, times{"a": first, "same": first}))
		m, err := d.readManifest()
		must(t, err)
		for name, entry := range m.Files {
			m.Files[name] = installed{Content: entry.Content, Modified: entry.Modified}
		}
		m.AsOf = 0
		must(t, d.writeManifest(m))
		output := writeOutput(t, d, "total")

		edit := at.Add(time.Second)
		entered := install(t, d, packedAt(t, edit, files{"a": "2", "same": "1"}, times{"a": edit, "same": at}))
		expect(t, d, files{"a": "2", "same": "1", "total": "output"})
		if len(entered.Diverged) > 0 || !timeOf(t, d, "a").After(output) || !timeOf(t, d, "same").Equal(at) {
			t.Errorf("files of %v: result = %+v, want only the edited file to be new", first, entered)
		}
	}
}

// The user has edited a file in one checkout before a job of another checkout has run.
func TestChangedFilesThatAreOlderThanAnEarlierJobAreListed(t *testing.T) {
	t.Parallel()
	d, clone := Dir{Path: t.TempDir(), Lasting: true}, time.Now().Add(-time.Minute)
	first := install(t, d, packedAt(t, clone, files{"a": "1", "same": "1"}, times{"a": clone, "same": clone}))
	expectNames(t, "backdated files of the first job", first.Backdated)
	writeOutput(t, d, "total")
	edit := clone.Add(-time.Minute)
	source := packedAt(t, time.Now(), files{"a": "2", "added": "1", "same": "1", "recent": "1"},
		times{"a": edit, "added": edit, "same": edit, "recent": time.Now()})
	expectNames(t, "backdated files", install(t, d, source).Backdated, "a", "added")
	expectNames(t, "backdated files of the next job", install(t, d, source).Backdated)
}

func TestTimesThatChangeWithAnUpgradeAreListed(t *testing.T) {
	t.Parallel()
	at := time.Unix(100, 5)
	project := files{"a": "1"}
	source := packedAt(t, at, project, times{"a": at})
	for name, earlier := range map[string]times{"no times": nil, "whole seconds": {"a": at.Truncate(time.Second)}} {
		d := Dir{Path: t.TempDir(), Lasting: true}
		install(t, d, packedAt(t, at, project, earlier))
		expectNames(t, "corrected files after a project with "+name, install(t, d, source).Corrected, "a")
		touched := packedAt(t, at, project, times{"a": at.Add(time.Minute)})
		expectNames(t, "corrected files after a touch", install(t, d, touched).Corrected)
	}
}

func TestUploadHasItsTimeOnlyWithTheRecordedContent(t *testing.T) {
	t.Parallel()
	d, uploads, at := Dir{Path: t.TempDir()}, t.TempDir(), time.Unix(100, 5)
	write(t, uploads, files{"rates": "1", "replaced": "2"})
	s := sourceOf(t, nil)
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte("1")))
	s.Describe(fileattrs.Record{Uploads: map[string]fileattrs.Attributes{
		fileattrs.UploadKey("rates", digest):    {Modified: at.UnixNano()},
		fileattrs.UploadKey("replaced", digest): {Modified: at.UnixNano()}}})
	for _, name := range []string{"rates", "replaced"} {
		must(t, s.Add(name, filepath.Join(uploads, name)))
	}
	expectNames(t, "undated files", install(t, d, s).Undated, "replaced")
	if got := timeOf(t, d, "rates"); !got.Equal(at) {
		t.Errorf("time = %v, want %v", got, at)
	}
}
