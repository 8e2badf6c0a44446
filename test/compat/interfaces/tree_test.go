package interfaces

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	realcluster "github.com/firesteel/firesteel/test/harness/cluster"
)

// programDir receives the programs built from this tree.
var programDir string

func TestMain(m *testing.M) {
	var err error
	if programDir, err = os.MkdirTemp("", "firesteel-compat-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(programDir)
	m.Run()
}

var buildPrograms = sync.OnceValue(func() error {
	_, errServer := realcluster.BuildProgram(context.Background(), programDir, "./cmd/clusterd")
	_, errControl := realcluster.BuildProgram(context.Background(), programDir, "./cmd/clusterctl")
	return errors.Join(errServer, errControl)
})

// program returns the path of clusterd or clusterctl, built from this tree.
func program(t *testing.T, name string) string {
	t.Helper()
	if err := buildPrograms(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(programDir, name)
}

// files returns the product's files in a source tree that have an extension, relative to the tree.
// Tests, their data, the test harness and generated Go code are left out.
func files(t *testing.T, source, extension string) (names []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(source), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (name == ".git" || name == "chaos" || name == "test" || d.Name() == "testdata"):
			return fs.SkipDir
		case filepath.Ext(name) == extension && !strings.HasSuffix(name, "_test.go") &&
			!strings.HasSuffix(name, ".pb.go"):
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
