package kernelfile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReaderReturnsThePresentContent(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "events")
	if got := Reader(path)(); got != "" {
		t.Errorf("content of a missing file = %q, want none", got)
	}
	var read func() string
	for _, want := range []string{"max 10\n", "max 2\n"} {
		if err := os.WriteFile(path, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
		if read == nil {
			read = Reader(path)
		}
		if got := read(); got != want {
			t.Errorf("content = %q, want %q", got, want)
		}
	}
}
