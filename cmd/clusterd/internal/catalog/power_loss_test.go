package catalog

import (
	"context"
	"encoding/xml"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/cmd/internal/metastore"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/test/harness/powerloss"
)

func TestCatalogDirectorySurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	s := Spec{Name: "sales", StorageDir: disk.Path(".")}
	disk.Prepare(func() error { return os.MkdirAll(disk.Path("groups/sales"), 0o770) })
	dir, err := s.lockDir()
	must(t, err)
	must(t, s.installDriver([]byte("driver")))
	disk.Cut(dir.Close)
	if got, err := os.ReadFile(filepath.Join(s.Dir(), driverFile)); err != nil || string(got) != "driver" {
		t.Errorf("JDBC driver = %q, %v", got, err)
	}
}

// The database may already have the password of an interrupted attempt.
func TestCatalogPasswordSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	s := Spec{Name: "sales", Database: "127.0.0.1:1", StorageDir: disk.Path(".")}
	path := filepath.Join(s.Dir(), pendingFile)
	text, err := xml.Marshal(s.site("password"))
	must(t, err)
	disk.Prepare(func() error { return errors.Join(os.MkdirAll(s.Dir(), 0o750), os.WriteFile(path, text, 0o640)) })
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // the attempt ends before it connects to the database
	if s.createMetastore(ctx, nil) == nil {
		t.Fatal("the catalog was created without a database")
	}
	must(t, atomicfile.SyncDir(s.Dir())) // as the kernel may do at any time
	disk.Cut()
	if pending, err := readSite(path); err != nil || pending.get(metastore.PasswordKey) != "password" {
		t.Errorf("pending configuration = %v, %v; want it with its password", pending, err)
	}

	must(t, s.publishSite())
	disk.Cut()
	if site, err := readSite(filepath.Join(s.Dir(), siteFile)); err != nil || site == nil {
		t.Errorf("the catalog is incomplete again (error: %v)", err)
	}
}
