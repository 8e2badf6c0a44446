package storagecopy

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"unicode/utf8"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// Local is the file system of this host.
type Local struct{}

// below returns the path of a file's copy in a directory. On Windows, a name from Linux could lead out of it.
func below(dir string, f *file) (string, error) {
	name := path.Base(f.GetPath())
	if !filepath.IsLocal(name) || filepath.Base(name) != name {
		return "", fmt.Errorf("invalid file name for this host: %q", f.GetPath())
	}
	return path.Join(dir, name), nil
}

func fileOf(name string, info fs.FileInfo) *file {
	named := utf8.ValidString(name)
	return &file{Path: name, Directory: named && info.IsDir(), Regular: named && info.Mode().IsRegular(),
		Executable: info.Mode()&0o100 != 0, Size: info.Size(), ModifiedNs: info.ModTime().UnixNano()}
}

func (Local) argument(name string) string { return name }

func (Local) stat(_ context.Context, name string) (*file, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	return fileOf(name, info), nil
}

func (Local) list(ctx context.Context, dir string) (files []*file, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		files = append(files, fileOf(path.Join(dir, e.Name()), info))
	}
	return files, errors.Join(err, ctx.Err())
}

func (Local) read(_ context.Context, name string, offset int64) ([]byte, *file, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	before, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	// One more byte reveals a file that is longer than its size, such as one in /proc.
	chunk := make([]byte, min(storage.ChunkSize, max(before.Size()-offset, 0)+1))
	n, err := f.ReadAt(chunk, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	return chunk[:n], fileOf(name, info), nil
}

func (Local) makeDir(_ context.Context, name string) error { return atomicfile.MkdirAll(name, 0o777) }

// create applies the umask, unlike package atomicfile. A replaced file gains no permissions.
func (Local) create(name string, executable bool) (partialFile, error) {
	mode := fs.FileMode(0o666)
	if executable {
		mode = 0o777
	}
	old, err := os.Lstat(name)
	replaces := err == nil
	if replaces && !old.Mode().IsRegular() {
		return nil, fmt.Errorf("cannot replace %s: it is not a regular file", name)
	} else if replaces {
		mode = old.Mode().Perm()
	}
	dir := filepath.Dir(name)
	if err := atomicfile.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	partial := filepath.Join(dir, storage.PartialPrefix+rand.Text())
	f, err := os.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	return localFile{File: f, final: name, replaces: replaces}, err
}

type localFile struct {
	*os.File
	final    string
	replaces bool
}

func (f localFile) write(_ context.Context, chunk []byte, last bool) error {
	if _, err := f.Write(chunk); err != nil || !last {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	if dir, name := filepath.Split(f.final); f.replaces {
		_ = os.Remove(dir + storage.ChecksumName(name)) // most files have none
	}
	if err := os.Rename(f.Name(), f.final); err != nil {
		return err
	}
	return atomicfile.SyncName(f.final)
}

func (f localFile) discard(context.Context) {
	f.Close()
	os.Remove(f.Name())
}
