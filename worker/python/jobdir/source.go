package jobdir

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
)

// content identifies what a directory entry holds: a file's digest, a link's target, or directory.
type content string

const directory content = "directory"

const linkPrefix = "link:"

func (c content) linkTarget() (string, bool) { return strings.CutPrefix(string(c), linkPrefix) }

func contentOf(path string) (content, error) {
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return "", err
	case info.IsDir():
		return directory, nil
	case info.Mode().Type() == fs.ModeSymlink:
		target, err := os.Readlink(path)
		return content(linkPrefix + target), err
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return "", err
	}
	defer f.Close()
	digest := sha256.New()
	_, err = io.CopyN(digest, f, info.Size())
	return contentWith(digest), err
}

func contentWith(digest hash.Hash) content { return content(fmt.Sprintf("%.16x", digest.Sum(nil))) }

// Source has the files to install.
type Source struct {
	files map[string]sourceFile // by their paths in the job directory
	root  sourceFile
	// record is what the user's host has reported of the files; it is empty for a client before 0.9.0.
	record fileattrs.Record
}

type sourceFile struct {
	path     string // "" if it is packed
	packed   extent
	content  content
	mode     fs.FileMode // the permissions; 0 for a directory that gets the default
	modified time.Time   // on the user's host; zero if it is unknown
}

func (f sourceFile) isExecutable() bool { return f.content != directory && f.mode&0o100 != 0 }

func (f sourceFile) isRegular() bool {
	_, isLink := f.content.linkTarget()
	return f.content != "" && f.content != directory && !isLink
}

// with returns the file with the attributes that it has on the user's host. Its owner can always read it.
func (f sourceFile) with(a fileattrs.Attributes) sourceFile {
	f.modified = time.Unix(0, a.Modified)
	if a.Mode != 0 && f.content == directory {
		f.mode = a.Mode.Perm() | 0o700
	} else if a.Mode != 0 {
		f.mode = a.Mode.Perm() | 0o400
	}
	return f
}

// NewSource returns a source without entries.
func NewSource() Source {
	return Source{files: map[string]sourceFile{}, root: sourceFile{content: directory}}
}

// ReadSource returns the entries below the root of an unpacked project.
func ReadSource(root string) (Source, error) {
	s := NewSource()
	return s, s.addBelow(".", root)
}

// Describe gives the project's files their attributes. It must precede Add.
func (s *Source) Describe(record fileattrs.Record) {
	s.record = record
	for name, attributes := range record.Files {
		if f, ok := s.files[name]; ok {
			s.files[name] = f.with(attributes)
		} else if name == "." {
			s.root = s.root.with(fileattrs.Attributes{Modified: attributes.Modified})
		}
	}
}

// Has reports whether the source has an entry with a path.
func (s Source) Has(name string) bool { return s.files[name].content != "" }

// Names returns the paths of the entries.
func (s Source) Names() iter.Seq[string] { return maps.Keys(s.files) }

// CopiedLinks returns the entries that are symbolic links on the user's host.
func (s Source) CopiedLinks() []string { return s.record.Links }

// addBelow adds the entries below a directory, under a name.
func (s Source) addBelow(name, dir string) error {
	return filepath.WalkDir(dir, func(from string, _ fs.DirEntry, err error) error {
		if err != nil || from == dir {
			return err
		}
		return s.add(path.Join(name, strings.TrimPrefix(from, dir+"/")), from)
	})
}

// Add adds a copy of an uploaded file, or of an unpacked archive. It replaces an entry of that name.
func (s Source) Add(name, from string) error {
	from, err := filepath.EvalSymlinks(from)
	if err != nil {
		return err
	}
	replaced := s.files[name]
	if replaced.content == directory {
		maps.DeleteFunc(s.files, func(other string, _ sourceFile) bool { return strings.HasPrefix(other, name+"/") })
	}
	if err := s.add(name, from); err != nil {
		return err
	}
	if f := s.files[name]; f.isRegular() {
		s.files[name] = s.describeUpload(path.Base(name), f, replaced)
	}
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if s.files[dir].content != directory {
			s.files[dir] = sourceFile{content: directory}
		}
	}
	return s.addBelow(name, from)
}

// AddLink adds a symbolic link to a path, unless the source has an entry of that name.
func (s Source) AddLink(name, target string) {
	if !s.Has(name) {
		s.files[name] = sourceFile{content: content(linkPrefix + target)}
	}
}

// describeUpload returns a file with the attributes that it has lost in its upload, as far as they are known.
func (s Source) describeUpload(base string, f, replaced sourceFile) sourceFile {
	f.modified = time.Time{}
	if replaced.isRegular() {
		f.mode = replaced.mode
	}
	if replaced.content == f.content {
		f.modified = replaced.modified
	}
	if attributes, ok := s.record.Uploads[fileattrs.UploadKey(base, string(f.content))]; ok {
		return f.with(attributes)
	}
	return f
}

func (s Source) add(name, from string) error {
	if err := checkName(name); err != nil {
		return err
	}
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	var f sourceFile
	if info.Mode().IsRegular() {
		f = regularFile(info.Mode(), info.ModTime())
	}
	f.path = from
	f.content, err = contentOf(from)
	s.files[name] = f
	return err
}

func checkName(name string) error {
	if name == stateDir {
		return fmt.Errorf("invalid project: the name %s is reserved", name)
	}
	return nil
}

// regularFile returns a file with the attributes that its upload or its archive gives it.
func regularFile(mode fs.FileMode, modified time.Time) sourceFile {
	f := sourceFile{mode: defaultMode(mode&0o100 != 0)}
	if !modified.Equal(fileattrs.Placeholder) {
		f.modified = modified.Local()
	}
	return f
}

func defaultMode(executable bool) fs.FileMode {
	if executable {
		return 0o755
	}
	return 0o644
}

// version returns a digest of the names and contents.
func (s Source) version() string {
	digest := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		fmt.Fprintf(digest, "%q %q\n", name, s.files[name].content)
	}
	return fmt.Sprintf("%.16x", digest.Sum(nil))
}
