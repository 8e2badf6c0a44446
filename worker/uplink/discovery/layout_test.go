package discovery

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestMastersFileLayout(t *testing.T) {
	const released = `{"configured":["a:7077"],"cluster":"c","learned":{"m2":"b:7077"}}`
	path := filepath.Join(t.TempDir(), "masters.json")
	l := NewMasterList([]string{"a:7077"})
	layouttest.RoundTrip(t, path, released,
		func() error { return l.Load(path) },
		func() error { l.saved = savedMasters{}; return l.save() })
	if _, learned, cluster := l.Addresses(); cluster != "c" || !slices.Equal(learned, []string{"b:7077"}) {
		t.Errorf("learned %q of cluster %q", learned, cluster)
	}
}
