package storagedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/worker/sandbox/account"
)

func TestForeignDirectoryIsExplainedWithItsChown(t *testing.T) {
	if !account.Privileged() {
		t.Skip("only root can give files to others")
	}
	dir := filepath.Join(t.TempDir(), "it's ana")
	must(t, os.Mkdir(dir, 0o700), os.Chown(dir, 70002, 70002))
	ana := &account.Account{UID: 70001, GID: 70001, User: "ana"}
	err := ExplainForeign(dir, ana, fs.ErrPermission)
	if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "chown -R 70001:70001 '") {
		t.Errorf("error = %v, want the cause and a quoted chown", err)
	}
	must(t, os.Chown(dir, 70001, 70001))
	if err := ExplainForeign(dir, ana, fs.ErrPermission); strings.Contains(err.Error(), "chown") {
		t.Errorf("error in the user's own directory = %v, want no chown", err)
	}
}
