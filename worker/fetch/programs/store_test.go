package programs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

func open(t *testing.T, maxBytes int64) *Store {
	t.Helper()
	return Open(Config{Dir: filepath.Join(t.TempDir(), "programs"), MaxBytes: maxBytes,
		Log: slog.New(slog.DiscardHandler)})
}

func program(text string) Program {
	sum := sha256.Sum256([]byte(text))
	return Program{SHA256: sum[:], Size: int64(len(text)), Platform: Platform}
}

func sends(text string) func(context.Context, io.Writer) error {
	return func(_ context.Context, w io.Writer) error {
		_, err := io.Copy(w, strings.NewReader(text))
		return err
	}
}

func never(context.Context, io.Writer) error { return errors.New("fetched although it is there") }

func TestConcurrentUsesFetchOnce(t *testing.T) {
	t.Parallel()
	s, text := open(t, 1<<20), "#!/bin/sh\necho there\n"
	var fetches atomic.Int32
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			path, release, err := s.Get(t.Context(), program(text), func(ctx context.Context, w io.Writer) error {
				fetches.Add(1)
				return sends(text)(ctx, w)
			})
			if err != nil {
				t.Error(err)
				return
			}
			defer release()
			if got, err := os.ReadFile(path); err != nil || string(got) != text {
				t.Errorf("%q, %v", got, err)
			}
		})
	}
	all.Wait()
	if fetches.Load() != 1 {
		t.Errorf("fetched %d times", fetches.Load())
	}
	again := Open(s.cfg) // after a restart of the worker
	path, release, err := again.Get(t.Context(), program(text), never)
	if err != nil {
		t.Fatal(err)
	}
	release()
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o555 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
}

// A job that runs as the worker's own account can write to the file.
func TestChangedProgramIsFetchedAgain(t *testing.T) {
	t.Parallel()
	s, text := open(t, 1<<20), "the right one"
	path, release, err := s.Get(t.Context(), program(text), sends(text))
	if err != nil {
		t.Fatal(err)
	}
	release()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Chmod(path, 0o700), os.WriteFile(path, []byte("the wrong one"), 0), os.Chmod(path, mode),
		os.Chtimes(path, info.ModTime(), info.ModTime())); err != nil {
		t.Fatal(err)
	}
	path, release, err = s.Get(t.Context(), program(text), sends(text))
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if got, err := os.ReadFile(path); err != nil || string(got) != text {
		t.Errorf("%q, %v", got, err)
	}
}

func TestRefusedPrograms(t *testing.T) {
	t.Parallel()
	s := open(t, 1<<20)
	other := program("x")
	other.Platform = "plan9/mips"
	full := func(context.Context, io.Writer) error {
		return &os.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}
	}
	for name, c := range map[string]struct {
		program Program
		fetch   func(context.Context, io.Writer) error
		want    error
	}{
		"another platform":  {other, never, ErrPlatform},
		"another program":   {program("abc"), sends("abd"), ErrDamaged},
		"a longer program":  {program("abc"), sends("abcd"), ErrDamaged},
		"a shorter program": {program("abc"), sends("ab"), ErrDamaged},
		"a full disk":       {program("abc"), full, syscall.ENOSPC},
	} {
		_, _, err := s.Get(t.Context(), c.program, c.fetch)
		if !errors.Is(err, c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, p := range []Program{{}, {Platform: Platform}, {Platform: Platform, SHA256: make([]byte, 32), Size: -1},
		{Platform: Platform, SHA256: make([]byte, 32), Size: 1 << 62}} {
		if _, _, err := s.Get(t.Context(), p, never); err == nil {
			t.Errorf("%+v accepted", p)
		}
	}
	if left, err := os.ReadDir(s.cfg.Dir); err != nil || len(left) != 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	if len(s.known) != 0 {
		t.Errorf("%d refused programs are remembered", len(s.known))
	}
}

func TestOldProgramsMakeRoom(t *testing.T) {
	t.Parallel()
	s := open(t, 250)
	text := func(c string) string { return strings.Repeat(c, 100) }
	get := func(c string, fetch func(context.Context, io.Writer) error) func() {
		t.Helper()
		_, release, err := s.Get(t.Context(), program(text(c)), fetch)
		if err != nil {
			t.Fatal(err)
		}
		return release
	}
	get("a", sends(text("a")))() // the oldest, and not in use
	inUse := get("b", sends(text("b")))
	get("c", sends(text("c")))()
	get("d", sends(text("d")))()
	get("b", never)()
	inUse()
	entries, err := os.ReadDir(s.cfg.Dir)
	if err != nil || len(entries) != 2 {
		t.Errorf("kept: %v, %v", entries, err)
	}
	if _, err := os.Stat(filepath.Join(s.cfg.Dir, "x")); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
	var b bytes.Buffer
	if _, _, err := s.Get(t.Context(), program(text("a")), func(_ context.Context, w io.Writer) error {
		_, err := io.Copy(io.MultiWriter(&b, w), strings.NewReader(text("a")))
		return err
	}); err != nil || b.Len() != 100 {
		t.Errorf("a was not fetched again: %v", err)
	}
}

func TestWorkersShareAFolder(t *testing.T) {
	t.Parallel()
	data := make([]byte, 16<<20)
	sum, dir := sha256.Sum256(data), t.TempDir()
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			_, _, err := Open(Config{Dir: dir, MaxBytes: 1 << 30, Log: slog.New(slog.DiscardHandler)}).Get(t.Context(),
				Program{sum[:], int64(len(data)), Platform},
				func(_ context.Context, w io.Writer) error { _, err := w.Write(data); return err })
			if err != nil {
				t.Error(err)
			}
		})
	}
	workers.Wait()
}
