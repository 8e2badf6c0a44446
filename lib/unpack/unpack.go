// Package unpack extracts archives: those of spark.archives, as Spark's Utils.unpack does for
// executors, and the uploads of tasks.
package unpack

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"strings"
	"syscall"
	"time"
)

// maxLinkBytes is Linux's PATH_MAX.
const maxLinkBytes = 4096

// Limits bound what one archive can expand to.
type Limits struct {
	Bytes int64
	Files int
}

// ErrTooLarge is returned for an archive that exceeds the limits.
var ErrTooLarge = errors.New("the archive is too large")

// File extracts a .tar.gz, .tgz, .tar, .zip or .jar file into the new directory dest. Any other file is
// copied to dest. Nothing is written outside of dest, but symbolic links may point there: a packed virtual
// environment has one to its interpreter. It uses no other goroutine, so the permissions of the calling
// thread apply.
func File(ctx context.Context, file, dest string, limits Limits) error {
	f, info, err := openRegular(file)
	if err != nil {
		return err
	}
	defer f.Close()
	x := &extractor{ctx: ctx, limits: limits, left: limits}
	if extract := x.formatOf(f, info.Size()); extract != nil {
		return x.into(dest, extract)
	}
	out, err := os.OpenFile(dest, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm()|0o600)
	if err != nil {
		return err
	}
	return errors.Join(x.copy(out, f), out.Close())
}

// Walk calls visit for each member of an archive that File would extract, with the same limits. It writes nothing.
func Walk(ctx context.Context, file string, limits Limits, visit func(Member) error) error {
	f, info, err := openRegular(file)
	if err != nil {
		return err
	}
	defer f.Close()
	x := &extractor{ctx: ctx, limits: limits, left: limits, visit: visit}
	walk := x.formatOf(f, info.Size())
	if walk == nil {
		return fmt.Errorf("%s is not an archive", file)
	}
	return walk()
}

func openRegular(file string) (*os.File, fs.FileInfo, error) {
	f, err := os.OpenFile(file, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", file)
	}
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}

// formatOf returns the function that reads an archive, or nil if the file's name is not that of an archive.
func (x *extractor) formatOf(f *os.File, size int64) func() error {
	name := strings.ToLower(f.Name())
	switch ext := path.Ext(name); {
	case ext == ".zip" || ext == ".jar":
		return func() error { return x.zip(f, size) }
	case ext == ".tar":
		return func() error { return x.tar(bufio.NewReader(f)) }
	case ext == ".tgz" || strings.HasSuffix(name, ".tar.gz"):
		return func() error { return x.tarGzip(f) }
	}
	return nil
}

// Tar extracts a tar stream into root, without limits. Unlike [File], it keeps permissions and replaces
// no file. accept is called before each member is written; it may change the header, or reject it.
func Tar(r io.Reader, root *os.Root, accept func(*tar.Header) error) error {
	unlimited := Limits{Bytes: math.MaxInt64 - 1, Files: math.MaxInt}
	return (&extractor{ctx: context.Background(), left: unlimited, root: root, accept: accept, exact: true}).tar(r)
}

type extractor struct {
	ctx          context.Context
	limits, left Limits
	root         *os.Root
	lastDir      string                  // exists already
	accept       func(*tar.Header) error // may be nil
	exact        bool                    // keep permissions, and replace no file
	visit        func(Member) error      // if set, it gets the members, and nothing is written
}

// Member is a file, directory or link in an archive.
type Member struct {
	Name     string // Walk cleans it, but it may lead out of the archive
	Mode     fs.FileMode
	Modified time.Time
	Size     int64
	Link     string // target of a symbolic link, or of a hard link if the mode is that of a regular file
	Content  io.Reader
}

func (x *extractor) into(dest string, extract func() error) (err error) {
	if err := os.Mkdir(dest, 0o755); err != nil {
		return err
	}
	if x.root, err = os.OpenRoot(dest); err != nil {
		return err
	}
	defer x.root.Close()
	return extract()
}

func (x *extractor) tarGzip(r io.Reader) error {
	z, err := gzip.NewReader(r)
	if err != nil {
		return fmt.Errorf("not a gzip file: %w", err)
	}
	if err := x.tar(z); err != nil {
		return err
	}
	if err := x.copy(io.Discard, z); !errors.Is(err, gzip.ErrHeader) { // verifies the checksum
		return err
	}
	return nil // like tar, ignore padding after the compressed data
}

