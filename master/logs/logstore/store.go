package logstore

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/diskspace"
)

const (
	// End is how much of the end of a log is kept at least, if it is that long, in bytes. A file is
	// shortened to it when it has reached twice the length.
	End = 64 << 10

	// maxFiles bounds the files of a Store, since small ones also take memory and inodes.
	maxFiles = 20_000
	// A file takes whole blocks of the disk.
	block = 4 << 10
	// When there is no room, the oldest files are removed until the store is this full, in percent, so
	// that not every write has to look for one.
	fullAfterRemoval = 90

	extension = ".log"
)

var (
	// ErrNotContinued says that a text does not begin where the kept one ends.
	ErrNotContinued = errors.New("the upload does not continue the retained log")
	// ErrNoSpace says that the disk has no room, even after the oldest logs were removed.
	ErrNoSpace = errors.New("no space for logs")
	errFile    = errors.New("not a file of this store")
)

// Config of a Store.
type Config struct {
	Dir string // made if it is missing; nothing else may be in it
	Log *slog.Logger
	// MaxBytes bounds what the files take on the disk. The oldest are removed first.
	MaxBytes int64
	// MinFree is the free space of the disk, in bytes, that is left to others. While there is less,
	// the oldest logs are removed.
	MinFree int64

	freeSpace func(dir string) (int64, error) // for tests
}

// Store is a folder of ends of logs. File names are hashes of the logs' names, so whatever a name
// contains, its file is in the folder. What it has survives restarts.
//
// A file is a line of JSON, see head, and the text. Text is only appended: if the master ends in the
// middle, some of it is missing, and the worker is asked for all of it.
type Store struct {
	cfg Config

	mu    sync.Mutex
	files map[string]*file // by file name
	bytes int64            // on disk, of all files
}

type file struct {
	size     int64 // all of it
	modified time.Time
	head     *head // nil until it is read
	headSize int64
}

// head is the first line of a file.
type head struct {
	Log    string `json:"log"` // its name
	Worker string `json:"worker"`
	Start  int64  `json:"start"` // of the text in the log
}

// Kept is what a Store has of a log.
type Kept struct {
	Worker string
	Start  int64 // of Text in the log
	Text   []byte
	At     time.Time // when text was last added
}

