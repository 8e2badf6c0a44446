package fetch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"golang.org/x/sys/unix"
)

func openFile(ctx context.Context, r *request) (source, error) {
	if r.url.Scheme != "" && r.url.Host != "" && r.url.Host != "localhost" {
		return source{}, fmt.Errorf("%w: file: is for files of the worker, not of %q; write file:///PATH", ErrURL,
			r.url.Host)
	}
	limit, err := r.settings.timeout()
	if err != nil {
		return source{}, err
	}
	f := &mountedFile{ctx: ctx, path: r.url.Path, limit: limit}
	st, err := mountcall.GetAsCaller(ctx, f.path, limit, func() (_ os.FileInfo, err error) {
		// Without O_NONBLOCK, opening a named pipe would block until a process writes to it.
		if f.file, err = os.OpenFile(f.path, os.O_RDONLY|unix.O_NONBLOCK, 0); err != nil {
			return nil, err
		}
		st, err := f.file.Stat()
		if err == nil && !st.Mode().IsRegular() {
			err = fmt.Errorf("%s %w", f.path, ErrNotFile)
		}
		if err != nil {
			f.file.Close()
		}
		return st, err
	})
	if err != nil { // a file that opens too late is closed by its finalizer
		return source{}, r.cfg.missing(err)
	}
	return source{body: f, size: st.Size()}, nil
}

// mountedFile is an open file whose file system may hang.
type mountedFile struct {
	ctx    context.Context
	path   string
	limit  time.Duration
	file   *os.File
	buffer []byte // a read that has timed out may still write to it
}

// Read implements io.Reader. It must not be called after an error.
func (f *mountedFile) Read(b []byte) (int, error) {
	if len(f.buffer) < len(b) {
		f.buffer = make([]byte, len(b))
	}
	buffer := f.buffer[:len(b)]
	n, err := mountcall.Get(f.ctx, f.path, f.limit, func() (int, error) { return f.file.Read(buffer) })
	return copy(b, buffer[:n]), err
}

// Close implements io.Closer. It does not wait for the file system.
func (f *mountedFile) Close() error {
	go f.file.Close()
	return nil
}

// checkFile checks a file that is used in place.
func (r *request) checkFile(ctx context.Context) error {
	path := r.url.Path
	if !filepath.IsAbs(path) {
		return fmt.Errorf("%w: local: needs an absolute path", ErrURL)
	}
	limit, err := r.settings.timeout()
	if err != nil {
		return err
	}
	st, err := mountcall.GetAsCaller(ctx, path, limit, func() (os.FileInfo, error) { return os.Stat(path) })
	if err == nil && !st.Mode().IsRegular() {
		return fmt.Errorf("%s %w", path, ErrNotFile)
	}
	return err
}

// missing adds the worker's name to the error of a file that is not there.
func (c *Config) missing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w on worker %s", err, c.Worker)
	}
	return err
}
