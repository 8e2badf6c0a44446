package programs

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/lib/units"
)

// Platform is what this machine runs, such as linux/amd64.
const Platform = runtime.GOOS + "/" + runtime.GOARCH

// Program is what a driver says of its program.
type Program struct {
	SHA256   []byte
	Size     int64  // in bytes
	Platform string // such as linux/amd64
}

// MaxSize bounds a program, in bytes.
const MaxSize = 4 << 30

var (
	// ErrPlatform is returned for a program that this machine cannot run.
	ErrPlatform = errors.New("the program is for another platform")
	// ErrDamaged is returned if the driver sends other bytes than it has announced.
	ErrDamaged = errors.New("the program does not match the hash that the driver announced")
)

// Config of a Store.
type Config struct {
	Dir string // made when it is needed; other workers may share it
	// MaxBytes bounds the programs that are kept. Those that were not used for the longest time are removed
	// first; one that is being started never is.
	MaxBytes int64
	Log      *slog.Logger
}

// Store is a folder of programs. Its methods may be called from any goroutine.
type Store struct {
	cfg Config

	mu    sync.Mutex
	known map[string]*entry // by file name
}

// entry is a program that has been used by this process.
type entry struct {
	turn    chan struct{} // holds one token: who has it checks or fetches the program
	checked stamp         // of the file when its hash was right; guarded by turn

	users int       // guarded by Store.mu, as is used
	used  time.Time // when it was there last; zero if it never was
}

// stamp changes whenever a file is written: only the kernel sets the time of the last change.
type stamp struct {
	device, inode uint64
	size          int64
	changed       syscall.Timespec
}

// Open returns a Store, and removes what interrupted downloads have left.
func Open(cfg Config) *Store {
	s := &Store{cfg: cfg, known: map[string]*entry{}}
	entries, _ := os.ReadDir(cfg.Dir) // usually missing
	for _, e := range entries {
		info, err := e.Info()
		// A younger one may belong to another worker.
		if err == nil && partial(e.Name()) && time.Since(info.ModTime()) > time.Hour {
			_ = os.Remove(filepath.Join(cfg.Dir, e.Name())) // tried again at the next start
		}
	}
	return s
}

// partial reports whether a file is still being written. Earlier releases used the prefix .fetching-.
func partial(name string) bool {
	return atomicfile.IsTemporary(name) || strings.HasPrefix(name, ".fetching-")
}

// Get returns the path of a program. If it is not there, fetch writes it to w; concurrent calls wait for the first
// one. The file stays at least until release is called.
func (s *Store) Get(
	ctx context.Context, p Program, fetch func(ctx context.Context, w io.Writer) error,
) (path string, release func(), err error) {
	if err := p.validate(); err != nil {
		return "", nil, err
	}
	name := hex.EncodeToString(p.SHA256)
	if err := trusted.Check(filepath.Join(s.cfg.Dir, name)); err != nil { // its owner could swap a verified program
		return "", nil, err
	}
	e := s.use(name)
	release = sync.OnceFunc(func() { s.release(name, e) })
	select {
	case <-e.turn:
	case <-ctx.Done():
		release()
		return "", nil, context.Cause(ctx)
	}
	defer func() { e.turn <- struct{}{} }()
	path = filepath.Join(s.cfg.Dir, name)
	if !s.isThere(path, p, e) {
		if err := s.fetch(ctx, path, p, fetch); err != nil {
			release()
			return "", nil, err
		}
		if !s.isThere(path, p, e) {
			release()
			return "", nil, fmt.Errorf("the program %s was changed while it was stored", path)
		}
	}
	s.mu.Lock()
	e.used = time.Now()
	s.mu.Unlock()
	return path, release, nil
}

func (p Program) validate() error {
	switch {
	case p.Platform != Platform:
		return fmt.Errorf("%w: it is for %q, and this worker runs %s", ErrPlatform, p.Platform, Platform)
	case len(p.SHA256) != sha256.Size || p.Size <= 0 || p.Size > MaxSize:
		return fmt.Errorf("the driver's program has a hash of %d bytes and a size of %d: want %d bytes, and at most %d",
			len(p.SHA256), p.Size, sha256.Size, int64(MaxSize))
	}
	return nil
}

func (s *Store) use(name string) *entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.known[name]
	if e == nil {
		e = &entry{turn: make(chan struct{}, 1)}
		e.turn <- struct{}{}
		s.known[name] = e
	}
	e.users++
	return e
}

func (s *Store) release(name string, e *entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.users--; e.users == 0 && e.used.IsZero() {
		delete(s.known, name)
	}
}

