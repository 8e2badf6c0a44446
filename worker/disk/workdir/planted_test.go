package workdir

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"testing"

	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/firesteel/firesteel/lib/trusted"
)

func TestPlantedDirectoriesAreRejected(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can create files for other accounts")
	}
	const other = 70123
	shared := t.TempDir()
	plant := func(name string) error {
		return errors.Join(os.Symlink(t.TempDir(), shared+"/"+name), os.Lchown(shared+"/"+name, other, other))
	}
	if err := errors.Join(os.Chmod(shared, 0o777|fs.ModeSticky), plant("work"), plant("driver-1")); err != nil {
		t.Fatal(err)
	}
	records, err := Open(shared, "worker-1", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := records.Claim(Driver, "driver-2"); err != nil {
		t.Errorf("a new directory: %v", err)
	}
	_, errClaim := records.Claim(Driver, "driver-1")
	_, errLock := datadir.Lock(shared + "/work")
	if err := errors.Join(records.Close(), os.RemoveAll(shared+"/"+recordsDir), plant(recordsDir)); err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{"driver directory": errClaim, "data directory": errLock,
		"work directory": Prepare(shared + "/work"), "records": Prepare(shared)} {
		if !errors.Is(err, trusted.ErrUntrusted) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
