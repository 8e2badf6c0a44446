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
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/unpack"
)

// PAX records in archives. Earlier versions ignore them.
const (
	// UnchangedRecord marks a collected file as an upload that the task has not changed.
	UnchangedRecord = "FIRESTEEL.unchanged"
	// resolvesRecord marks an uploaded link whose target exists on the user's machine.
	resolvesRecord = "FIRESTEEL.resolves"
)

// Pack writes files and directories to an archive, in which only the last element of each path
// remains. A relative link that leads out of its directory is replaced by its target. Other links are
// kept: an absolute one usually names a system file or a shared file system.
func Pack(w io.Writer, paths []string) error {
	p := packer{archive: tar.NewWriter(w), keepLinks: true}
	for _, from := range paths {
		abs, err := filepath.Abs(from) // "." has a name too
		if err != nil {
			return err
		}
		if info, err := os.Stat(from); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file or directory; for a pipe use --stdin", from)
		}
		if err := p.addTree(from, filepath.Base(abs), nil); err != nil {
			return err
		}
	}
	return p.archive.Close()
}

// packer writes trees of files to an archive.
type packer struct {
	archive *tar.Writer
	// keepLinks is set for uploads. Otherwise links are followed, to directories only below within.
	keepLinks bool
	within    string
	// note reports a link that is not followed. unchanged reports whether a file is an unchanged upload.
	note      func(format string, args ...any)
	unchanged func(name string, info fs.FileInfo) bool
	// skipUnchanged leaves such files out instead of marking them.
	skipUnchanged bool
}

// addTree adds a file, or a directory with all that is in it. from itself may be a link. via has the
// real paths of the links that were followed to it.
func (p *packer) addTree(from, name string, via []string) error {
	root, err := realPath(from)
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
		if info.Mode()&fs.ModeSymlink != 0 {
			return p.addLink(file, rel, path.Join(name, rel), info, append(slices.Clip(via), file))
		}
		return p.addFile(file, path.Join(name, rel), "", info)
	})
}

// addLink adds a link or its target. rel is its path in the tree that is being added.
func (p *packer) addLink(file, rel, name string, info fs.FileInfo, via []string) error {
	text, err := os.Readlink(file)
	if err != nil {
		return err
	}
	target, err := realPath(file)
	dangles := err != nil
	loops := !dangles && slices.ContainsFunc(via, func(link string) bool { return isBelow(link, target) })
	inside := filepath.IsLocal(filepath.Join(filepath.Dir(rel), text))
	switch {
	case p.keepLinks && (dangles || loops || inside || filepath.IsAbs(text)):
		return p.addFile(file, name, text, info)
	case dangles:
		return nil
	case loops || !p.keepLinks && isDir(target) && !isBelow(target, p.within):
		p.note("%s is not collected: it links to %s, which is a parent or outside the task directory", name, text)
		return nil
	}
	return p.addTree(target, name, via)
}

// realPath returns the absolute path of a file without links.
func realPath(file string) (string, error) {
	if !filepath.IsAbs(file) {
		dir, err := os.Getwd()
		if err != nil {
			return "", err
		}
		if _, err := os.Stat(file); err != nil {
			return "", err // with the name that the user has given
		}
		file = dir + "/" + file // filepath.Abs would resolve ".." without regard to links
	}
	return filepath.EvalSymlinks(file)
}

func isBelow(file, dir string) bool {
	rel, err := filepath.Rel(dir, file)
	return err == nil && filepath.IsLocal(rel)
}

func isDir(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.IsDir()
}

func (p *packer) addFile(file, name, target string, info fs.FileInfo) error {
	t := p.archive
	if !info.Mode().IsRegular() && !info.IsDir() && target == "" {
		return nil // sockets and devices have no content
	}
	h, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}
	h.Name, h.Uid, h.Gid, h.Uname, h.Gname, h.Format = name, 0, 0, "", "", tar.FormatPAX
	h.AccessTime, h.ChangeTime = time.Time{}, time.Time{} // a resumed download needs the same bytes again
	switch {
	case p.unchanged != nil && p.unchanged(name, info):
		if p.skipUnchanged {
			return nil
		}
		h.PAXRecords = map[string]string{UnchangedRecord: "1"}
	case target != "":
		if _, err := os.Stat(file); err == nil {
			h.PAXRecords = map[string]string{resolvesRecord: "1"}
		}
	}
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
			return fmt.Errorf("%s grew while it was read", file)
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
	headers, err := extract(r, dir, links)
	return sizeOf(headers), err
}

// extract is Unpack that returns the headers of what it has written, with clean names.
func extract(r io.Reader, dir string, links bool) (headers []*tar.Header, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	err = unpack.Tar(r, root, func(h *tar.Header) error {
		switch {
		case !filepath.IsLocal(path.Clean(h.Name)):
			return fmt.Errorf("invalid archive: path %q is outside the directory", h.Name)
		case h.Typeflag == tar.TypeReg || h.Typeflag == tar.TypeDir:
			h.Linkname = ""
		case h.Typeflag != tar.TypeSymlink || !links:
			return fmt.Errorf("write %s: it is neither a file nor a directory", h.Name)
		}
		h.Name, h.Mode = path.Clean(h.Name), h.Mode&int64(fs.ModePerm) // other bits could change the type
		headers = append(headers, h)
		return nil
	})
	if err != nil {
		return headers, err
	}
	return headers, setDirectoryTimes(root, headers)
}

func sizeOf(headers []*tar.Header) (size int64) {
	for _, h := range headers {
		size += h.Size
	}
	return size
}

// setDirectoryTimes restores the modification times that adding files has changed.
func setDirectoryTimes(root *os.Root, headers []*tar.Header) error {
	for _, h := range headers {
		if h.Typeflag == tar.TypeDir {
			if err := root.Chtimes(h.Name, time.Time{}, h.ModTime); err != nil {
				return err
			}
		}
	}
	return nil
}