// isThere reports whether the file is the program. One that is not is removed.
func (s *Store) isThere(path string, p Program, e *entry) bool {
	now, err := stampOf(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if err == nil && now == e.checked {
		return true
	}
	if err == nil {
		_ = os.Chtimes(path, time.Time{}, time.Now()) // the time of its last use, for other processes
		if e.checked, err = p.checkUnchanged(path); err == nil {
			return true
		}
	}
	s.cfg.Log.Warn("stored program damaged, removing it", "file", path, "error", err)
	if err := os.Remove(path); err != nil {
		s.cfg.Log.Warn("stored program not removed", "file", path, "error", err)
	}
	return false
}

// checkUnchanged returns the stamp of a file that is the program and has not changed while it was read.
// Another worker may touch or replace it meanwhile, so it is read several times if need be.
func (p Program) checkUnchanged(path string) (stamp, error) {
	for range 20 {
		before, err := stampOf(path)
		if err = cmp.Or(err, p.check(path)); err != nil {
			return stamp{}, err
		}
		if after, err := stampOf(path); err == nil && after == before {
			return after, nil
		}
	}
	return stamp{}, ErrDamaged
}

func stampOf(path string) (stamp, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return stamp{}, err
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.Mode().IsRegular() || info.Mode().Perm() != mode {
		return stamp{}, fmt.Errorf("%s is no program of this store: %s", path, info.Mode())
	}
	return stamp{st.Dev, st.Ino, st.Size, st.Ctim}, nil
}

// mode of a program: to be read and run by everybody, and not to be changed.
const mode = 0o555

func (p Program) check(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	sum := sha256.New()
	n, err := io.Copy(sum, f)
	if err != nil {
		return err
	}
	return p.compare(n, sum.Sum(nil))
}

func (p Program) compare(size int64, sum []byte) error {
	if size != p.Size || !slices.Equal(sum, p.SHA256) {
		return fmt.Errorf("%w: %d bytes with SHA-256 %x, not %d with %x", ErrDamaged, size, sum, p.Size, p.SHA256)
	}
	return nil
}

// fetch writes the program to a file beside its place, and renames it.
func (s *Store) fetch(
	ctx context.Context, path string, p Program, fetch func(ctx context.Context, w io.Writer) error,
) (err error) {
	if err := trusted.MkdirAll(s.cfg.Dir, 0o711); err != nil { // its names are hashes, which need not be listed
		return fmt.Errorf("create the directory for driver programs: %w", err)
	}
	s.makeRoom(p.Size)
	f, err := atomicfile.Create(path, mode)
	if err != nil {
		return fmt.Errorf("store the driver's program: %w", err)
	}
	defer f.Discard()
	lockForWriting(f.File)
	sum := sha256.New()
	w := &limitedWriter{to: io.MultiWriter(f, sum), left: p.Size}
	if err = fetch(ctx, w); err == nil {
		err = p.compare(p.Size-w.left, sum.Sum(nil))
	}
	if err == nil {
		err = f.CommitUnsynced()
	}
	if err == nil {
		err = awaitWriters(ctx, path)
	}
	if err != nil {
		return s.explain(p, err)
	}
	s.cfg.Log.Info("program of a driver stored", "file", path, "bytes", p.Size)
	return nil
}

func (s *Store) explain(p Program, err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("no space for the driver's program of %s in %s: %w", units.Bytes(p.Size), s.cfg.Dir,
			syscall.ENOSPC)
	}
	return fmt.Errorf("fetch the driver's program: %w", err)
}

// limitedWriter refuses more than the announced size, so that a driver cannot fill the disk.
type limitedWriter struct {
	to   io.Writer
	left int64
}

func (w *limitedWriter) Write(b []byte) (int, error) {
	if int64(len(b)) > w.left {
		return 0, fmt.Errorf("%w: it is longer", ErrDamaged)
	}
	n, err := w.to.Write(b)
	w.left -= int64(n)
	return n, err
}

// makeRoom removes the programs that were used least recently until so many more bytes fit.
func (s *Store) makeRoom(more int64) {
	type file struct {
		name string
		size int64
		used time.Time
	}
	entries, _ := os.ReadDir(s.cfg.Dir) // if it cannot be read, nothing can be removed either
	var files []file
	total := more
	for _, e := range entries {
		info, err := e.Info()
		if err != nil || !info.Mode().IsRegular() || partial(e.Name()) {
			continue
		}
		files = append(files, file{e.Name(), info.Size(), s.lastUse(e.Name(), info.ModTime())})
		total += info.Size()
	}
	slices.SortFunc(files, func(a, b file) int { return cmp.Or(a.used.Compare(b.used), cmp.Compare(a.name, b.name)) })
	for _, f := range files {
		if total <= s.cfg.MaxBytes {
			return
		}
		if s.remove(f.name) {
			total -= f.size
		}
	}
}

func (s *Store) lastUse(name string, elsewhere time.Time) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.known[name]; e != nil && e.used.After(elsewhere) {
		return e.used
	}
	return elsewhere
}

// remove removes a program, unless this process is about to start it.
func (s *Store) remove(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.known[name]; e != nil && e.users > 0 {
		return false
	}
	delete(s.known, name)
	if err := os.Remove(filepath.Join(s.cfg.Dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.cfg.Log.Warn("old program of a driver not removed", "file", name, "error", err)
		return false
	}
	s.cfg.Log.Info("old program of a driver removed", "file", name)
	return true
}
