package eventlogs

import (
	"archive/zip"
	"cmp"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Parts of the names that Spark gives the files of an event log.
const (
	rollingPrefix = "eventlog_v2_"
	eventsPrefix  = "events_"
	statusPrefix  = "appstatus_"
	inProgress    = ".inprogress"
)

// maxEntries bounds what is read of a directory, which the driver's user can fill.
const maxEntries = 10_000

// eventLog is the log of one application: a single file, or a directory of rolled files. The driver's user
// controls these files, so they are accessed only through an os.Root of the driver's directory.
type eventLog struct {
	path     string // of the file or directory
	name     string // see eventlog.BaseName
	rolling  bool
	complete bool // Spark has closed it
	modified time.Time
	parts    []part // oldest first
}

// part is a file with events.
type part struct {
	path  string
	codec string // the extension with its dot; "" if it is not compressed
	index int64
	size  int64
}

// list returns the logs in a directory, the most recently modified last.
func list(root *os.Root, dir string) ([]eventLog, error) {
	entries, err := readDir(root, dir)
	var logs []eventLog
	for _, e := range entries {
		l := eventLog{path: path.Join(dir, e.Name()), modified: e.ModTime()}
		name, rolling := strings.CutPrefix(e.Name(), rollingPrefix)
		switch {
		case rolling && e.IsDir():
			l.name, l.rolling = name, true
			l.readRolled(root)
		case e.Mode().IsRegular() && !strings.HasPrefix(name, "."):
			name, open := strings.CutSuffix(e.Name(), inProgress)
			l.name, l.complete = strings.TrimSuffix(name, path.Ext(name)), !open
			l.parts = []part{{path: l.path, codec: path.Ext(name), size: e.Size()}}
		}
		if len(l.parts) > 0 {
			logs = append(logs, l)
		}
	}
	slices.SortFunc(logs, func(a, b eventLog) int {
		return cmp.Or(a.modified.Compare(b.modified), cmp.Compare(a.name, b.name))
	})
	return logs, err
}

// readRolled finds the files of a rolling log. Spark renames the status file after it has closed the last.
func (l *eventLog) readRolled(root *os.Root) {
	_, err := root.Lstat(path.Join(l.path, statusPrefix+l.name))
	l.complete = err == nil
	entries, _ := readDir(root, l.path) // without parts it is skipped
	for _, e := range entries {
		rest, ok := strings.CutPrefix(e.Name(), eventsPrefix)
		number, _, _ := strings.Cut(rest, "_")
		if index, err := strconv.ParseInt(number, 10, 64); ok && err == nil && e.Mode().IsRegular() {
			l.parts = append(l.parts, part{path.Join(l.path, e.Name()), path.Ext(rest), index, e.Size()})
			if e.ModTime().After(l.modified) {
				l.modified = e.ModTime()
			}
		}
	}
	slices.SortFunc(l.parts, func(a, b part) int { return cmp.Compare(a.index, b.index) })
}

func readDir(root *os.Root, dir string) (all []fs.FileInfo, err error) {
	f, err := root.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(maxEntries)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	for _, name := range names {
		if info, err := root.Lstat(path.Join(dir, name)); err == nil {
			all = append(all, info)
		}
	}
	return all, nil
}

// open opens a part. It refuses a pipe, which would block, and a hard link, which may be to another user's file.
func (p part) open(root *os.Root, flag int) (*os.File, error) {
	f, err := root.OpenFile(p.path, flag|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() || info.Sys().(*syscall.Stat_t).Nlink > 1 {
		return nil, errors.Join(fmt.Errorf("%s is not a regular file with one link", p.path), err, f.Close())
	}
	return f, nil
}

// fit returns the parts that are kept within a limit: the first, which describes the application, and as
// many of the newest as fit. cut is set if the first alone reaches the limit; it is then shortened.
func (l eventLog) fit(limit int64) (kept, dropped []part, cut bool) {
	first := l.parts[0]
	cut, first.size = first.size >= limit, min(first.size, limit)
	from := len(l.parts)
	for left := limit - first.size; !cut && from > 1 && l.parts[from-1].size <= left; from-- {
		left -= l.parts[from-1].size
	}
	return append([]part{first}, l.parts[from:]...), l.parts[1:from], cut
}

// trim frees the disk space of what does not fit a limit. Spark may keep writing to a shortened file: it
// then has a hole, and is shortened again.
func (l eventLog) trim(root *os.Root, limit int64) error {
	kept, dropped, cut := l.fit(limit)
	var errs []error
	for _, p := range dropped {
		errs = append(errs, root.Remove(p.path))
	}
	if cut {
		f, err := kept[0].open(root, os.O_WRONLY)
		if err != nil {
			return err
		}
		errs = append(errs, f.Truncate(limit), f.Close())
	}
	return errors.Join(errs...)
}

// pack writes what fits a limit as a zip file in Spark's layout. Rolled files are renumbered, because Spark
// rejects gaps. A log whose end is missing is marked as in progress, so that Spark accepts a partial event.
func (l eventLog) pack(root *os.Root, limit int64, w io.Writer) error {
	kept, _, cut := l.fit(limit)
	progress := ""
	if cut || !l.complete {
		progress = inProgress
	}
	z := zip.NewWriter(w)
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		return flate.NewWriter(w, flate.BestSpeed)
	})
	dir := rollingPrefix + l.name + "/"
	if l.rolling {
		if _, err := z.Create(dir + statusPrefix + l.name + progress); err != nil {
			return err
		}
	}
	for i, p := range kept {
		name := l.name + p.codec + progress
		if l.rolling {
			name = fmt.Sprintf("%s%s%d_%s%s", dir, eventsPrefix, i+1, l.name, p.codec)
		}
		if err := p.addTo(z, root, name); err != nil {
			return err
		}
	}
	return z.Close()
}

func (p part) addTo(z *zip.Writer, root *os.Root, name string) error {
	f, err := p.open(root, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	header := &zip.FileHeader{Name: name, Method: zip.Store}
	if p.codec == "" {
		header.Method = zip.Deflate
	}
	w, err := z.CreateHeader(header)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, io.LimitReader(f, p.size))
	return err
}
