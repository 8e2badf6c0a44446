package logs

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestReadChanges(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	d := Dir{Root: root, Sizes: &Sizes{}}
	var mark Mark
	check := func(what, want string, start int64, wantContinues bool) {
		t.Helper()
		r, continues, now, err := d.ReadChanges(".", "stdout", mark, 10)
		mark = now
		switch {
		case err != nil:
			t.Errorf("%s: %v", what, err)
		case r == nil && want != "",
			r != nil && (string(r.Text) != want || r.Start != start || continues != wantContinues):
			t.Errorf("%s: got %+v, continues %t; want %q from %d, %t", what, r, continues, want, start, wantContinues)
		}
	}
	check("no log", "", 0, false)
	path := filepath.Join(dir, "stdout")
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	r, err := OpenRolling(path, config.LogRolling{Strategy: config.RollBySize, MaxSize: 40, Compress: true}, false,
		func() time.Time { return now }, workertest.Silent())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	write := func(text string) { _, _ = r.Write([]byte(text)) }
	check("an empty log", "", 0, false)
	write("one")
	check("the first text", "one", 0, false)
	check("the same text", "", 0, false)
	write("two")
	check("new text", "two", 3, true)
	write("abcdefghijklmno")
	check("more than is asked for", "fghijklmno", 11, false)
	write("0123456789012345678901")
	check("a rolled log", "2345678901", 33, false)
	write("xyz")
	check("more of a rolled log", "5678901xyz", 36, false)
}
