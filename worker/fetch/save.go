package fetch

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/diskspace"
	"golang.org/x/sys/unix"
)

// source is an open file on a server or disk.
type source struct {
	body     io.ReadCloser
	size     int64 // -1 if unknown
	checksum *checksum
}

// checksum is the expected hash of a file.
type checksum struct {
	hash.Hash
	name string // of the hash and its source
	want []byte
	err  error // for a mismatch; default ErrChecksum
}

// save writes to a temporary file first, so that an incomplete one is never visible. It leaves
// nothing after a failure, and removes what a killed worker has left.
func save(ctx context.Context, target string, src source, limit int64) error {
	dir := filepath.Dir(target)
	if err := removePartial(dir); err != nil {
		return err
	}
	if err := checkSpace(dir, src.size, limit); err != nil {
		return err
	}
	file, err := atomicfile.Create(target, 0o755) // executable, as by Utils.fetchFile
	if err != nil {
		return err
	}
	defer file.Discard()
	if err := src.copyTo(ctx, file.File, limit); err != nil {
		return err
	}
	return file.CommitUnsynced()
}

func removePartial(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if atomicfile.IsTemporary(e.Name()) {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// checkSpace refuses a file of known size that does not fit on the disk.
func checkSpace(dir string, size, limit int64) error {
	if size > limit {
		return fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLarge, size, limit)
	}
	space, err := diskspace.Of(dir)
	if err != nil {
		return err
	}
	if size > space.Free {
		return fmt.Errorf("the file has %d bytes, the disk has %d free: %w", size, space.Free, unix.ENOSPC)
	}
	return nil
}

// copyTo copies the file and checks that it is complete.
func (s source) copyTo(ctx context.Context, file *os.File, limit int64) error {
	in := &limitedReader{ctx: ctx, from: s.body, limit: limit}
	var out io.Writer = struct{ io.Writer }{file} // hides ReadFrom, which checks ctx only once per gigabyte
	if s.checksum != nil {
		out = io.MultiWriter(file, s.checksum)
	}
	_, err := io.CopyBuffer(out, in, make([]byte, 256<<10))
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(in.err, ErrTooLarge):
		return in.err
	case in.err != nil && in.n == 0 && !errors.Is(in.err, io.ErrUnexpectedEOF):
		return in.err
	case in.err != nil:
		return fmt.Errorf("%w, %s: %w", ErrTruncated, s.progress(in.n), in.err)
	case err != nil:
		return fmt.Errorf("%s: %w", s.progress(in.n), err) // a disk error
	case s.size >= 0 && in.n != s.size:
		return fmt.Errorf("%w: %s", ErrTruncated, s.progress(in.n))
	}
	return s.checksum.check()
}

func (s source) progress(n int64) string {
	if s.size < 0 {
		return fmt.Sprintf("%d bytes received", n)
	}
	return fmt.Sprintf("%d of %d bytes received", n, s.size)
}

func (d *checksum) check() error {
	if d == nil {
		return nil
	}
	if got := d.Sum(nil); subtle.ConstantTimeCompare(got, d.want) != 1 {
		return fmt.Errorf("%w: %s is %s, want %s", cmp.Or(d.err, ErrChecksum), d.name, hex.EncodeToString(got),
			hex.EncodeToString(d.want))
	}
	return nil
}

// limitedReader reads until its context ends or the limit is exceeded. It keeps its error, to tell
// it from the writer's.
type limitedReader struct {
	ctx   context.Context
	from  io.Reader
	n     int64
	limit int64
	err   error
}

func (c *limitedReader) Read(b []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := c.from.Read(b)
	c.n += int64(n)
	if c.n > c.limit {
		err = fmt.Errorf("%w: more than %d bytes", ErrTooLarge, c.limit)
	}
	if err != nil && err != io.EOF {
		c.err = err
	}
	return n, err
}
