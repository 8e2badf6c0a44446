package measure

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
)

func TestServerActivity(t *testing.T) {
	t.Parallel()
	m := New(Config{WorkDir: t.TempDir()})
	dir := filepath.Join(m.cfg.WorkDir, "driver-1")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if a := m.serverActivity("driver-1"); a != nil {
		t.Errorf("a driver without the file: %v", a)
	}
	for text, want := range map[string]struct{ idle, known bool }{
		"idle\n": {true, true}, "busy\n": {false, true}, "idly\n": {false, true},
		"": {}, "idle": {}, "idle and more\n": {},
	} {
		if err := os.WriteFile(filepath.Join(dir, serverjar.ActivityFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if a := m.serverActivity("driver-1"); a.GetIdle() != want.idle || (a != nil) != want.known {
			t.Errorf("%q: %v", text, a)
		}
	}
}
