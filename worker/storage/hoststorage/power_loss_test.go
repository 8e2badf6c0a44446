package hoststorage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestLocalStorageSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	disk.Prepare(func() error { return os.Mkdir(disk.Path("data"), 0o700) })
	link := disk.Path("data/" + storageLink)
	want, err := openLocalStorage(disk.Path("new/storage/c1"), link)
	scope.Must(t, err)
	disk.Cut()
	if got, err := filepath.EvalSymlinks(link); err != nil || got != want {
		t.Errorf("the link leads to %q, %v; want %q", got, err, want)
	}

	configured := &Storage{deps: Deps{LocalDir: disk.Path("configured/storage")}}
	dir, err := configured.OpenLocal()
	scope.Must(t, err)
	disk.Cut()
	if _, err := os.Stat(dir); err != nil {
		t.Error(err)
	}
}
