package storage

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestPreparedStorageSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	scope.Must(t, Prepare(disk.Path(".")))
	disk.Cut()
	if _, err := os.Stat(disk.Path(Users)); err != nil {
		t.Error(err)
	}
	want, err := ID(disk.Path("."))
	scope.Must(t, err)
	disk.Cut()
	if got, err := ID(disk.Path(".")); err != nil || got != want {
		t.Errorf("ID = %q, %v; want %q", got, err, want)
	}
}