func (x *extractor) tar(r io.Reader) error {
	for t := tar.NewReader(r); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && x.accept != nil {
			err = x.accept(h)
		}
		if err != nil {
			return err
		}
		m := Member{h.Name, h.FileInfo().Mode(), h.ModTime, h.Size, h.Linkname, t}
		if h.Typeflag == tar.TypeXGlobalHeader {
			m.Mode = fs.ModeIrregular
		}
		if err := x.extract(m); err != nil {
			return err
		}
	}
}

func (x *extractor) zip(r io.ReaderAt, size int64) error {
	z, err := zip.NewReader(r, size)
	if err != nil {
		return err
	}
	for _, f := range z.File {
		content, err := f.Open()
		if err != nil {
			return fmt.Errorf("%q: %w", f.Name, err)
		}
		m := Member{f.Name, f.Mode(), f.Modified, int64(f.UncompressedSize64), "", content}
		if m.Mode&fs.ModeSymlink != 0 {
			var link []byte
			link, err = io.ReadAll(io.LimitReader(content, maxLinkBytes))
			m.Link = string(link)
		}
		if err == nil {
			err = x.extract(m)
		}
		if err := errors.Join(err, content.Close()); err != nil {
			return err
		}
	}
	return nil
}

// extract writes one member. Devices and FIFOs are skipped.
func (x *extractor) extract(m Member) error {
	if x.left.Files--; x.left.Files < 0 {
		return fmt.Errorf("%w: more than %d files", ErrTooLarge, x.limits.Files)
	}
	if m.Size < 0 || m.Size > x.left.Bytes {
		return x.tooManyBytes()
	}
	if err := context.Cause(x.ctx); err != nil {
		return err
	}
	name := relative(m.Name)
	if !m.Mode.IsRegular() && m.Mode&(fs.ModeDir|fs.ModeSymlink) == 0 {
		return nil
	}
	if x.visit != nil {
		x.left.Bytes -= m.Size
		m.Name = name
		return x.visit(m)
	}
	if dir := path.Dir(name); dir != x.lastDir {
		if err := x.root.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		x.lastDir = dir
	}
	err := x.create(name, m)
	if errors.Is(err, fs.ErrExist) && x.exact {
		return fmt.Errorf("write %s: duplicate file name", name)
	}
	if errors.Is(err, fs.ErrExist) && !m.Mode.IsDir() && x.root.Remove(name) == nil {
		err = x.create(name, m) // a later member replaces an earlier one
	}
	return err
}

// relative removes leading slashes, as tar does.
func relative(name string) string { return path.Clean(strings.TrimLeft(name, "/")) }

func (x *extractor) create(name string, m Member) error {
	dirMode, fileMode := fs.FileMode(0o755), m.Mode.Perm()&0o755|0o600
	if x.exact {
		dirMode, fileMode = m.Mode.Perm()|0o700, m.Mode.Perm()|0o400
	}
	switch {
	case m.Mode.IsDir():
		return x.root.MkdirAll(name, dirMode)
	case m.Mode&fs.ModeSymlink != 0:
		return x.root.Symlink(m.Link, name)
	case m.Link != "":
		return x.root.Link(relative(m.Link), name)
	}
	f, err := x.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	if err := errors.Join(x.copy(f, m.Content), f.Close()); err != nil {
		return fmt.Errorf("%q: %w", name, err)
	}
	return x.root.Chtimes(name, time.Time{}, m.Modified) // Python compares it with that in a .pyc file
}

func (x *extractor) copy(to io.Writer, from io.Reader) error {
	const chunk = 4 << 20 // between checks of the context
	for {
		n, err := io.CopyN(to, from, min(chunk, x.left.Bytes+1))
		switch x.left.Bytes -= n; {
		case x.left.Bytes < 0:
			return x.tooManyBytes()
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case x.ctx.Err() != nil:
			return context.Cause(x.ctx)
		}
	}
}

func (x *extractor) tooManyBytes() error {
	return fmt.Errorf("%w: more than %d bytes when unpacked", ErrTooLarge, x.limits.Bytes)
}
