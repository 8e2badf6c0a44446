package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestDevStorageIsNotTemporary(t *testing.T) {
	env := config.Env{"XDG_DATA_HOME": "/data"}
	for dataDir, want := range map[string]string{"": "/data/firesteel/storage/dev", "/cluster": "/cluster/storage"} {
		if got, err := devStorage(dataDir, env); err != nil || got != want {
			t.Errorf("--data-dir %q: got %q, %v", dataDir, got, err)
		}
	}
}

func TestDevRetainsTheTablesOfDrivers(t *testing.T) {
	for saved, retained := range map[string]bool{"spark-warehouse/t": true, "spark-warehouse": false} {
		dir, remove, err := devDir("")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { os.RemoveAll(dir) })
		if err := os.MkdirAll(filepath.Join(dir, "worker-1/work/driver-1", saved), 0o700); err != nil {
			t.Fatal(err)
		}
		remove()
		if _, err := os.Stat(dir); (err == nil) != retained {
			t.Errorf("with %s: %v", saved, err)
		}
	}
}
