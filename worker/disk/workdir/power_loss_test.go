package workdir

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// A worker without a data directory stores its exits in the work directory.
func TestParentOfExitsSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	work := disk.Path("new/work")
	scope.Must(t, Prepare(work))
	records, err := Open(work, "w1", slog.New(slog.DiscardHandler))
	scope.Must(t, err)
	disk.Cut(records.Close)
	if _, err := os.Stat(filepath.Dir(Exits(work))); err != nil {
		t.Error(err)
	}
}

// Each agent prepares the directory before it is ready. A sync can take longer than the supervisor and the
// leader wait for that, if executors keep the disk busy.
func TestExistingDirectoryIsPreparedWithoutASync(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	work := disk.Path("work")
	scope.Must(t, Prepare(work))
	scope.Must(t, disk.FailSync(1, func() error { return Prepare(work) }))
}

// The administrator, or a worker that was killed, may have created the directory without a sync.
func TestExistingDirectorySurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	work := disk.Path("work")
	scope.Must(t, errors.Join(os.Mkdir(work, 0o755), Prepare(work)))
	records, err := Open(work, "w1", slog.New(slog.DiscardHandler))
	scope.Must(t, err)
	disk.Cut(records.Close)
	if _, err := os.Stat(filepath.Dir(Exits(work))); err != nil {
		t.Error(err)
	}
}
