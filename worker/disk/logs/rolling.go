package logs

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// RollingFile is a log that is renamed when it becomes too large or too old (Spark:
// RollingFileAppender). The current text is always in the file of the plain name; older parts are
// in <name>--<time>, compressed as .gz if configured. It supports one writer.
type RollingFile struct {
	path string
	cfg  config.LogRolling
	log  *slog.Logger
	now  func() time.Time

	f     *os.File
	size  int64
	next  time.Time // when to roll by time
	retry time.Time // after a failed roll

	lastRolled string // the path of the newest rolled file
}

const gzipSuffix = ".gz"

// rollRetryInterval is how long a log continues in the same file after a failed roll.
const rollRetryInterval = time.Minute

// OpenRolling opens the log at path. An existing one is truncated, or appended to if keep is set.
func OpenRolling(path string, cfg config.LogRolling, keep bool, now func() time.Time, log *slog.Logger) (*RollingFile,
	error) {
	r := &RollingFile{path: path, cfg: cfg, log: log, now: now}
	empty := os.O_TRUNC
	if keep {
		empty = 0
	}
	if err := r.open(empty); err != nil {
		return nil, err
	}
	return r, nil
}

// open opens the current file. empty is os.O_TRUNC to start a new one, else 0.
func (r *RollingFile) open(empty int) error {
	f, err := os.OpenFile(r.path, os.O_CREATE|os.O_WRONLY|os.O_APPEND|empty, 0o644)
	if err != nil {
		return err
	}
	r.f, r.size = f, 0
	if st, err := f.Stat(); err == nil {
		r.size = st.Size()
	}
	if r.cfg.Strategy == config.RollByTime {
		r.next = r.now().Truncate(r.cfg.Interval).Add(r.cfg.Interval)
	}
	return nil
}

// Write never returns an error, so that an executor survives a full disk. The text is lost then.
func (r *RollingFile) Write(p []byte) (int, error) {
	if r.due(len(p)) {
		if err := r.roll(); err != nil {
			r.log.Warn("log not rolled", "file", r.path, "error", err)
			r.retry = r.now().Add(rollRetryInterval)
		}
	}
	if r.f == nil {
		if err := r.open(0); err != nil { // after a failed roll this appends
			return len(p), nil
		}
	}
	n, err := r.f.Write(p)
	r.size += int64(n)
	if err != nil {
		r.log.Warn("log text lost", "file", r.path, "error", err)
	}
	return len(p), nil
}

func (r *RollingFile) due(bytes int) bool {
	if r.now().Before(r.retry) {
		return false
	}
	switch r.cfg.Strategy {
	case config.RollBySize:
		return r.size > 0 && r.size+int64(bytes) > r.cfg.MaxSize
	case config.RollByTime:
		return !r.now().Before(r.next)
	}
	return false
}

func (r *RollingFile) roll() error {
	if r.f == nil {
		if err := r.open(0); err != nil {
			return err
		}
	}
	end, errOffsets := fixOffsets(r.path, r.f)
	err := r.Close()
	target, nameErr := r.freeName()
	if nameErr != nil {
		return errors.Join(err, nameErr) // the next write reopens the file
	}
	if renameErr := os.Rename(r.path, target); renameErr != nil {
		return errors.Join(err, renameErr)
	}
	r.lastRolled = target

	// The new file gets its offset before any other is deleted.
	if errOpen := r.open(0); errOpen == nil && errOffsets == nil {
		errOffsets = writeStart(r.f, end)
	}
	if errOffsets != nil && !errors.Is(errOffsets, errors.ErrUnsupported) {
		r.log.Warn("log offsets not saved", "file", r.path, "error", errOffsets)
	}
	if r.cfg.Compress {
		err = errors.Join(err, compress(target))
	}
	return errors.Join(err, r.prune())
}

// freeName returns a name for the rolled file. Names sort by time and are as precise as the
// strategy needs.
func (r *RollingFile) freeName() (string, error) {
	layout := "--2006-01-02--15-04-05--.000"
	if r.cfg.Strategy == config.RollByTime {
		switch {
		case r.cfg.Interval%(24*time.Hour) == 0:
			layout = "--2006-01-02"
		case r.cfg.Interval%time.Hour == 0:
			layout = "--2006-01-02--15"
		case r.cfg.Interval%time.Minute == 0:
			layout = "--2006-01-02--15-04"
		default:
			layout = "--2006-01-02--15-04-05"
		}
	}
	// Spark writes milliseconds with four digits.
	base := r.path + strings.Replace(r.now().Format(layout), "--.", "--0", 1)
	const limit = 1000
	for i := range limit {
		name := base
		if i > 0 {
			name = fmt.Sprintf("%s--%03d", base, i)
		}
		wasUsed := strings.HasPrefix(r.lastRolled, base) && name <= r.lastRolled // it would sort as the oldest
		if !wasUsed && !exists(name) && !exists(name+gzipSuffix) {
			return name, nil
		}
	}
	return "", fmt.Errorf("%d logs have been rolled to %s", limit, base)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// compress replaces a file by its .gz. Readers always find one of the two.
func compress(path string) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	out, err := atomicfile.Create(path+gzipSuffix, info.Mode().Perm())
	if err != nil {
		return err
	}
	defer out.Discard()
	if start, err := readStart(in); err == nil {
		if err := writeStart(out.File, start); err != nil {
			return err
		}
	}
	z := gzip.NewWriter(out)
	_, err = io.Copy(z, in)
	if err = errors.Join(err, z.Close()); err != nil {
		return err
	}
	if err := out.CommitUnsynced(); err != nil {
		return err
	}
	return os.Remove(path)
}

// prune removes the oldest rolled files beyond the configured number.
func (r *RollingFile) prune() error {
	if r.cfg.MaxRetainedFiles <= 0 {
		return nil
	}
	dir := filepath.Dir(r.path)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	rolled := rolledNames(entries, filepath.Base(r.path))
	var errs []error
	for _, name := range rolled[:max(len(rolled)-r.cfg.MaxRetainedFiles, 0)] {
		for _, form := range []string{name, name + gzipSuffix} {
			if err := os.Remove(filepath.Join(dir, form)); !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}

// Close closes the current file. A later Write opens it again.
func (r *RollingFile) Close() error {
	if r.f == nil {
		return nil
	}
	err := r.f.Close()
	r.f = nil
	return err
}
