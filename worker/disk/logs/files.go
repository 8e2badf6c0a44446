package logs

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/internal/config"
)

// drainLimit bounds how long Drain waits: a process that has left its session may hold the logs
// open.
const drainLimit = 2 * time.Second

// Files are the stdout and stderr of a child process. Without rolling the child writes to the files
// itself, so that no line depends on the worker. With rolling it writes to pipes, from which the
// worker copies.
type Files struct {
	Stdout, Stderr *os.File // for the child
	pipes          []*os.File
	done           []chan struct{}
	as             func(func() error) error
}

// Open makes the files in dir and writes the header to stderr. Existing files are truncated, or
// appended to if keep is set. Files are opened, renamed and removed in calls of as only, which gives
// the rights of the directory's owner.
func Open(dir, header string, cfg config.LogRolling, keep bool, as func(func() error) error, log *slog.Logger) (
	*Files, error) {
	l := &Files{as: as}
	err := as(func() error { return l.open(dir, header, cfg, keep, log) })
	if err != nil {
		l.CloseChildEnds()
		l.Drain()
		return nil, err
	}
	return l, nil
}

func (l *Files) open(dir, header string, cfg config.LogRolling, keep bool, log *slog.Logger) error {
	for _, target := range []struct {
		name, header string
		end          **os.File
	}{{"stdout", "", &l.Stdout}, {"stderr", header, &l.Stderr}} {
		var err error
		path := filepath.Join(dir, target.name)
		if cfg.Strategy == config.RollNever {
			*target.end, err = openPlain(path, target.header, keep)
		} else {
			*target.end, err = l.openPiped(path, target.header, cfg, keep, log)
		}
		if err != nil {
			return fmt.Errorf("log file %s: %w", path, err)
		}
	}
	return nil
}

func openPlain(path, header string, keep bool) (*os.File, error) {
	flags := os.O_CREATE | os.O_WRONLY | os.O_APPEND
	if !keep {
		flags |= os.O_TRUNC
	}
	f, err := os.OpenFile(path, flags, 0o644)
	if err != nil {
		return nil, err
	}
	if _, err := f.WriteString(header); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func (l *Files) openPiped(path, header string, cfg config.LogRolling, keep bool, log *slog.Logger) (*os.File, error) {
	file, err := OpenRolling(path, cfg, keep, time.Now, log)
	if err != nil {
		return nil, err
	}
	_, _ = file.Write([]byte(header))
	in, out, err := Pipe()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("pipe: %w", err), file.Close())
	}
	l.copy(file, in)
	return out, nil
}

// Pipes returns the read ends of the child's stdout and stderr; none if it writes to files.
func (l *Files) Pipes() []*os.File { return l.pipes }

// Resume continues the logs in dir from the Pipes of an earlier agent.
func Resume(dir string, pipes []*os.File, cfg config.LogRolling, as func(func() error) error, log *slog.Logger) *Files {
	l := &Files{as: as}
	for i, name := range []string{"stdout", "stderr"}[:min(len(pipes), 2)] {
		file := &RollingFile{path: filepath.Join(dir, name), cfg: cfg, log: log, now: time.Now}
		if err := as(func() error { return file.open(0) }); err != nil { // each write tries again
			log.Warn("log file not opened", "file", file.path, "error", err)
		}
		l.copy(file, pipes[i])
	}
	return l
}

func (l *Files) copy(file *RollingFile, in *os.File) {
	done := make(chan struct{})
	l.pipes, l.done = append(l.pipes, in), append(l.done, done)
	go func() {
		defer close(done)
		defer in.Close()
		_ = l.as(func() error { // the file reports its own errors
			Copy(file, in)
			return file.Close()
		})
	}()
}

// CloseChildEnds closes the worker's copies of Stdout and Stderr. Call it after the child has been
// started.
func (l *Files) CloseChildEnds() {
	for _, f := range []*os.File{l.Stdout, l.Stderr} {
		if f != nil {
			f.Close()
		}
	}
}

// Drain waits until everything that the ended child has written is in the files.
func (l *Files) Drain() {
	for _, in := range l.pipes {
		_ = in.SetReadDeadline(time.Now().Add(drainLimit))
	}
	for _, done := range l.done {
		<-done
	}
}
