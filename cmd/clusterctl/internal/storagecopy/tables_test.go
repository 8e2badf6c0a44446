package storagecopy

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestStorageCopy in test/e2e/tasks copies in both directions with a cluster.
func TestCopyNeverMixesVersionsOfATable(t *testing.T) {
	const (
		mixed  = "another version of the table"
		inside = "destination is a table"
		nested = "nested directory"
	)
	for name, c := range map[string]struct{ files, source, dest, wantError string }{
		"overwritten":        {"new/part-b old/part-a", "new/.", "old", mixed},
		"below its parent":   {"t/part-b t/a.txt old/t/part-a", "t", "old", mixed},
		"in a tree":          {"new/a.txt new/t/part-b old/t/part-a", "new/.", "old", mixed},
		"partition replaced": {"new/d=1/part-b old/d=1/part-a", "new/.", "old", mixed},
		"partition dropped":  {"new/d=2/h=0/part-b old/d=1/h=0/part-a", "new/.", "old", mixed},
		"now partitioned":    {"new/d=1/part-b old/part-a", "new/.", "old", mixed},
		"now unpartitioned":  {"new/part-b old/d=1/part-a", "new/.", "old", mixed},
		"now empty":          {"new/_SUCCESS old/part-a", "new/.", "old", mixed},
		"other Delta log":    {"new/_delta_log/0.json old/_delta_log/1.json", "new/.", "old", mixed},
		"Iceberg":            {"new/metadata/v1.metadata.json old/metadata/v2.metadata.json", "new/.", "old", mixed},
		"repeated as a name": {"new/part-b old/part-a", "new", "old", inside},
		"repeated directory": {"raw/a.csv old/raw/a.csv", "raw", "old/raw", nested},

		"same version":      {"new/part-a old/part-a old/notes.txt", "new/.", "old", ""},
		"appended":          {"new/part-a new/part-b old/part-a", "new/.", "old", ""},
		"one partition":     {"new/d=2/part-b old/d=1/part-a", "new/d=2", "old", ""},
		"one file":          {"new/part-b old/part-a", "new/part-b", "old", ""},
		"beside a table":    {"new/b/part-b old/a/part-a", "new/.", "old", ""},
		"more input":        {"new/d=2/b.csv old/d=1/a.csv", "new/.", "old", ""},
		"nested on purpose": {"raw/a.csv old/raw/a.csv", "raw", "old/raw/", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for path := range strings.FieldsSeq(c.files) {
				if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700),
					os.WriteFile(path, []byte(path), 0o600)); err != nil {
					t.Fatal(err)
				}
			}
			before := contents(t, "old")
			copier := Copier{From: Local{}, To: Local{}, Recursive: true, Progress: io.Discard, Warn: t.Errorf}
			_, err := copier.Copy(t.Context(), []string{c.source}, c.dest)
			wantRefusal := c.wantError != ""
			if (err != nil) != wantRefusal || !strings.Contains(fmt.Sprint(err), c.wantError) {
				t.Errorf("error = %v, want %q", err, c.wantError)
			}
			if after := contents(t, "old"); (after == before) != wantRefusal {
				t.Errorf("the destination had %q, and has %q", before, after)
			}
		})
	}
}

// contents returns the names and the texts of all that is in a directory.
func contents(t *testing.T, dir string) string {
	var all strings.Builder
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // a directory has none
		fmt.Fprintf(&all, "%s:%s ", path, text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}
