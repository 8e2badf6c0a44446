package atomicfile

import (
	"os"
	"path/filepath"
	"testing"
)

// expect fails unless the directory of path has only that file, with this content and mode.
func expect(t *testing.T, path, content string, perm os.FileMode) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil || string(got) != content {
		t.Fatalf("content is %q, %v; want %q", got, err, content)
	}
	if info, _ := os.Stat(path); info.Mode() != perm {
		t.Errorf("mode is %v, want %v", info.Mode(), perm)
	}
	if entries, _ := os.ReadDir(filepath.Dir(path)); len(entries) != 1 {
		t.Errorf("the directory has %v", entries)
	}
}

func TestWriteReplacesContentAndMode(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	if err := Write(path, []byte("a longer text"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, path, "a longer text", 0o600)
	if err := WriteUnsynced(path, []byte("short"), 0o755); err != nil {
		t.Fatal(err)
	}
	expect(t, path, "short", 0o755)
}

func TestDiscardKeepsTheOldFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	if err := Write(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Create(path, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("new"); err != nil {
		t.Fatal(err)
	}
	if !IsTemporary(f.Name()) || IsTemporary(path) {
		t.Errorf("IsTemporary does not distinguish %s from %s", f.Name(), path)
	}
	f.Discard()
	expect(t, path, "old", 0o600)
}

func TestFailedWriteLeavesNoTemporaryFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "directory")
	if err := os.Mkdir(path, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Write(path, []byte("text"), 0o600); err == nil {
		t.Error("a directory was replaced")
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("the directory has %v", entries)
	}
}
