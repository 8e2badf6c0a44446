package released

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
)

func TestCommitsAreFullHashes(t *testing.T) {
	if !regexp.MustCompile(`^([0-9a-f]{40}\n)+$`).MatchString(commits) {
		t.Errorf("commits.txt must have one full hash per line:\n%s", commits)
	}
}

func TestCreateOnce(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache", "entry")
	failure := errors.New("interrupted")
	err := createOnce(dir, func(tmp string) error {
		return errors.Join(os.WriteFile(filepath.Join(tmp, "leftover"), nil, 0o644), failure)
	})
	if !errors.Is(err, failure) {
		t.Fatalf("got %v, want the error of fill", err)
	}

	var fills atomic.Int32
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			err := createOnce(dir, func(tmp string) error {
				fills.Add(1)
				return os.WriteFile(filepath.Join(tmp, "file"), nil, 0o644)
			})
			if files, _ := os.ReadDir(dir); err != nil || len(files) != 1 || files[0].Name() != "file" {
				t.Errorf("the directory has %v, error %v", files, err)
			}
		})
	}
	callers.Wait()
	if n := fills.Load(); n != 1 {
		t.Errorf("the directory was filled %d times", n)
	}
}

// skipRecorder records a skip instead of reporting it.
type skipRecorder struct{ testing.TB }

func (skipRecorder) Skip(args ...any) { panic(args[0]) }

func TestSkipsWithoutHistory(t *testing.T) {
	t.Setenv("GIT_DIR", t.TempDir())
	defer func() {
		if reason := recover(); reason != NoHistory {
			t.Errorf("skipped with %v, want %q", reason, NoHistory)
		}
	}()
	Source(skipRecorder{t}, Latest())
}
