package programs

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// duplicateOpenFile copies the descriptor of the open file in a directory, as a fork does.
func duplicateOpenFile(dir string) (int, error) {
	open, err := os.ReadDir("/proc/self/fd")
	for _, entry := range open {
		if target, _ := os.Readlink("/proc/self/fd/" + entry.Name()); filepath.Dir(target) == dir {
			fd, _ := strconv.Atoi(entry.Name())
			return syscall.Dup(fd)
		}
	}
	return 0, errors.Join(err, os.ErrNotExist)
}

// It is not parallel, because it starts a process.
func TestProgramIsNotReadyWhileAChildHasItOpenForWriting(t *testing.T) {
	s, text := open(t, 1<<20), "#!/bin/sh\necho there\n"
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var inherited int
	_, _, err := s.Get(ctx, program(text), func(ctx context.Context, w io.Writer) (err error) {
		defer cancel()
		inherited, err = duplicateOpenFile(s.cfg.Dir)
		return errors.Join(err, sends(text)(ctx, w))
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("Get returned %v, want it to wait until it is canceled", err)
	}
	if err := syscall.Close(inherited); err != nil {
		t.Fatal(err)
	}
	path, release, err := s.Get(t.Context(), program(text), sends(text))
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if out, err := exec.Command(path).Output(); err != nil || string(out) != "there\n" {
		t.Errorf("the program printed %q (%v), want its line", out, err)
	}
}
