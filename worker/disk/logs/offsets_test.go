package logs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/workertest"
)

// numberedLog is a log whose lines have their own numbers, so that each offset has a known text.
type numberedLog struct {
	t       *testing.T
	path    string
	cfg     config.LogRolling
	now     time.Time
	reader  Dir
	writer  *RollingFile
	written int64 // lines
}

const (
	lineSize = 8
	fileSize = 4 * lineSize
)

func numberedLines(from, to int64) string {
	var text strings.Builder
	for n := from; n < to; n++ {
		fmt.Fprintf(&text, "%07d\n", n)
	}
	return text.String()
}

func newNumberedLog(t *testing.T, retained int, compress bool) *numberedLog {
	t.Helper()
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	scope.Must(t, err)
	t.Cleanup(func() { root.Close() })
	l := &numberedLog{t: t, path: filepath.Join(dir, "stdout"), reader: Dir{Root: root, Sizes: &Sizes{}},
		now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), writer: &RollingFile{},
		cfg: config.LogRolling{Strategy: config.RollBySize, MaxSize: fileSize, MaxRetainedFiles: retained,
			Compress: compress}}
	l.restart()
	t.Cleanup(func() { l.writer.Close() })
	if _, err := readStart(l.writer.f); errors.Is(err, errors.ErrUnsupported) {
		t.Skip("the temporary directory has no extended attributes")
	}
	return l
}

// restart replaces the writer, as the restart of a worker or a driver does.
func (l *numberedLog) restart() {
	scope.Must(l.t, l.writer.Close())
	l.now = l.now.Add(time.Second)
	var err error
	l.writer, err = OpenRolling(l.path, l.cfg, true, func() time.Time { return l.now }, workertest.Silent())
	scope.Must(l.t, err)
}

func (l *numberedLog) write(lines int) {
	for range lines {
		_, _ = io.WriteString(l.writer, numberedLines(l.written, l.written+1))
		l.written++
	}
}

// remove deletes the rolled file with an index, as the disk guard or an administrator does.
func (l *numberedLog) remove(index int) {
	rolled, err := l.reader.listRolled(".", "stdout")
	scope.Must(l.t, err)
	name := rolled[index]
	if l.cfg.Compress {
		name += gzipSuffix
	}
	scope.Must(l.t, l.reader.Root.Remove(name))
}

// want reads from a line, or the end of the log if that is negative, and expects the lines [first, end).
func (l *numberedLog) want(line, first, end int64) {
	l.t.Helper()
	var offset *int64
	if line >= 0 {
		offset = new(line * lineSize)
	}
	got, err := l.reader.Read(".", "stdout", offset, MaxBytes)
	scope.Must(l.t, err)
	isPlaced := got.Start == first*lineSize && got.End == end*lineSize && got.Total == l.written*lineSize
	if !isPlaced || string(got.Text) != numberedLines(first, end) {
		l.t.Errorf("read from line %d = bytes %d-%d of %d, %q; want lines %d-%d of %d", line, got.Start, got.End,
			got.Total, got.Text, first, end, l.written)
	}
}

func withAndWithoutCompression(t *testing.T, test func(t *testing.T, compress bool)) {
	t.Parallel()
	t.Run("plain", func(t *testing.T) { test(t, false) })
	t.Run("compressed", func(t *testing.T) { test(t, true) })
}

func TestOffsetsOutlastPruningAndRestarts(t *testing.T) {
	withAndWithoutCompression(t, func(t *testing.T, compress bool) {
		l := newNumberedLog(t, 2, compress)
		for line := range int64(50) {
			if line%23 == 22 {
				l.restart()
			}
			l.write(1)
			l.want(line, line, line+1)
			oldest := max(line/4-2, 0) * 4
			for paused := range line {
				l.want(paused, max(paused, oldest), line+1)
			}
		}
	})
}

func TestOffsetsOutlastDeletionsByOthers(t *testing.T) {
	withAndWithoutCompression(t, func(t *testing.T, compress bool) {
		l := newNumberedLog(t, 0, compress)
		l.write(14)
		l.remove(1)
		l.want(2, 2, 4)
		l.want(4, 8, 14)
		l.want(-1, 8, 14)
		l.remove(0)
		l.remove(0)
		l.want(0, 12, 14)
		l.restart()
		l.write(4)
		l.want(13, 13, 18)
		l.want(99, 18, 18)
	})
}

func TestLogOfAnEarlierVersionGetsOffsets(t *testing.T) {
	withAndWithoutCompression(t, func(t *testing.T, isCompressed bool) {
		l := newNumberedLog(t, 2, isCompressed)
		for i, name := range []string{"--2025-01-01", "--2025-01-02", ""} {
			workertest.WriteFile(t, l.path+name, numberedLines(l.written, l.written+4), 0o644)
			l.written += 4
			if isCompressed && i < 2 {
				scope.Must(t, compress(l.path+name))
			}
		}
		l.restart()
		l.want(1, 1, 12)
		l.write(1)
		l.want(5, 5, 13)
		l.want(0, 4, 13)
	})
}

func TestOffsetsOutlastAnInterruptedRoll(t *testing.T) {
	t.Parallel()
	l := newNumberedLog(t, 1, false)
	l.write(12)
	rolled := l.path + "--2026-01-02--03-04-06--0500"
	scope.Must(t, os.Rename(l.path, rolled))
	l.want(6, 6, 12)

	scope.Must(t, os.Link(rolled, l.path+".saved"))
	scope.Must(t, compress(rolled))
	scope.Must(t, os.Rename(l.path+".saved", rolled))
	l.want(6, 6, 12)

	l.restart()
	l.write(5)
	l.want(0, 12, 17)
}

func TestClockThatGoesBackKeepsTheOrderOfText(t *testing.T) {
	t.Parallel()
	l := newNumberedLog(t, 0, false)
	l.write(6)
	l.now = l.now.Add(-time.Hour)
	l.write(8)
	l.want(0, 0, 14)
}

func TestReaderRacesWithRolling(t *testing.T) {
	for _, retained := range []int{0, 1} {
		t.Run(fmt.Sprint("retained=", retained), func(t *testing.T) {
			withAndWithoutCompression(t, func(t *testing.T, compress bool) {
				const lines = 400
				l := newNumberedLog(t, retained, compress)
				done := make(chan struct{})
				go func() {
					defer close(done)
					l.write(lines)
				}()
				defer func() { <-done }()
				for offset := int64(0); offset < lines*lineSize; {
					got, err := l.reader.Read(".", "stdout", &offset, MaxBytes)
					scope.Must(t, err)
					isPlaced := got.Start == offset || got.Start > offset && retained > 0
					if !isPlaced || string(got.Text) != numberedLines(got.Start/lineSize, got.End/lineSize) {
						t.Fatalf("read from %d = bytes %d-%d, %q", offset, got.Start, got.End, got.Text)
					}
					offset = got.End
				}
			})
		})
	}
}

func TestChangesAfterAllRolledFilesAreDeleted(t *testing.T) {
	t.Parallel()
	l := newNumberedLog(t, 0, false)
	l.write(5)
	l.remove(0)
	_, _, mark, err := l.reader.ReadChanges(".", "stdout", Mark{}, MaxBytes)
	scope.Must(t, err)
	l.write(1)
	got, continues, _, err := l.reader.ReadChanges(".", "stdout", mark, MaxBytes)
	if err != nil || !continues || got.Start != 5*lineSize || string(got.Text) != numberedLines(5, 6) {
		t.Errorf("changes = %+v, continues = %t, error = %v; want line 5", got, continues, err)
	}
}
