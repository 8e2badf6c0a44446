package logs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Mark is the state of a log's files at one moment. Two equal marks mean the same text.
type Mark struct {
	end   int64  // of the text
	inode uint64 // of the log's only file; 0 if it has been rolled
	size  int64  // of that file
	files string // names, sizes and times
}

// ReadChanges returns what has been added since a mark, and continues is true, if that is known and
// not longer than most; otherwise the last bytes, most at the most. It returns nil if nothing has
// changed. The zero Mark stands before any text.
func (d Dir) ReadChanges(dir, logType string, since Mark, most int64) (changed *Range, continues bool, now Mark,
	err error) {
	if now, err = d.mark(dir, logType); err != nil || now.files == since.files {
		return nil, false, since, err
	}
	var offset *int64
	isSameFile := now.inode != 0 && now.inode == since.inode
	if added := now.size - since.size; isSameFile && since.end > 0 && 0 <= added && added <= most {
		offset, continues = &since.end, true
	}
	r, err := d.Read(dir, logType, offset, most)
	if err != nil {
		return nil, false, since, err
	}
	if now.end = r.End; continues && r.Start != since.end { // it has been truncated meanwhile
		return nil, false, Mark{}, nil
	}
	if len(r.Text) == 0 {
		return nil, false, now, nil
	}
	return &r, continues, now, nil
}

func (d Dir) mark(dir, logType string) (Mark, error) {
	entries, err := d.entries(dir)
	if err != nil {
		return Mark{}, ErrDir
	}
	names := []string{logType}
	for _, name := range rolledNames(entries, logType) {
		names = append(names, name, name+gzipSuffix)
	}
	var m Mark
	var files strings.Builder
	for _, name := range names {
		info, err := d.Root.Lstat(path.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return Mark{}, fmt.Errorf("stat a log: %w", err)
		}
		fmt.Fprintf(&files, "%s %d %d\n", name, info.Size(), info.ModTime().UnixNano())
		if st, ok := info.Sys().(*syscall.Stat_t); ok && len(names) == 1 {
			m.inode, m.size = st.Ino, info.Size()
		}
	}
	m.files = files.String()
	return m, nil
}

// Sizes remembers the lengths of compressed files, which are found by decompressing them.
type Sizes struct {
	mu    sync.Mutex
	sizes map[sizeKey]int64
}

type sizeKey struct {
	name     string
	packed   int64
	modified time.Time
}

// maxSizes bounds a Sizes; it then begins again.
const maxSizes = 10_000

// of returns the length of a file's text. A nil Sizes remembers nothing.
func (s *Sizes) of(name string, f *os.File, info fs.FileInfo) (int64, error) {
	if s == nil {
		return plainSize(f)
	}
	key := sizeKey{name, info.Size(), info.ModTime()}
	s.mu.Lock()
	size, known := s.sizes[key]
	s.mu.Unlock()
	if known {
		return size, nil
	}
	size, err := plainSize(f)
	if err != nil {
		return 0, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sizes == nil || len(s.sizes) >= maxSizes {
		s.sizes = map[sizeKey]int64{}
	}
	s.sizes[key] = size
	return size, nil
}
