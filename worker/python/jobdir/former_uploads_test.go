package jobdir

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestUploadsOfAnOlderWorkerAreRemovedAfterTheirJob(t *testing.T) {
	t.Parallel()
	dir := Dir{Path: t.TempDir(), Lasting: true}
	upload := filepath.Join(t.TempDir(), "rates.csv")
	scope.Must(t, os.WriteFile(upload, []byte("7"), 0o600))
	scope.Must(t, os.WriteFile(dir.file("sales.csv"), []byte("1"), 0o600))
	source := NewSource()
	scope.Must(t, source.Add("rates.csv", upload))
	installed, err := dir.Enter(t.Context(), source) // it writes the same manifest as that worker
	scope.Must(t, err)
	Release(installed.Lock)
	running := Dir{Path: dir.Path, Lasting: true, Run: "driver-1"}
	scope.Must(t, os.MkdirAll(running.state(runFile(running.Run, "")), 0o700))
	scope.Must(t, os.WriteFile(running.state(runFile(running.Run, uploadsFile)), []byte(`{"rates.csv": "x"}`), 0o600))
	lock, err := running.Hold()
	scope.Must(t, err)
	has := func(name string) bool {
		_, err := os.Stat(dir.file(name))
		return err == nil
	}

	joined, err := Dir{Path: dir.Path, Lasting: true, OfNotebooks: true}.Enter(t.Context(), NewSource())
	scope.Must(t, err)
	defer Release(joined.Lock)
	scope.Must(t, Dir{Path: dir.Path, Lasting: true, Run: "driver-2"}.Leave())
	if !has("rates.csv") {
		t.Error("other jobs have removed the upload of a running job")
	}
	Release(lock)
	scope.Must(t, running.Leave())
	if has("rates.csv") || !has("sales.csv") {
		t.Errorf("upload present = %t, user's file present = %t, want only the user's", has("rates.csv"),
			has("sales.csv"))
	}
}
