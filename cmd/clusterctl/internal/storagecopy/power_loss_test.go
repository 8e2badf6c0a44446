package storagecopy

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestDownloadSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	f, err := Local{}.create(disk.Path("new/deep/f"), false)
	scope.Must(t, err)
	scope.Must(t, f.write(t.Context(), []byte("result"), true))
	disk.Cut()
	disk.Holds("new/deep/f", "result")

	scope.Must(t, Local{}.makeDir(t.Context(), disk.Path("empty")))
	disk.Cut()
	if _, err := os.Stat(disk.Path("empty")); err != nil {
		t.Error(err)
	}
}
