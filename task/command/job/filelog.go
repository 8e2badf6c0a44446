package job

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"strings"
)

// FileLog is a job log in a file.
type FileLog struct {
	file *os.File
	path string
	// stale is set while the file has the lines of an earlier run, which the first line of this one
	// replaces. backup is the path of their copy.
	stale  bool
	backup string
	// known has the lines that are not added again; nil: all are added.
	known *lineSet
}

// lineSet has hashes of lines of a job log.
type lineSet map[uint64]bool

// runKey identifies one run of a task.
func runKey(e logEntry) uint64 {
	return maphash.String(nameSeed, fmt.Sprint(e.seq, " ", e.started, " ", e.succeeded))
}

// OpenLog opens a job log for more lines, - being the standard output. Without a mode, a file that is
// there is replaced when the first task has ended, and a copy is kept unless this run repeats all of it.
func OpenLog(path string, mode Resume) (*FileLog, error) {
	return openLog(path, mode != ResumeNothing, nil)
}

// MergeLog opens a job log to which only the lines are added that it does not have yet.
func MergeLog(path string) (*FileLog, error) {
	l, err := openLog(path, true, &lineSet{})
	if errors.Is(err, errNotALog) {
		return OpenLog(path, ResumeNothing)
	}
	return l, err
}

func openLog(path string, extend bool, known *lineSet) (*FileLog, error) {
	if path == "-" {
		_, err := os.Stdout.WriteString(logHeading)
		return &FileLog{file: os.Stdout}, err
	}
	info, err := os.Stat(path)
	hasLines := err == nil && info.Mode().IsRegular() && info.Size() > 0
	if hasLines && extend {
		if err := normalizeLog(path, known); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	if !hasLines {
		if _, err := f.WriteString(logHeading); err != nil {
			f.Close()
			return nil, err
		}
	}
	return &FileLog{file: f, path: path, stale: hasLines && !extend, known: known}, nil
}

// normalizeLog rewrites a log to which lines could not be appended, such as one in UTF-16 or with an
// incomplete last line. It adds the lines to known, unless that is nil.
func normalizeLog(path string, known *lineSet) error {
	var clean Spool
	defer clean.Reset()
	w := bufio.NewWriterSize(&clean, 256<<10)
	_, _ = w.WriteString(logHeading) // Flush returns the error
	err := readLogFile(path, func(e logEntry) {
		if known != nil {
			(*known)[runKey(e)] = true
		}
		_, _ = w.WriteString(e.line + "\n")
	})
	if err = cmp.Or(err, w.Flush()); err != nil || hasContent(path, clean.Reader()) {
		return err
	}
	staged, err := stage(path, 0o666, clean.Reader())
	if err != nil {
		return err
	}
	defer staged.discard()
	return staged.replace(path)
}

func readLogFile(path string, f func(logEntry)) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return readLog(file, func(e logEntry) error { f(e); return nil })
}

// Add writes a line.
func (l *FileLog) Add(e *Ended) error {
	line := e.line()
	if l.known != nil {
		if entry, _ := parseEntry(strings.TrimSuffix(line, "\n")); (*l.known)[runKey(entry)] {
			return nil
		}
	}
	if l.stale {
		if err := l.restart(); err != nil {
			return err
		}
	}
	_, err := l.file.WriteString(line)
	return err
}

// restart empties the log after copying it.
func (l *FileLog) restart() error {
	old, err := os.Open(l.path)
	if err != nil {
		return err
	}
	defer old.Close()
	info, err := old.Stat()
	if err != nil {
		return err
	}
	backup := backupName(l.path)
	staged, err := stage(backup, info.Mode().Perm(), old)
	if err != nil {
		return fmt.Errorf("keep the earlier job log: %w", err)
	}
	defer staged.discard()
	if err := staged.replace(backup); err != nil {
		return err
	}
	l.stale, l.backup = false, backup
	if err := l.file.Truncate(0); err != nil {
		return err
	}
	_, err = io.WriteString(l.file, logHeading)
	return err
}

// Close closes the file.
func (l *FileLog) Close() error {
	err := l.file.Close()
	if err == nil && l.backup != "" && supersedes(l.path, l.backup) && os.Remove(l.backup) == nil {
		l.backup = ""
	}
	return err
}

// Notice returns what the user should know about an earlier log after Close, or "".
func (l *FileLog) Notice() string {
	switch {
	case l.stale:
		return fmt.Sprintf("no task completed, so %s is still the job log of the earlier run", l.path)
	case l.backup != "":
		return fmt.Sprintf("the earlier job log was renamed to %s; use --resume to continue a log", l.backup)
	}
	return ""
}

// supersedes reports whether a log has every task of an earlier one, and as succeeded if it was.
func supersedes(path, earlier string) bool {
	key := func(e logEntry) uint64 { return maphash.String(nameSeed, fmt.Sprint(e.seq, " ", e.command)) }
	succeeded, all := lineSet{}, true
	err := errors.Join(
		readLogFile(path, func(e logEntry) { succeeded[key(e)] = e.succeeded }),
		readLogFile(earlier, func(e logEntry) {
			ok, ran := succeeded[key(e)]
			all = all && ran && (ok || !e.succeeded)
		}))
	return all && err == nil
}
