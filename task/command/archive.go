package command

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
)

// Pack writes files and directories to an archive, in which only the last element of each path
// remains.
func Pack(w io.Writer, paths []string) error {
	t := tar.NewWriter(w)
	for _, p := range paths {
		clean := filepath.Clean(p)
		abs, err := filepath.Abs(clean) // "." has a name too
		if err != nil {
			return err
		}
		if err := packTree(t, clean, filepath.Base(abs), true); err != nil {
			return err
		}
	}
	return t.Close()
}

// packTree adds a file, or a directory with all that is in it. The path itself may be a link; those
// in a directory are kept as links, or followed without links.
func packTree(t *tar.Writer, from, name string, links bool) error {
	root, err := filepath.EvalSymlinks(from)
	if err != nil {
		return err
	}
	return filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, file)
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		target := ""
		if info.Mode()&fs.ModeSymlink != 0 {
			if links {
				target, err = os.Readlink(file)
			} else if info, err = os.Stat(file); err != nil || !info.Mode().IsRegular() {
				return nil // it leads nowhere, or to a directory that may lead back
			}
			if err != nil {
				return err
			}
		}
		return packFile(t, file, path.Join(name, filepath.ToSlash(rel)), target, info)
	})
}

func packFile(t *tar.Writer, file, name, target string, info fs.FileInfo) error {
	if !info.Mode().IsRegular() && !info.IsDir() && target == "" {
		return nil // sockets and devices have no content
	}
	h, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}
	h.Name, h.Uid, h.Gid, h.Uname, h.Gname, h.Format = name, 0, 0, "", "", tar.FormatPAX
	if !info.Mode().IsRegular() {
		return t.WriteHeader(h)
	}
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := t.WriteHeader(h); err != nil {
		return err
	}
	if n, err := io.Copy(t, f); err != nil {
		if errors.Is(err, tar.ErrWriteTooLong) {
			return fmt.Errorf("%s grows while it is read", file)
		}
		return err
	} else if n < h.Size {
		return fmt.Errorf("%s became shorter while it was read", file)
	}
	return nil
}

// Unpack writes the files of an archive into a directory, and nothing outside of it, whatever names
// it has. Links are refused unless they are allowed. It returns the bytes of all files.
func Unpack(r io.Reader, dir string, links bool) (size int64, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	defer root.Close()
	t := tar.NewReader(r)
	for {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return size, nil
		}
		if err != nil {
			return size, err
		}
		name := path.Clean(h.Name)
		if !filepath.IsLocal(name) {
			return size, fmt.Errorf("the archive has a file %q, which leads out of the directory", h.Name)
		}
		n, err := unpackFile(root, t, h, name, links)
		if size += n; err != nil {
			return size, fmt.Errorf("write %s: %w", name, err)
		}
	}
}

func unpackFile(root *os.Root, t *tar.Reader, h *tar.Header, name string, links bool) (int64, error) {
	if parent := path.Dir(name); parent != "." {
		if err := root.MkdirAll(parent, 0o755); err != nil {
			return 0, err
		}
	}
	mode := fs.FileMode(h.Mode) & fs.ModePerm
	switch {
	case h.Typeflag == tar.TypeDir:
		return 0, root.MkdirAll(name, mode|0o700)
	case h.Typeflag == tar.TypeSymlink && links:
		return 0, root.Symlink(h.Linkname, name)
	case h.Typeflag != tar.TypeReg:
		return 0, errors.New("it is neither a file nor a directory")
	}
	f, err := root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode|0o200)
	if errors.Is(err, fs.ErrExist) {
		return 0, errors.New("two files have this name")
	}
	if err != nil {
		return 0, err
	}
	n, err := io.Copy(f, t)
	return n, errors.Join(err, f.Close())
}
