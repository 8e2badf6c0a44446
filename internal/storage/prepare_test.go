package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestPrepare(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		if err := Prepare(dir); err != nil {
			t.Fatal(err)
		}
	}
	if info, err := os.Stat(filepath.Join(dir, Users)); err != nil || info.Mode() != os.ModeDir|usersMode {
		t.Errorf("users: %v, %v", info, err)
	}
}

func TestPrepareCreatesNoMissingDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "not-mounted")
	if err := Prepare(dir); !errors.Is(err, ErrMissing) {
		t.Errorf("got %v", err)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("the directory was created")
	}
}

func TestLinksAreNotFollowed(t *testing.T) {
	dir, target := t.TempDir(), t.TempDir()
	err := errors.Join(os.Chmod(target, 0o700), os.Symlink(target, filepath.Join(dir, Users)),
		os.Symlink(filepath.Join(target, "file"), filepath.Join(dir, idFile)))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ID(dir); err == nil || Prepare(dir) == nil {
		t.Error("a link was accepted")
	}
	entries, _ := os.ReadDir(target)
	if info, err := os.Stat(target); err != nil || info.Mode() != os.ModeDir|0o700 || len(entries) > 0 {
		t.Errorf("the target has changed: %v, %v, %v", info, entries, err)
	}
}

func TestID(t *testing.T) {
	dir := t.TempDir()
	first, err1 := ID(dir)
	again, err2 := ID(dir)
	other, err3 := ID(t.TempDir())
	if err := errors.Join(err1, err2, err3); err != nil || first != again || first == other {
		t.Errorf("got %q, %q and %q: %v", first, again, other, err)
	}
}
