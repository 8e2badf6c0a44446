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
	f, err := os.OpenFile(file, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", file)
	}
	x := &extractor{ctx: ctx, limits: limits, left: limits}
	name := strings.ToLower(file)
	switch ext := path.Ext(name); {
	case ext == ".zip" || ext == ".jar":
		return x.into(dest, func() error { return x.zip(f, info.Size()) })
	case ext == ".tar":
		return x.into(dest, func() error { return x.tar(bufio.NewReader(f)) })
	case ext == ".tgz" || strings.HasSuffix(name, ".tar.gz"):
		return x.into(dest, func() error { return x.tarGzip(f) })
	}
	out, err := os.OpenFile(dest, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm()|0o600)
	if err != nil {
		return err
	}
	return errors.Join(x.copy(out, f), out.Close())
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
}

// member is a file, directory or link in an archive.
type member struct {
	name     string
	mode     fs.FileMode
	modified time.Time
	size     int64
	link     string // target of a symbolic link, or of a hard link if the mode is that of a regular file
	content  io.Reader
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
		m := member{h.Name, h.FileInfo().Mode(), h.ModTime, h.Size, h.Linkname, t}
		if h.Typeflag == tar.TypeXGlobalHeader {
			m.mode = fs.ModeIrregular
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
		m := member{f.Name, f.Mode(), f.Modified, int64(f.UncompressedSize64), "", content}
		if m.mode&fs.ModeSymlink != 0 {
			var link []byte
			link, err = io.ReadAll(io.LimitReader(content, maxLinkBytes))
			m.link = string(link)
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
func (x *extractor) extract(m member) error {
	if x.left.Files--; x.left.Files < 0 {
		return fmt.Errorf("%w: more than %d files", ErrTooLarge, x.limits.Files)
	}
	if m.size > x.left.Bytes {
		return x.tooManyBytes()
	}
	if err := context.Cause(x.ctx); err != nil {
		return err
	}
	name := relative(m.name)
	if !m.mode.IsRegular() && m.mode&(fs.ModeDir|fs.ModeSymlink) == 0 {
		return nil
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
	if errors.Is(err, fs.ErrExist) && !m.mode.IsDir() && x.root.Remove(name) == nil {
		err = x.create(name, m) // a later member replaces an earlier one
	}
	return err
}

// relative removes leading slashes, as tar does.
func relative(name string) string { return path.Clean(strings.TrimLeft(name, "/")) }

func (x *extractor) create(name string, m member) error {
	dirMode, fileMode := fs.FileMode(0o755), m.mode.Perm()&0o755|0o600
	if x.exact {
		dirMode, fileMode = m.mode.Perm()|0o700, m.mode.Perm()|0o400
	}
	switch {
	case m.mode.IsDir():
		return x.root.MkdirAll(name, dirMode)
	case m.mode&fs.ModeSymlink != 0:
		return x.root.Symlink(m.link, name)
	case m.link != "":
		return x.root.Link(relative(m.link), name)
	}
	f, err := x.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	if err := errors.Join(x.copy(f, m.content), f.Close()); err != nil {
		return fmt.Errorf("%q: %w", name, err)
	}
	return x.root.Chtimes(name, time.Time{}, m.modified) // Python compares it with that in a .pyc file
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
