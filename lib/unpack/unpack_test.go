package unpack

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

var limits = Limits{Bytes: 1 << 20, Files: 100}

// tarOf returns a tar file in which every regular file consists of Size times "x".
func tarOf(t testing.TB, headers ...tar.Header) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, h := range headers {
		errHeader := w.WriteHeader(&h)
		_, err := w.Write(bytes.Repeat([]byte("x"), int(h.Size)))
		if err := errors.Join(errHeader, err); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func gzipped(raw []byte) []byte {
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	_, _ = z.Write(raw) // into memory
	_ = z.Close()
	return out.Bytes()
}

func unpackBytes(t *testing.T, name string, content []byte) (dest string, err error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
		t.Fatal(err)
	}
	dest = filepath.Join(dir, "out")
	return dest, File(t.Context(), filepath.Join(dir, name), dest, limits)
}

func TestPackedEnvironment(t *testing.T) {
	t.Parallel()
	modified := time.Unix(1_700_000_000, 0)
	raw := tarOf(t, tar.Header{Name: "./", Typeflag: tar.TypeDir},
		tar.Header{Name: "./bin/tool", Size: 1, Mode: 0o644},
		tar.Header{Name: "./bin/tool", Size: 3, Mode: 0o4755, ModTime: modified},
		tar.Header{Name: "bin/python", Typeflag: tar.TypeSymlink, Linkname: "/usr/bin/python3"},
		tar.Header{Name: "lib/same", Typeflag: tar.TypeLink, Linkname: "./bin/tool"},
		tar.Header{Name: "pipe", Typeflag: tar.TypeFifo})
	for name, content := range map[string][]byte{"e.tar": raw, "e.tar.gz": gzipped(raw), "E.TGZ": gzipped(raw)} {
		dest, err := unpackBytes(t, name, content)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		info, err := os.Stat(filepath.Join(dest, "lib", "same"))
		if err != nil || info.Size() != 3 || info.Mode()&(os.ModeSetuid|0o100) != 0o100 ||
			!info.ModTime().Equal(modified) {
			t.Errorf("%s: hard link: %v, %v", name, info, err)
		}
		if link, err := os.Readlink(filepath.Join(dest, "bin", "python")); link != "/usr/bin/python3" {
			t.Errorf("%s: symbolic link: %q, %v", name, link, err)
		}
	}
}

func TestZipAndPlainFile(t *testing.T) {
	t.Parallel()
	var zipped bytes.Buffer
	z := zip.NewWriter(&zipped)
	if err := errors.Join(z.AddFS(fstest.MapFS{"d/e/f": {Data: []byte("text")}}), z.Close()); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		content []byte
		file    string
	}{"a.zip": {zipped.Bytes(), "d/e/f"}, "model.bin": {[]byte("text"), ""}} {
		dest, errUnpack := unpackBytes(t, name, c.content)
		if text, err := os.ReadFile(filepath.Join(dest, c.file)); errUnpack != nil || string(text) != "text" {
			t.Errorf("%s: %q, %v, %v", name, text, errUnpack, err)
		}
	}
}

func TestRejectedArchives(t *testing.T) {
	t.Parallel()
	outside := t.TempDir()
	whole := gzipped(tarOf(t, tar.Header{Name: "a", Size: 5000}))
	badSum := bytes.Clone(whole)
	badSum[len(badSum)-6]++
	many := make([]tar.Header, limits.Files+1)
	for i := range many {
		many[i].Name = "a"
	}
	for name, c := range map[string]struct {
		content []byte
		want    string
	}{
		"parent.tar": {tarOf(t, tar.Header{Name: "../a"}), "escapes"},
		"through-link.tar": {tarOf(t, tar.Header{Name: "l", Typeflag: tar.TypeSymlink, Linkname: outside},
			tar.Header{Name: "l/a"}), ""},
		"hard-link.tar": {tarOf(t, tar.Header{Name: "l", Typeflag: tar.TypeLink, Linkname: "../hard-link.tar"}),
			"escapes"},
		"large.tgz":    {gzipped(tarOf(t, tar.Header{Name: "a", Size: limits.Bytes + 1})), "too large"},
		"many.tar":     {tarOf(t, many...), "too large"},
		"cut.tgz":      {whole[:len(whole)/2], "unexpected EOF"},
		"checksum.tgz": {badSum, "checksum"},
		"page.tar.gz":  {[]byte("<html>Not found</html>"), "not a gzip file"},
		"page.zip":     {[]byte("<html>Not found</html>"), "not a valid zip"},
	} {
		if _, err := unpackBytes(t, name, c.content); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
	if left, _ := os.ReadDir(outside); len(left) > 0 {
		t.Errorf("written outside: %v", left)
	}
}

// FuzzTar: nothing is written beside the destination.
func FuzzTar(f *testing.F) {
	f.Add(tarOf(f, tar.Header{Name: "l", Typeflag: tar.TypeSymlink, Linkname: ".."}, tar.Header{Name: "l/a", Size: 1}))
	f.Fuzz(func(t *testing.T, content []byte) {
		dest, _ := unpackBytes(t, "a.tar", content)
		if entries, _ := os.ReadDir(filepath.Dir(dest)); len(entries) != 2 {
			t.Errorf("entries: %v", entries)
		}
	})
}
