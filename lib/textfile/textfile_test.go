package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(accepted["UTF-16LE with a mark"]), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(path); string(got) != sample || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := Read("/dev/zero"); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), "/dev/zero") {
		t.Errorf("endless input: got %v", err)
	}
}

func TestErrorHasFileLineAndRemedy(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("a\n\xf6\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	want := path + ": line 2: invalid text encoding: convert the text to UTF-8"
	if _, err := Read(path); err == nil || err.Error() != want {
		t.Errorf("error = %v, want %s", err, want)
	}
}
