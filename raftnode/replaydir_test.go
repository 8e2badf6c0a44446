package raftnode

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/raftnode/storage"
)

// tree is a directory's files with their content and times.
func tree(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err == nil && !d.IsDir() {
			var b []byte
			b, err = os.ReadFile(path)
			fmt.Fprintf(&all, "%x ", b)
		}
		fmt.Fprintln(&all, path, info.Mode(), info.ModTime())
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

// flip changes one bit in each occurrence of the text in a file: bbolt leaves copies in free pages.
func flip(t *testing.T, path, text string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(b, []byte(text)) {
		t.Fatalf("%q is not in %s", text, path)
	}
	flipped := []byte(text)
	flipped[0] ^= 1
	if err := os.WriteFile(path, bytes.ReplaceAll(b, []byte(text), flipped), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestReplayDir: all that a stopped node has can be read, and nothing in its directory changes.
func TestReplayDir(t *testing.T) {
	t.Parallel()
	dir := writtenDir(t)
	before := tree(t, dir)
	m := newRecorder()
	out, err := ReplayDir(t.Context(), dir, nil, m)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.order(); len(got) != 120 || !strings.HasPrefix(string(got[119]), "command 119") ||
		out.NodeID != "m1" || len(out.LeftOut) > 0 {
		t.Errorf("%d commands of %s; left out: %q", len(got), out.NodeID, out.LeftOut)
	}
	if tree(t, dir) != before {
		t.Error("the directory has changed")
	}
}

func TestReplayDirInUse(t *testing.T) {
	t.Parallel()
	var dir string
	g := newGroup(t, 1, func(c *Config) { dir = c.DataDir })
	g.propose(g.find("m1"), "a command")
	if _, err := ReplayDir(t.Context(), dir, nil, newRecorder()); !errors.Is(err, ErrDataDirInUse) {
		t.Errorf("%v, want ErrDataDirInUse", err)
	}
}

// TestReplayDamagedDir: a damaged entry at the end is left out, one in the middle only when it is
// named.
func TestReplayDamagedDir(t *testing.T) {
	t.Parallel()
	dir := writtenDir(t)
	path := filepath.Join(dir, storage.LogFile)
	flip(t, path, "command 119")
	m := newRecorder()
	out, err := ReplayDir(t.Context(), dir, nil, m)
	if err != nil || len(m.order()) != 119 || len(out.LeftOut) != 1 ||
		!strings.Contains(out.LeftOut[0], "the last one") {
		t.Fatalf("%v; %d commands; left out: %q", err, len(m.order()), out)
	}
	flip(t, path, "command 110")
	_, err = ReplayDir(t.Context(), dir, nil, newRecorder())
	bad, ok := errors.AsType[*EntryError](err)
	if !ok || bad.Index != bad.Last-9 || !errors.Is(err, ErrCorrupt) {
		t.Fatalf("%v, want the entry before the last nine", err)
	}
	m = newRecorder()
	out, err = ReplayDir(t.Context(), dir, []uint64{bad.Index}, m)
	if err != nil || len(m.order()) != 118 || len(out.LeftOut) != 2 {
		t.Errorf("%v; %d commands; left out: %q", err, len(m.order()), out)
	}
}

// TestReplayDirWithFlippedBits: after a flipped bit anywhere in the log file all commands are read,
// or the result says that some may be missing.
func TestReplayDirWithFlippedBits(t *testing.T) {
	t.Parallel()
	dir := writtenDir(t)
	path := filepath.Join(dir, storage.LogFile)
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		bad := bytes.Clone(good)
		at := random.IntN(len(bad)/4096)*4096 + random.IntN(400) // mostly where pages begin, with what leads to others
		if isPageNumber(good, at) {
			continue
		}
		bad[at] ^= 1 << random.IntN(8)
		if err := os.WriteFile(path, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		m := newRecorder()
		out, err := ReplayDir(t.Context(), dir, nil, m)
		if got := m.order(); err == nil && len(out.LeftOut) == 0 &&
			(len(got) != 120 || !strings.HasPrefix(got[119], "command 119")) {
			t.Fatalf("byte %d: %d commands, and nothing is said to be missing", at, len(got))
		}
	}
}
