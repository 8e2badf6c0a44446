package token

import (
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

// The file has the Go field names of fsm.Token as its keys, so renaming a field loses data.
func TestFirstTokensLayout(t *testing.T) {
	dir := t.TempDir()
	var records []fsm.Token
	layouttest.RoundTrip(t, filepath.Join(dir, "first-tokens.json"), layouttest.Read(t, "testdata/first-tokens.json"),
		func() (err error) { records, err = ReadFirst(dir); return err },
		func() error { return WriteFirst(dir, records...) })
}
