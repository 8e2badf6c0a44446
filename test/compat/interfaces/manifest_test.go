package interfaces

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/released"
)

var write = flag.Bool("write", false, "write the previous release's missing manifests, and delete older manifests")

const (
	manifestDir = "testdata/manifests"
	writeHint   = "after adding a release, run: go test ./test/compat/interfaces -timeout 30m -write"
)

// previous is the abbreviated commit of the previous release.
var previous = released.Short(released.Latest())

// previousSource returns the directory of the release's source code. Only -write needs it.
func previousSource(t *testing.T) string { return released.Source(t, previous) }

// previousProgram returns the path of the release's clusterd or clusterctl. Only -write needs it.
func previousProgram(t *testing.T, name string) string {
	return released.Program(t, previous, "./cmd/"+name)
}

// manifest returns the content of one of the release's manifests. With -write, a missing one is
// first written with what derive returns. An existing one is never replaced.
func manifest(t *testing.T, name string, derive func() []byte) []byte {
	t.Helper()
	path := filepath.Join(manifestDir, previous, name+".gz")
	packed, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && *write:
		var b bytes.Buffer
		w, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // the level is valid
		_, err := w.Write(derive())
		check(t, errors.Join(err, w.Close(), os.MkdirAll(filepath.Dir(path), 0o755)))
		packed = b.Bytes()
		check(t, os.WriteFile(path, packed, 0o644))
	case err != nil:
		t.Fatalf("%v; %s", err, writeHint)
	}
	reader, err := gzip.NewReader(bytes.NewReader(packed))
	check(t, err)
	content, err := io.ReadAll(reader)
	check(t, err)
	return content
}

// recorded is manifest for a value that is stored as JSON.
func recorded[T any](t *testing.T, kind string, derive func() T) (value T) {
	t.Helper()
	content := manifest(t, kind+".json", func() []byte {
		text, err := json.MarshalIndent(derive(), "", "\t")
		check(t, err)
		return append(text, '\n')
	})
	check(t, json.Unmarshal(content, &value))
	return value
}

func TestOnlyThePreviousReleaseHasManifests(t *testing.T) {
	t.Parallel()
	dirs, err := filepath.Glob(filepath.Join(manifestDir, "*"))
	check(t, err)
	for _, dir := range dirs {
		switch {
		case filepath.Base(dir) == previous:
		case *write:
			check(t, os.RemoveAll(dir))
		default:
			t.Errorf("manifests of an older release: %s; %s", dir, writeHint)
		}
	}
}