// Open opens a folder.
func Open(cfg Config) (*Store, error) {
	if cfg.freeSpace == nil {
		cfg.freeSpace = freeSpace
	}
	s := &Store{cfg: cfg, files: map[string]*file{}}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("log retention directory: %w", err)
	}
	entries, err := os.ReadDir(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("log retention directory: %w", err)
	}
	for _, e := range entries {
		info, err := e.Info()
		switch {
		case err != nil || !info.Mode().IsRegular():
		case strings.HasSuffix(e.Name(), extension):
			s.files[e.Name()] = &file{size: info.Size(), modified: info.ModTime()}
			s.bytes += onDisk(info.Size())
		case atomicfile.IsTemporary(e.Name()), strings.HasSuffix(e.Name(), ".new"): // the suffix of earlier releases
			_ = os.Remove(filepath.Join(cfg.Dir, e.Name()))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.makeRoom(0)
	return s, nil
}

func onDisk(size int64) int64 { return (size + block - 1) / block * block }

func freeSpace(dir string) (int64, error) {
	space, err := diskspace.Of(dir)
	return space.Free, err
}

// fileName returns a name without anything of the log's own one.
func fileName(log string) string {
	sum := sha256.Sum256([]byte(log))
	return hex.EncodeToString(sum[:]) + extension
}

// Has reports whether anything of a log is kept, from this worker.
func (s *Store) Has(log, worker string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.find(log)
	return err == nil && f.head.Worker == worker
}

// Append adds text that begins at start in the log. ErrNotContinued says that the kept text does not
// end there, or is from another worker; then Replace is needed.
func (s *Store) Append(log, worker string, start int64, text []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.find(log)
	if err != nil || f.head.Worker != worker || f.head.Start+f.size-f.headSize != start {
		return ErrNotContinued
	}
	if len(text) == 0 {
		return nil
	}
	if f.size-f.headSize+int64(len(text)) > 2*End {
		kept, err := s.read(log, f)
		if err != nil {
			return ErrNotContinued
		}
		all := slices.Concat(kept.Text, text)
		return s.replace(log, worker, start+int64(len(text)-len(all)), all)
	}
	if !s.makeRoom(int64(len(text))) || s.files[fileName(log)] != f { // it may have been the oldest itself
		return ErrNoSpace
	}
	if err := appendFile(s.path(log), text); err != nil {
		s.remove(fileName(log)) // perhaps a part was written
		return noSpace(err)
	}
	s.bytes += onDisk(f.size+int64(len(text))) - onDisk(f.size)
	f.size, f.modified = f.size+int64(len(text)), time.Now()
	return nil
}

// Replace keeps text that begins at start in the log, instead of what was kept. Of a longer text it
// keeps the last 64 KiB.
func (s *Store) Replace(log, worker string, start int64, text []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replace(log, worker, start, text)
}

func (s *Store) replace(log, worker string, start int64, text []byte) error {
	if cut := len(text) - End; cut > 0 {
		start, text = start+int64(cut), text[cut:]
	}
	h := &head{Log: log, Worker: worker, Start: start}
	line, err := json.Marshal(h)
	if err != nil {
		return fmt.Errorf("retain the log %q: %w", log, err)
	}
	line = append(line, '\n')
	size := int64(len(line) + len(text))
	if !s.makeRoom(size) {
		return ErrNoSpace
	}
	if err := atomicfile.WriteUnsynced(s.path(log), slices.Concat(line, text), 0o600); err != nil {
		return noSpace(err)
	}
	if old := s.files[fileName(log)]; old != nil {
		s.bytes -= onDisk(old.size)
	}
	s.files[fileName(log)] = &file{size: size, modified: time.Now(), head: h, headSize: int64(len(line))}
	s.bytes += onDisk(size)
	return nil
}

func noSpace(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	return fmt.Errorf("keep a log: %w", err)
}

func appendFile(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

// Read returns what is kept of a log. The error is fs.ErrNotExist if that is nothing.
func (s *Store) Read(log string) (Kept, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.find(log)
	if err != nil {
		return Kept{}, err
	}
	return s.read(log, f)
}

func (s *Store) path(log string) string { return filepath.Join(s.cfg.Dir, fileName(log)) }

// find returns the file of a log with its head.
func (s *Store) find(log string) (*file, error) {
	f := s.files[fileName(log)]
	if f == nil {
		return nil, fs.ErrNotExist
	}
	if f.head == nil {
		if _, err := s.read(log, f); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// read reads a file, and removes it if it is none of this store.
func (s *Store) read(log string, f *file) (Kept, error) {
	text, err := os.ReadFile(s.path(log))
	if errors.Is(err, fs.ErrNotExist) {
		s.forget(fileName(log))
	}
	if err != nil {
		return Kept{}, fmt.Errorf("kept log: %w", err)
	}
	line, text, found := bytes.Cut(text, []byte("\n"))
	h := &head{}
	if err := json.Unmarshal(line, h); err != nil || !found || h.Log != log || h.Start < 0 {
		s.cfg.Log.Warn("damaged log of a worker removed", "file", s.path(log), "log", log,
			"error", errors.Join(errFile, err))
		s.remove(fileName(log))
		return Kept{}, fs.ErrNotExist
	}
	f.head, f.headSize = h, int64(len(line)+1)
	return Kept{Worker: h.Worker, Start: h.Start, Text: text, At: f.modified}, nil
}

// makeRoom removes the oldest files until so many more bytes may be written, and reports whether
// they may.
func (s *Store) makeRoom(more int64) bool {
	missing := s.bytes + onDisk(more) - s.cfg.MaxBytes
	if missing > 0 {
		missing += s.cfg.MaxBytes * (100 - fullAfterRemoval) / 100
	}
	if free, err := s.cfg.freeSpace(s.cfg.Dir); err == nil {
		missing = max(missing, s.cfg.MinFree+more-free)
	}
	tooMany := 0
	if len(s.files) >= maxFiles {
		tooMany = len(s.files) - maxFiles*fullAfterRemoval/100
	}
	if missing <= 0 && tooMany <= 0 {
		return true
	}
	names := make([]string, 0, len(s.files))
	for name := range s.files {
		names = append(names, name)
	}
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(s.files[a].modified.Compare(s.files[b].modified), cmp.Compare(a, b))
	})
	removed := 0
	for _, name := range names {
		if missing <= 0 && removed >= tooMany {
			break
		}
		missing -= onDisk(s.files[name].size)
		s.remove(name)
		removed++
	}
	if removed > 0 {
		s.cfg.Log.Info("log store full, oldest logs removed", "dir", s.cfg.Dir, "files", removed,
			"files_left", len(s.files), "bytes_left", s.bytes)
	}
	return missing <= 0
}

func (s *Store) remove(name string) {
	if err := os.Remove(filepath.Join(s.cfg.Dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.cfg.Log.Warn("log of a worker not removed", "dir", s.cfg.Dir, "error", err)
	}
	s.forget(name)
}

func (s *Store) forget(name string) {
	if f := s.files[name]; f != nil {
		s.bytes -= onDisk(f.size)
		delete(s.files, name)
	}
}
