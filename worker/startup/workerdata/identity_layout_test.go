package workerdata

import (
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestIDFileLayout(t *testing.T) {
	d := Load(Deps{Path: t.TempDir()})
	layouttest.Write(t, filepath.Join(d.deps.Path, "worker-id"), "worker-1\n")
	if id, err := d.ChooseID("", &config.Worker{}, 0); err != nil || id != "worker-1" {
		t.Errorf("got %q, %v", id, err)
	}
}
