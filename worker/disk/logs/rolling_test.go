package logs

import (
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/workertest"
	"go.uber.org/goleak"
)

func names(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, e := range entries {
		out = append(out, e.Name())
	}
	return out
}

func TestRollBySize(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	now := time.Date(2026, 1, 2, 3, 4, 5, 7e6, time.UTC)
	r, err := OpenRolling(filepath.Join(dir, "stdout"),
		config.LogRolling{Strategy: config.RollBySize, MaxSize: 10, MaxRetainedFiles: 2}, false,
		func() time.Time { return now }, workertest.Silent())
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"aaaaaa", "bbbbbb", "cccc", "dddd", "eeeeeeeeeeeeee"} {
		if n, err := r.Write([]byte(text)); n != len(text) || err != nil {
			t.Fatal(n, err)
		}
	}
	r.Close()
	// a was rolled first, to the plain name, and removed when d was rolled.
	want := []string{"stdout", "stdout--2026-01-02--03-04-05--0007--001", "stdout--2026-01-02--03-04-05--0007--002"}
	if got := names(t, dir); !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	for name, text := range map[string]string{want[0]: "eeeeeeeeeeeeee", want[1]: "bbbbbbcccc", want[2]: "dddd"} {
		if got := workertest.ReadFile(t, filepath.Join(dir, name)); got != text {
			t.Errorf("%s holds %q, want %q", name, got, text)
		}
	}
}

// If a log cannot be renamed, it continues in the same file and nothing is lost.
func TestFailedRollKeepsTheLog(t *testing.T) {
	t.Parallel()
	for name, cfg := range map[string]config.LogRolling{
		"size": {Strategy: config.RollBySize, MaxSize: 4}, "time": {Strategy: config.RollByTime, Interval: time.Second},
	} {
		dir := t.TempDir()
		now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
		r, err := OpenRolling(filepath.Join(dir, "stdout"), cfg, false, func() time.Time { return now },
			workertest.Silent())
		if err != nil {
			t.Fatal(err)
		}
		good := r.path
		_, _ = io.WriteString(r, "one ")
		r.path = filepath.Join(dir, strings.Repeat("x", 250)) // with the time behind it, it is too long for a file name
		if err := os.Rename(good, r.path); err != nil {
			t.Fatal(err)
		}
		now = now.Add(2 * time.Second)
		_, _ = io.WriteString(r, "two ")
		_, _ = io.WriteString(r, "three")
		if got := workertest.ReadFile(t, r.path); got != "one two three" {
			t.Errorf("by %s: the log holds %q", name, got)
		}
		if err := os.Rename(r.path, good); err != nil {
			t.Fatal(err)
		}
		r.path, now = good, now.Add(rollRetryInterval)
		_, _ = io.WriteString(r, "new")
		r.Close()
		if got := workertest.ReadFile(t, good); got != "new" || len(names(t, dir)) != 2 {
			t.Errorf("by %s: the roll is not tried again: %q in %q", name, got, names(t, dir))
		}
	}
}

func TestRollByTimeWithCompression(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	now := time.Date(2026, 1, 2, 3, 4, 30, 0, time.UTC)
	r, err := OpenRolling(filepath.Join(dir, "stderr"),
		config.LogRolling{Strategy: config.RollByTime, Interval: time.Minute, Compress: true}, false,
		func() time.Time { return now }, workertest.Silent())
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(r, "one")
	now = now.Add(29 * time.Second)
	io.WriteString(r, "two")
	now = now.Add(time.Second)
	io.WriteString(r, "three")
	r.Close()
	if got := names(t, dir); !slices.Equal(got, []string{"stderr", "stderr--2026-01-02--03-05.gz"}) {
		t.Fatalf("got %q", got)
	}
	f, err := os.Open(filepath.Join(dir, "stderr--2026-01-02--03-05.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(z); err != nil || string(text) != "onetwo" {
		t.Errorf("%q, %v", text, err)
	}
	if got := workertest.ReadFile(t, filepath.Join(dir, "stderr")); got != "three" {
		t.Errorf("current: %q", got)
	}
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
