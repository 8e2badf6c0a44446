package fetch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestFileOnAHungMount(t *testing.T) {
	t.Parallel()
	mount := t.TempDir()
	defer workertest.HangMount(t, mount)()
	for _, scheme := range []string{"file://", "local:"} {
		err := refused(t, New(Config{}), scheme+mount+"/app.jar", short, "the fuse mount "+mount)
		if !errors.Is(err, mountcall.ErrHung) {
			t.Errorf("%s: %v", scheme, err)
		}
	}
}

func TestFileIsReadWithTheCallersPermissions(t *testing.T) {
	workertest.OtherUsers(t)
	t.Parallel()
	private := filepath.Join(t.TempDir(), "app.jar")
	if err := errors.Join(os.WriteFile(private, nil, 0o600), os.Chmod(filepath.Dir(private), 0o700)); err != nil {
		t.Fatal(err)
	}
	for _, scheme := range []string{"file://", "local:"} {
		err := (&account.Account{UID: 70001, GID: 70001}).Do(func() error {
			_, err := New(Config{}).Fetch(t.Context(), scheme+private, "/nonexistent", nil)
			return err
		})
		if !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s: %v", scheme, err)
		}
	}
}
