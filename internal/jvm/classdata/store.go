package classdata

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/lib/units"
)

const (
	buildDir      = ".firesteel-build"
	archiveFile   = "classes.jsa"
	listFile      = "classes.lst"
	namesFile     = "names"
	checksumsFile = "checksums"

	// verifyInterval is how long checksums are not computed again for files that have not changed.
	verifyInterval = 10 * time.Minute
	// keepAfterUse is how long an entry is not deleted in favor of another. Without it, archives that do
	// not fit together would be built in turn forever.
	keepAfterUse = time.Hour
	// maxUnused is how long an unused entry is retained.
	maxUnused = 30 * 24 * time.Hour
)

var (
	checkedFiles = []string{archiveFile, listFile, namesFile}
	entryName    = regexp.MustCompile(`^[0-9a-f]{16}-[0-9a-f]{16}-(small|large)$`)

	errMissing = errors.New("the archive has not been built")
	errCorrupt = errors.New("the archive is corrupt")
)

// store is the directory of the archives.
type store struct {
	dir      string
	maxBytes int64

	mu       sync.Mutex // held while files are verified, so that concurrent starts do that once
	verified map[string]verification
}

// verification records that an entry's files matched their checksums.
type verification struct {
	files string // their inodes, sizes and change times
	at    time.Time
}

// entry is a verified archive.
type entry struct {
	dir   string
	bytes int64
}

func (s *store) lock(ctx context.Context) (unlock func(), err error) {
	if err := cachedir.Make(s.dir); err != nil {
		return nil, err
	}
	return cachedir.Lock(ctx, filepath.Join(s.dir, "lock"))
}

// open returns the entry of a target if it is intact, and only the worker's account can change it. A JVM
// checks only the header of an archive, and crashes if the rest is corrupt.
func (s *store) open(t target) (entry, error) {
	e := entry{dir: filepath.Join(s.dir, t.name())}
	if _, err := os.Lstat(e.dir); errors.Is(err, fs.ErrNotExist) {
		return e, errMissing
	}
	if err := cachedir.Check(s.dir); err != nil {
		return e, err
	}
	var files strings.Builder
	for _, name := range append([]string{"."}, checkedFiles...) {
		info, err := os.Lstat(filepath.Join(e.dir, name))
		if errors.Is(err, fs.ErrPermission) {
			return e, err
		}
		if err != nil || !trusted.OnlyWritableBy(info, os.Geteuid()) {
			return e, errCorrupt
		}
		if st := info.Sys().(*syscall.Stat_t); name != "." {
			e.bytes += info.Size()
			fmt.Fprintln(&files, st.Ino, st.Size, st.Ctim)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.verified[e.dir]; v.files == files.String() && time.Since(v.at) < verifyInterval {
		return e, nil
	}
	want, errRead := os.ReadFile(filepath.Join(e.dir, checksumsFile))
	have, err := checksums(e.dir)
	if err != nil || errRead != nil || have != string(want) {
		delete(s.verified, e.dir)
		return e, errCorrupt
	}
	s.verified[e.dir] = verification{files.String(), time.Now()}
	return e, nil
}

func checksums(dir string) (string, error) {
	var sums strings.Builder
	buffer := make([]byte, 256<<10)
	for _, name := range checkedFiles {
		f, err := os.Open(filepath.Join(dir, name))
		if err != nil {
			return "", err
		}
		sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
		_, err = io.CopyBuffer(sum, struct{ io.Reader }{f}, buffer) // without File.WriteTo and its small buffer
		if err := errors.Join(err, f.Close()); err != nil {
			return "", err
		}
		fmt.Fprintf(&sums, "%08x %s\n", sum.Sum32(), name)
	}
	return sums.String(), nil
}

// classList returns the class list of the target's other heap layout; "" if there is none.
func (s *store) classList(t target) string {
	t.largeHeap = !t.largeHeap
	e, err := s.open(t)
	if err != nil {
		return ""
	}
	list, _ := os.ReadFile(filepath.Join(e.dir, listFile)) // without it, the training runs again
	return string(list)
}

// add moves a built entry into place. The caller holds the lock.
func (s *store) add(t target, built string) error {
	sums, err := checksums(built)
	if err != nil {
		return err
	}
	errs := []error{os.WriteFile(filepath.Join(built, checksumsFile), []byte(sums), 0o644), os.Chmod(built, 0o755)}
	for _, name := range append([]string{checksumsFile}, checkedFiles...) {
		errs = append(errs, os.Chmod(filepath.Join(built, name), 0o444))
	}
	if err := errors.Join(append(errs, s.makeRoom(cachedir.Size(built)))...); err != nil {
		return err
	}
	return os.Rename(built, filepath.Join(s.dir, t.name()))
}

// entries returns the entries, the least recently used first.
func (s *store) entries() []cachedir.Entry {
	return slices.DeleteFunc(cachedir.List(s.dir), func(e cachedir.Entry) bool {
		return !entryName.MatchString(e.Name)
	})
}

// removeReplaced deletes the target's entry, and those for earlier files of its home and JDK. JVMs that
// have mapped an archive keep it. The caller holds the lock.
func (s *store) removeReplaced(t target) error {
	var errs []error
	for _, e := range s.entries() {
		if e.Name == t.name() || strings.HasPrefix(e.Name, t.slot) && !strings.HasPrefix(e.Name, t.slot+"-"+t.state) {
			errs = append(errs, os.RemoveAll(e.Dir))
		}
	}
	return errors.Join(errs...)
}

// makeRoom deletes expired entries, and the least recently used until another of the given size fits. The
// caller holds the lock.
func (s *store) makeRoom(size int64) error {
	entries, total := s.entries(), size
	for _, e := range entries {
		total += cachedir.Size(e.Dir)
	}
	for _, e := range entries {
		unused := time.Since(e.Used)
		if unused > maxUnused || total > s.maxBytes && (size == 0 || unused > keepAfterUse) {
			total -= cachedir.Size(e.Dir)
			if err := os.RemoveAll(e.Dir); err != nil {
				return err
			}
		}
	}
	if total > s.maxBytes {
		return fmt.Errorf("size limit exceeded: the archives in use need %s; raise "+
			appconf.WorkerClassDataMaxSizeKey, units.Bytes(total))
	}
	return nil
}
