package command

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestArchive(t *testing.T) {
	t.Parallel()
	from, to := t.TempDir(), t.TempDir()
	for name, text := range map[string]string{"a.wav": "sound", "tree/sub/b": "b", "run": "#!/bin/sh"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(from, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(from, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("sub/b", filepath.Join(from, "tree", "link")); err != nil {
		t.Fatal(err)
	}
	var archive bytes.Buffer
	if err := Pack(&archive, []string{from + "/a.wav", from + "/tree/", from + "/run"}); err != nil {
		t.Fatal(err)
	}
	if n, err := Unpack(&archive, to, true); n != int64(len("sound"+"b"+"#!/bin/sh")) || err != nil {
		t.Errorf("got %d bytes, %v", n, err)
	}
	for name, want := range map[string]string{
		"a.wav": "sound", "tree/sub/b": "b", "tree/link": "b", "run": "#!/bin/sh",
	} {
		if got, err := os.ReadFile(filepath.Join(to, name)); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	if info, err := os.Stat(filepath.Join(to, "run")); err != nil || info.Mode().Perm() != 0o755 {
		t.Errorf("run: %v, %v", info, err)
	}
	if err := Pack(&archive, []string{from + "/none"}); err == nil || !strings.Contains(err.Error(), "no such file") {
		t.Errorf("a missing file: %v", err)
	}
}

// TestUnpackStaysInside: no name or link in an archive leads out of the directory.
func TestUnpackStaysInside(t *testing.T) {
	t.Parallel()
	for _, headers := range [][]tar.Header{
		{{Name: "../out", Typeflag: tar.TypeReg}},
		{{Name: "a/../../out", Typeflag: tar.TypeReg}},
		{{Name: "/out", Typeflag: tar.TypeReg}},
		{{Name: "", Typeflag: tar.TypeReg}},
		{{Name: "link", Linkname: "..", Typeflag: tar.TypeSymlink}, {Name: "link/out", Typeflag: tar.TypeReg}},
		{{Name: "link", Linkname: "../out", Typeflag: tar.TypeLink}},
		{{Name: "device", Typeflag: tar.TypeChar}},
		{{Name: "twice", Typeflag: tar.TypeReg}, {Name: "./twice", Typeflag: tar.TypeReg}},
	} {
		for _, links := range []bool{false, true} {
			parent := t.TempDir()
			dir := filepath.Join(parent, "in")
			if err := os.Mkdir(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			var archive bytes.Buffer
			w := tar.NewWriter(&archive)
			for _, h := range headers {
				if err := w.WriteHeader(&h); err != nil {
					t.Fatal(err)
				}
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
			if _, err := Unpack(&archive, dir, links); err == nil {
				t.Errorf("%q was written", headers[0].Name)
			}
			if _, err := os.Lstat(filepath.Join(parent, "out")); err == nil {
				t.Errorf("%q has left the directory", headers[0].Name)
			}
		}
	}
}

func TestUnpackTakesOnlyPermissionsFromTheMode(t *testing.T) {
	t.Parallel()
	const symlinkBits = 0o120000
	var archive bytes.Buffer
	w, dir := tar.NewWriter(&archive), t.TempDir()
	err := w.WriteHeader(&tar.Header{Name: "a", Typeflag: tar.TypeReg, Linkname: "b", Mode: symlinkBits | 0o500})
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	_, errUnpack := Unpack(&archive, dir, false)
	if info, err := os.Lstat(filepath.Join(dir, "a")); errUnpack != nil || err != nil || info.Mode() != 0o500 {
		t.Errorf("got %v, %v, %v", info, errUnpack, err)
	}
}

func TestFrames(t *testing.T) {
	t.Parallel()
	o := newOutput(nil, false)
	o.add(stdoutFrame, []byte("one "))
	o.add(stderrFrame, []byte("two "))
	o.add(stdoutFrame, []byte("three"))
	frames, err := o.finish()
	if err != nil {
		t.Fatal(err)
	}
	for size := 1; size <= len(frames); size++ {
		var r FrameReader
		var all, stderr string
		for rest := frames; len(rest) > 0; {
			n := min(size, len(rest))
			r.Read(rest[:n], func(isStderr bool, data []byte) {
				if all += string(data); isStderr {
					stderr += string(data)
				}
			})
			rest = rest[n:]
		}
		if all != "one two three" || stderr != "two " {
			t.Errorf("pieces of %d: %q, stderr %q", size, all, stderr)
		}
	}
}
