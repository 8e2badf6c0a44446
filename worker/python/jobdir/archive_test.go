package jobdir

import (
	"archive/tar"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/lib/unpack"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// archiveOf returns an archive in which the content of each regular file is its name.
func archiveOf(t *testing.T, members ...tar.Header) *Archive {
	a := &Archive{Path: filepath.Join(t.TempDir(), "project.tar"), TempDir: t.TempDir(),
		Limits: unpack.Limits{Bytes: 100, Files: 10}}
	t.Cleanup(a.Close)
	f, err := os.Create(a.Path)
	scope.Must(t, err)
	w := tar.NewWriter(f)
	for _, h := range members {
		if h.Typeflag == 0 {
			h.Size = int64(len(h.Name))
		}
		scope.Must(t, w.WriteHeader(&h))
		_, err := w.Write([]byte(h.Name[:h.Size]))
		scope.Must(t, err)
	}
	scope.Must(t, errors.Join(w.Close(), f.Close()))
	return a
}

func TestRepeatedProjectIsNotUnpacked(t *testing.T) {
	t.Parallel()
	members := []tar.Header{{Name: "empty/", Typeflag: tar.TypeDir}, {Name: "a/b/tool", Mode: 0o700},
		{Name: "link", Typeflag: tar.TypeSymlink, Linkname: "main.py"}, {Name: "main.py", Mode: 0o600},
		{Name: "twin.py", Typeflag: tar.TypeLink, Linkname: "main.py"}}
	dir := Dir{Path: filepath.Join(t.TempDir(), "job"), Lasting: true}
	for _, isFirst := range []bool{true, false} {
		a := archiveOf(t, members...)
		source, err := a.ReadSource(t.Context())
		scope.Must(t, err)
		entered, err := dir.Enter(t.Context(), source)
		scope.Must(t, err)
		Release(entered.Lock)
		if decompressed := a.spool != nil; decompressed != isFirst {
			t.Errorf("first job: %t, archive decompressed: %t", isFirst, decompressed)
		}
	}
	for name, want := range map[string]string{"a/b/tool": "a/b/tool", "link": "main.py", "twin.py": "main.py"} {
		if got, err := os.ReadFile(dir.file(name)); string(got) != want {
			t.Errorf("%s has %q, %v; want %q", name, got, err, want)
		}
	}

	// An earlier worker has installed the unpacked archive, and must agree on the version.
	a, unpacked := archiveOf(t, members...), filepath.Join(t.TempDir(), "unpacked")
	scope.Must(t, unpack.File(t.Context(), a.Path, unpacked, a.Limits))
	source, err := ReadSource(unpacked)
	scope.Must(t, err)
	if _, err := os.Stat(dir.Marker(source)); err != nil {
		t.Errorf("the unpacked archive has another version: %v", err)
	}
}

func TestInvalidArchives(t *testing.T) {
	t.Parallel()
	link := tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: "elsewhere"}
	for name, members := range map[string][]tar.Header{
		"outside":            {{Name: "../file"}},
		"below a link":       {link, {Name: "link/deep/file"}},
		"a link as a parent": {{Name: "link/file"}, link},
		"reserved":           {{Name: stateDir + "/file"}},
		"a dangling link":    {{Name: "twin", Typeflag: tar.TypeLink, Linkname: "missing"}},
		"too many bytes":     slices.Repeat([]tar.Header{{Name: "a name of twenty chars"}}, 5),
		"too many files":     slices.Repeat([]tar.Header{{Name: "f"}}, 11),
	} {
		if _, err := archiveOf(t, members...).ReadSource(t.Context()); err == nil {
			t.Errorf("%s: the archive is accepted", name)
		}
	}
}
