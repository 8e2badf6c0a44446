package eventlogs

import (
	"archive/zip"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/internal/job/eventlog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// fixture is a Keeper with one run, "run", and a limit of 10 bytes.
type fixture struct {
	*testing.T
	*Keeper
	ended   bool
	refusal error
	stored  map[string]string // contents by "STORED-NAME ENTRY"
	clock   time.Time
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, stored: map[string]string{}, clock: time.Now()}
	f.Keeper = New(Config{Log: slog.New(slog.DiscardHandler), WorkDir: t.TempDir(), MaxBytes: 10, Put: f.put,
		Runs: func() []Run { return []Run{{ID: "run", Ended: f.ended}} }})
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) put(_ context.Context, name string, _ map[string]string, r io.ReaderAt, size int64) error {
	if f.refusal != nil {
		return f.refusal
	}
	z, err := zip.NewReader(r, size)
	f.must(err)
	for _, entry := range z.File {
		text, err := fs.ReadFile(z, entry.Name)
		f.must(err)
		f.stored[name+" "+entry.Name] = string(text)
	}
	return nil
}

func (f *fixture) path(name string) string {
	return filepath.Join(f.cfg.WorkDir, "run", eventlog.WorkerDir, name)
}

// write creates a file that is newer than all earlier ones.
func (f *fixture) write(name, text string) {
	f.Helper()
	f.clock = f.clock.Add(time.Hour)
	f.must(os.MkdirAll(filepath.Dir(f.path(name)), 0o700))
	f.must(os.WriteFile(f.path(name), []byte(text), 0o600))
	f.must(os.Chtimes(f.path(name), f.clock, f.clock))
}

func (f *fixture) bytesOnDisk() (sum int64) {
	f.must(filepath.Walk(f.cfg.WorkDir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			sum += info.Size()
		}
		return err
	}))
	return sum
}

// uploads checks what one round of uploads stores.
func (f *fixture) uploads(want map[string]string) {
	f.Helper()
	clear(f.stored)
	f.Upload(f.Context())
	if !maps.Equal(f.stored, want) {
		f.Errorf("stored %q, want %q", f.stored, want)
	}
}

func TestLogsMoveWhenTheyStopGrowing(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.write("crashed.inprogress", "a")
	f.write("closed.lz4", "b")
	f.write("eventlog_v2_open/appstatus_open.inprogress", "")
	f.write("eventlog_v2_open/events_1_open.zstd", "c")
	f.uploads(map[string]string{"run/crashed crashed.inprogress": "a", "run/closed closed.lz4": "b"})
	f.ended = true
	f.uploads(map[string]string{"run/open eventlog_v2_open/appstatus_open.inprogress": "",
		"run/open eventlog_v2_open/events_1_open.zstd": "c"})
	if n := f.bytesOnDisk(); n != 0 {
		t.Errorf("%d bytes stay on the worker", n)
	}
}

func TestRollingLogKeepsStartAndEnd(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, n := range strings.Fields("1 2 3 9 10") {
		f.write("eventlog_v2_a/events_"+n+"_a.zstd", (n + "..")[:3])
	}
	f.trim()
	if n := f.bytesOnDisk(); n != 9 {
		t.Errorf("%d bytes after trimming, want 9", n)
	}
	f.write("eventlog_v2_a/appstatus_a", "")
	const in = "run/a eventlog_v2_a/"
	f.uploads(map[string]string{in + "appstatus_a": "", in + "events_1_a.zstd": "1..", in + "events_2_a.zstd": "9..",
		in + "events_3_a.zstd": "10."})
}

func TestSingleFileKeepsItsStart(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.write("a", "0123456789abcdef")
	f.trim()
	if n := f.bytesOnDisk(); n != 10 {
		t.Errorf("%d bytes after trimming, want 10", n)
	}
	f.uploads(map[string]string{"run/a a.inprogress": "0123456789"})
}

func TestRefusedLogsAreBoundedAndRetried(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.refusal = status.Error(codes.FailedPrecondition, "the disk is full")
		for _, name := range strings.Fields("a b c d e") {
			f.write(name, name)
		}
		f.uploads(nil)
		f.trim()
		f.refusal = nil
		f.uploads(nil) // it pauses
		time.Sleep(interval)
		f.uploads(map[string]string{"run/b b": "b", "run/c c": "c", "run/d d": "d", "run/e e": "e"})
	})
}

func TestRejectedLogIsNotRetried(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.refusal = status.Error(codes.InvalidArgument, "event log too large")
		f.write("a", "a")
		f.uploads(nil)
		f.refusal = nil
		f.write("b", "b")
		f.uploads(map[string]string{"run/b b": "b"})
		time.Sleep(longestPause)
		f.ended = true
		f.uploads(nil)
		f.Keeper = New(f.cfg)
		f.uploads(map[string]string{"run/a a": "a"})
	})
}

func TestLogsOfAnEarlierWorkerProcess(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Keeper.cfg.Runs, f.Keeper.cfg.Leftovers = func() []Run { return nil }, []string{"removed", "run"}
	f.write("a.inprogress", "a")
	f.uploads(map[string]string{"run/a a.inprogress": "a"})
}

func TestOtherFilesAreNeitherReadNorChanged(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const text = "the log of another user"
	other := filepath.Join(f.cfg.WorkDir, "other")
	file := filepath.Join(other, "events_1_a")
	f.must(errors.Join(os.Mkdir(other, 0o700), os.WriteFile(file, []byte(text), 0o600), os.MkdirAll(f.path(""), 0o700),
		os.Symlink(file, f.path("symbolic")), os.Link(file, f.path("hard")), syscall.Mkfifo(f.path("pipe"), 0o600),
		os.Symlink("../../other", f.path("eventlog_v2_a"))))
	f.trim()
	f.ended = true
	f.uploads(nil)

	f.must(errors.Join(os.RemoveAll(f.path("")), os.Symlink("../other", f.path(""))))
	f.ended = false
	clear(f.progress)
	f.trim()
	f.uploads(nil)
	if got, err := os.ReadFile(file); string(got) != text {
		t.Errorf("the other file has %q: %v", got, err)
	}
}
