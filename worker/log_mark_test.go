package worker

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

func TestLogMarkOutlastsTheWorker(t *testing.T) {
	t.Parallel()
	dir, mark := t.TempDir(), &clusterpb.LogMark{ClusterId: "c", Index: 7, Checksum: 8, TimeMs: 9}
	for _, first := range []bool{true, false} {
		w := newWorker(t, "exit 0", startCluster(t), func(w *Worker) {
			if err := w.logMark.load(dir); err != nil {
				t.Fatal(err)
			}
		})
		if first {
			w.logMark.last.Store(mark)
			w.saveLogMark()
		}
		if got := (commands{w}).Hello().GetLogMark(); !proto.Equal(got, mark) {
			t.Errorf("got %v, want %v", got, mark)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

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
