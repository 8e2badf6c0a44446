package jobdir

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"sync"

	"github.com/firesteel/firesteel/lib/unpack"
)

// Archive is a packed project. It is never unpacked: a directory that already has its files needs only their
// digests, and any other gets them from a single temporary file.
type Archive struct {
	Path   string
	Limits unpack.Limits
	// TempDir is where the content is decompressed if a file is installed.
	TempDir string

	mu     sync.Mutex
	spool  *os.File // has the regular files one after another; nil until it is needed
	closed bool
}

// extent is the place of a file in Archive.spool.
type extent struct {
	archive      *Archive
	offset, size int64
}

// ReadSource returns the entries of the archive. They can be installed until it is closed.
func (a *Archive) ReadSource(ctx context.Context) (Source, error) {
	s := NewSource()
	var offset int64
	buffer := make([]byte, 32<<10)
	err := unpack.Walk(ctx, a.Path, a.Limits, func(m unpack.Member) error {
		if m.Name == "." {
			return nil
		}
		if err := s.addParents(m.Name); err != nil {
			return err
		}
		f := sourceFile{content: directory}
		switch {
		case m.Mode.IsDir():
		case s.files[m.Name].content == directory:
			return fmt.Errorf("invalid project: %q is both a directory and a file", m.Name)
		case m.Mode.Type() == fs.ModeSymlink:
			f.content = content(linkPrefix + m.Link)
		case m.Link != "":
			if f = s.files[path.Clean(m.Link)]; !f.isRegular() {
				return fmt.Errorf("invalid project: the target of the hard link %q is missing", m.Name)
			}
		default:
			digest := sha256.New()
			size, err := io.CopyBuffer(digest, m.Content, buffer)
			if err != nil {
				return fmt.Errorf("%q: %w", m.Name, err)
			}
			f = regularFile(m.Mode, m.Modified)
			f.content = contentWith(digest)
			f.packed = extent{archive: a, offset: offset, size: size}
			offset += size
		}
		s.files[m.Name] = f
		return nil
	})
	return s, err
}

// addParents adds the directories above a member of an archive. No member may be below a link.
func (s Source) addParents(name string) error {
	if !filepath.IsLocal(name) {
		return fmt.Errorf("invalid project: %q is outside of it", name)
	}
	for ; name != "."; name = path.Dir(name) {
		if err := checkName(name); err != nil {
			return err
		}
		switch parent := path.Dir(name); {
		case parent == "." || s.files[parent].content == directory:
			return nil
		case s.Has(parent):
			return fmt.Errorf("invalid project: %q is not a directory", parent)
		default:
			s.files[parent] = sourceFile{content: directory}
		}
	}
	return nil
}

// open returns the content of a file.
func (e extent) open(ctx context.Context) (io.Reader, error) {
	a := e.archive
	a.mu.Lock()
	spool := a.spool
	a.mu.Unlock()
	if spool == nil {
		var err error
		if spool, err = a.decompress(ctx); err != nil {
			return nil, err
		}
	}
	return io.NewSectionReader(spool, e.offset, e.size), nil
}

// decompress creates the spool. That has no name, so that a crash leaves nothing behind.
func (a *Archive) decompress(ctx context.Context) (*os.File, error) {
	spool, err := os.CreateTemp(a.TempDir, ".firesteel-project-")
	if err != nil {
		return nil, err
	}
	w := bufio.NewWriterSize(struct{ io.Writer }{spool}, 256<<10) // without ReadFrom, which would bypass the buffer
	err = os.Remove(spool.Name())
	if err == nil {
		err = unpack.Walk(ctx, a.Path, a.Limits, func(m unpack.Member) error {
			if !m.Mode.IsRegular() || m.Link != "" || m.Name == "." {
				return nil
			}
			_, err := w.ReadFrom(m.Content)
			return err
		})
	}
	err = errors.Join(err, w.Flush())
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil && a.closed { // an installation on a hung mount has outlasted its launch
		err = os.ErrClosed
	}
	if err != nil {
		return nil, errors.Join(err, spool.Close())
	}
	a.spool = spool
	return spool, nil
}

// Close frees the temporary file.
func (a *Archive) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = true
	if a.spool != nil {
		_ = a.spool.Close() // its data is no longer needed
	}
}
