package jobdir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// join enters a server's directory, and returns the function that ends the job.
func join(t *testing.T, path, run string, s Source) (Entered, func()) {
	t.Helper()
	d := Dir{Path: path, Lasting: true, Run: run}
	entered, err := d.Enter(t.Context(), s)
	must(t, err)
	return entered, func() {
		Release(entered.Lock)
		must(t, d.Leave())
	}
}

func TestUploadsStayInAServersDirectoryWhileAJobUsesThem(t *testing.T) {
	t.Parallel()
	server := Dir{Path: t.TempDir()}
	stored := files{"sales.csv": "stored", "same.py": "same"}
	write(t, server.Path, stored)
	_, endFirst := join(t, server.Path, "1", sourceOf(t, files{"a.json": "1", "model/w": "1", "same.py": "same"}))
	_, endSecond := join(t, server.Path, "2", sourceOf(t, files{"a.json": "1", "b.json": "2"}))

	third := Dir{Path: server.Path, Lasting: true, Run: "3"}
	other := sourceOf(t, files{"a.json": "3"})
	if _, err := third.Enter(t.Context(), other); !errors.Is(err, ErrInUse) {
		t.Errorf("error for another version = %v, want %v", err, ErrInUse)
	}
	if _, err := third.Enter(t.Context(), sourceOf(t, files{"model/other": "3"})); !errors.Is(err, ErrInUse) {
		t.Errorf("error for another archive = %v, want %v", err, ErrInUse)
	}
	endFirst()
	expect(t, server, files{"sales.csv": "stored", "same.py": "same", "a.json": "1", "b.json": "2"})
	endSecond()
	expect(t, server, stored)
	_, endThird := join(t, server.Path, "3", other)
	expect(t, server, files{"sales.csv": "stored", "same.py": "same", "a.json": "3"})
	endThird()
}

// Workers of different versions read these files of each other's jobs.
func TestLayoutOfARunningJob(t *testing.T) {
	t.Parallel()
	server := Dir{Path: t.TempDir()}
	_, end := join(t, server.Path, "driver-1", sourceOf(t, files{"a": ""}))
	defer end()
	_, noLock := os.Stat(server.file(".firesteel-job/runs/driver-1/use.lock"))
	record, err := os.ReadFile(server.file(".firesteel-job/runs/driver-1/uploads.json"))
	must(t, errors.Join(noLock, err))
	if want := `{"a":"e3b0c44298fc1c149afbf4c8996fb924"}`; string(record) != want {
		t.Errorf("record = %s, want %s", record, want)
	}
}

func TestUploadReplacesNoStoredFile(t *testing.T) {
	t.Parallel()
	server := Dir{Path: t.TempDir(), Lasting: true, Run: "1"}
	stored := files{"rates.csv": "stored", "job.py": "stored", "sales/part-0": "stored"}
	write(t, server.Path, stored)
	if _, err := server.Enter(t.Context(), sourceOf(t, files{"sales/part-1": "1"})); err == nil {
		t.Error("an archive was merged into a stored directory")
	}
	_, err := server.Enter(t.Context(), sourceOf(t, files{"new.csv": "1", "rates.csv": "1"}))
	if err == nil || !strings.Contains(err.Error(), "rates.csv differs from the stored file") {
		t.Errorf("error = %v, want one that names rates.csv", err)
	}
	script := filepath.Join(t.TempDir(), "job.py")
	must(t, os.WriteFile(script, []byte("uploaded"), 0o600))
	s := NewSource()
	must(t, s.AddScript("job.py", script))
	entered, end := join(t, server.Path, "1", s)
	end()
	if !entered.LacksScript {
		t.Error("the stored file counts as the job's script")
	}
	expect(t, server, stored)
}

func TestNextJobFindsAChangedUploadAndNoneOfALostJob(t *testing.T) {
	t.Parallel()
	server := Dir{Path: t.TempDir()}
	lost, _ := join(t, server.Path, "1", sourceOf(t, files{"state": "0", "consumed": "0", "key": "0"}))
	write(t, server.Path, files{"state": "changed"})
	must(t, os.Remove(server.file("consumed")))
	Release(lost.Lock)
	_, end := join(t, server.Path, "2", sourceOf(t, files{"state": "0", "consumed": "0"}))
	expect(t, server, files{"state": "changed", "consumed": "0"})
	end()
	expect(t, server, files{"state": "changed"})
}
