package logs

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
)

var (
	errType = errors.New("Error: Log type must be one of stderr, stdout") //nolint:staticcheck // Spark's text
	ErrDir  = errors.New("Error: invalid log directory ")                 //nolint:staticcheck
)

// MaxBytes bounds the length of one read.
const MaxBytes = 16 << 20

// Range is a part of a log: bytes [Start, End) of Total.
type Range struct {
	Start, End, Total int64
	Text              []byte
}

// Dir reads the logs below a work directory and nothing else: os.Root refuses paths and symbolic
// links that lead out of it.
type Dir struct {
	Root  *os.Root
	Sizes *Sizes // of compressed files; nil: they are decompressed at each read
}

// Read returns length bytes from offset on, or the last length bytes if offset is nil. Offsets count
// all that was written, including rolled files that have been deleted. An offset in deleted text is
// moved to the next text that exists, and one beyond the log to its end. A range never spans deleted
// text, so it can be shorter than requested.
func (d Dir) Read(dir, logType string, offset *int64, length int64) (Range, error) {
	if logType != "stdout" && logType != "stderr" {
		return Range{}, errType
	}
	files, err := d.open(dir, logType)
	if err != nil {
		return Range{}, err
	}
	defer files.close()
	total := files.end()
	length = min(max(length, 0), MaxBytes)
	start := max(total-length, files.lastGap())
	if offset != nil {
		start = *offset
	}
	start = files.next(start)
	text, err := files.read(start, min(start+length, total))
	if err != nil {
		return Range{}, fmt.Errorf("Error getting logs due to exception: %w", err) //nolint:staticcheck
	}
	return Range{Start: start, End: start + int64(len(text)), Total: total, Text: text}, nil
}

type file struct {
	f         *os.File
	gz        bool
	isCurrent bool
	start     int64 // in the log
	size      int64 // uncompressed
}

func (lf file) end() int64 { return lf.start + lf.size }

type fileSet []file

// open returns the rolled files and the current one, in the order of their text.
func (d Dir) open(dir, logType string) (fileSet, error) {
	const attempts = 10
	for i := 1; ; i++ {
		set, hasEnd, err := d.tryOpen(dir, logType)
		if err == nil && (hasEnd || i == attempts) {
			return set.placed(), nil
		}
		set.close()
		if errors.Is(err, ErrDir) {
			return nil, err
		}
		if err != nil {
			return nil, fmt.Errorf("Error getting logs due to exception: %w", err) //nolint:staticcheck
		}
	}
}

// tryOpen opens the files of a log that may be rolled meanwhile. hasEnd reports whether they include
// the newest text. The caller must close them even after an error.
func (d Dir) tryOpen(dir, logType string) (set fileSet, hasEnd bool, err error) {
	// All text before the current file is in the listing that follows.
	current, errCurrent := d.openOne(path.Join(dir, logType))
	if errCurrent == nil {
		current.isCurrent = true
		set = fileSet{current}
	}
	rolled, err := d.listRolled(dir, logType)
	if err != nil {
		return set, false, ErrDir
	}
	if errCurrent != nil && !errors.Is(errCurrent, fs.ErrNotExist) {
		return set, false, errCurrent
	}
	hasEnd = true
	for _, name := range slices.Backward(rolled) {
		lf, err := d.openOne(path.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			lf, err = d.openOne(path.Join(dir, name+gzipSuffix))
		}
		switch {
		case err == nil:
			set = append(set, lf)
		case !errors.Is(err, fs.ErrNotExist):
			return set, false, err
		case len(set) == 0:
			hasEnd = false
		}
	}
	slices.Reverse(set)
	return set, hasEnd, nil
}

// listRolled returns the rolledNames of a log. It lists twice, because one listing of a large
// directory can miss both names of a file that is being compressed.
func (d Dir) listRolled(dir, logType string) ([]string, error) {
	first, err := d.entries(dir)
	if err != nil {
		return nil, err
	}
	second, err := d.entries(dir)
	return rolledNames(append(first, second...), logType), err
}

func (d Dir) entries(dir string) ([]fs.DirEntry, error) {
	f, err := d.Root.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.ReadDir(-1)
}

// rolledNames returns the sorted names of a log's rolled files, without gzipSuffix.
func rolledNames(entries []fs.DirEntry, logName string) (names []string) {
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), logName+"--") {
			names = append(names, strings.TrimSuffix(e.Name(), gzipSuffix))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// openOne does not block if an executor has replaced its log by a pipe.
func (d Dir) openOne(name string) (file, error) {
	f, err := d.Root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return file{}, err
	}
	st, err := f.Stat()
	if err == nil {
		err = d.checkOwn(name, st)
	}
	if err != nil {
		f.Close()
		return file{}, err
	}
	lf := file{f: f, gz: strings.HasSuffix(name, gzipSuffix), size: st.Size()}
	if lf.gz {
		if lf.size, err = d.Sizes.of(name, f, st); err != nil {
			f.Close()
			return file{}, err
		}
	}
	return lf, nil
}

// checkOwn refuses what is no log of its own: a program may have replaced its log by a link to that of
// another user.
func (d Dir) checkOwn(name string, opened fs.FileInfo) error {
	entry, err := d.Root.Lstat(name)
	if err != nil {
		return err
	}
	if !entry.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", path.Base(name))
	}
	if !os.SameFile(entry, opened) { // it has been rolled
		return fs.ErrNotExist
	}
	return nil
}

// plainSize decompresses the file to count its bytes: the length in a gzip trailer is modulo 2^32
// and can be forged.
func plainSize(f *os.File) (int64, error) {
	z, err := gzip.NewReader(f)
	if err != nil {
		return 0, err
	}
	return io.Copy(io.Discard, z)
}

func (s fileSet) close() {
	for _, lf := range s {
		lf.f.Close()
	}
}

// read returns the text between two offsets. It stops early at text that is missing.
func (s fileSet) read(start, end int64) ([]byte, error) {
	out := make([]byte, 0, max(end-start, 0))
	for _, lf := range s {
		from, to := start+int64(len(out)), min(end, lf.end())
		if lf.start <= from && from < to {
			piece, err := lf.piece(from-lf.start, to-lf.start)
			if err != nil {
				return nil, err
			}
			out = append(out, piece...)
		}
	}
	return out, nil
}

func (lf file) piece(from, to int64) ([]byte, error) {
	if !lf.gz {
		return io.ReadAll(io.NewSectionReader(lf.f, from, to-from))
	}
	if _, err := lf.f.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	z, err := gzip.NewReader(lf.f)
	if err != nil {
		return nil, err
	}
	if _, err := io.CopyN(io.Discard, z, from); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(z, to-from))
}
