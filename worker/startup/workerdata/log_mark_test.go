package workerdata

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLogMarkOfANewerReleaseIsReported(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, logMarkFile), []byte(`{"version": 2, "index": []}`), 0o600); err != nil {
		t.Fatal(err)
	}
	var m logMark
	if err := m.load(dir); err == nil || !strings.Contains(err.Error(), "newer release") || m.last.Load() != nil {
		t.Errorf("got %v: %v", m.last.Load(), err)
	}
}
