package job

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// A worker cannot write other files on the user's machine than those that were asked for.
func TestOnlyWantedFilesAreCollected(t *testing.T) {
	t.Parallel()
	for name, wanted := range map[string]bool{
		"out/a": true, "out/d/.b": true, "x/y/z.log": true, "in[1].txt": true, "in1.txt": false,
		".bashrc": false, "out/.a": false, ".git/a.log": false, "../a.log": false, "/out/a": false, "out/../b": false,
	} {
		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		if err := errors.Join(w.WriteHeader(&tar.Header{Name: name}), w.Close()); err != nil {
			t.Fatal(err)
		}
		r := &Report{Into: t.TempDir(), Spec: &Spec{Collect: []string{"out/*", "**/*.log", "{.}.txt"}}}
		err := r.collect(Item{Input: "in[1].wav"}, &archive)
		if _, missing := os.Stat(filepath.Join(r.Into, name)); (err == nil) != wanted || (missing == nil) != wanted {
			t.Errorf("%s: %v, %v", name, err, missing)
		}
	}
}
