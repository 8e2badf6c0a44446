package cgroups

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func TestSwapIsLimited(t *testing.T) {
	t.Parallel()
	l := open(t, 50*mib)
	newGroup(t, l, 0)
	file, want := l.group.file(Memory, "memory.memsw.limit_in_bytes"), strconv.Itoa(50*mib)
	if l.group.v2 {
		file, want = l.group.file(Memory, "memory.swap.max"), "0"
	}
	if _, err := os.Stat(filepath.Dir(file)); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(file)
	if !errors.Is(err, fs.ErrNotExist) && strings.TrimSpace(string(got)) != want { // it needs swap accounting
		t.Errorf("%s has %q (%v), want %s", file, got, err, want)
	}
}

func TestKernelWithoutSwapAccounting(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := limitSwap(filepath.Join(dir, "memory.swap.max"), 0); err != nil {
		t.Errorf("a missing file is an error: %v", err)
	}
	if err := limitSwap(dir, 0); err == nil {
		t.Error("a file that cannot be written is no error")
	}
}
